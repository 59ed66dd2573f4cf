"""The engines that tidemill is compared with: fetches them, and gives the commands of their jobs.

The jobs and the pinned versions are in bench/peers. Each function fetches its engine when it is
first called, and raises Unavailable if it cannot.
"""
import functools
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

from .places import BUILD, PEERS, ROOT
from .programs import Failure, Unavailable, call, say

Command = list[str | Path]
# Takes the job ("wordcount" or "ysb"), the folder of the run, and the job's arguments.
Engine = Callable[[str, Path, Command], Command]

INSTALLED = BUILD / "peers"
THREADS = 2  # the jobs in bench/peers have this number too
# Flink and Kafka Streams get faster with these options, and Spark gets slower.
FAST_JVM = ["-XX:+UseParallelGC", "-XX:+UseTransparentHugePages"]
SPARK_SETTINGS = {
    "spark.sql.shuffle.partitions": THREADS,
    "spark.sql.session.timeZone": "UTC",
    "spark.ui.enabled": "false",
    "spark.driver.host": "127.0.0.1",
    "spark.driver.bindAddress": "127.0.0.1",
}


@functools.cache
def _install_packages() -> None:
    # Not captured: it prints its progress, and sudo may ask for a password.
    subprocess.run([ROOT / "tools" / "setup", "--for-peers"], stdout=sys.stderr, check=False)


def require(*programs: str) -> None:
    """Install the system's packages, and check that these programs exist."""
    _install_packages()
    missing = [name for name in programs if not shutil.which(name)]
    if missing:
        raise Unavailable(f"not installed: {', '.join(missing)}; "
                          "`tools/setup --for-peers --list` prints the packages")


def _fetch(what: str, command: Command) -> str:
    try:
        return str(call(command))
    except Failure as e:
        raise Unavailable(f"cannot get {what}: {str(e).strip().splitlines()[-1]}") from e


@functools.cache
def _class_path(name: str) -> str:
    """Fetch the jars of a folder of bench/peers, and compile its jobs."""
    require("java", "javac", "mvn")
    say(f"fetching the jars of {name}, and compiling its jobs")
    jars = _fetch(name, [ROOT / "tools" / "jars", PEERS / name / "pom.xml"])
    classes, sources = INSTALLED / name, sorted((PEERS / name).glob("*.java"))
    shutil.rmtree(classes, ignore_errors=True)
    call(["javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", jars, "-d", classes, *sources])
    return f"{classes}:{jars}"


@functools.cache
def _environment(name: str) -> Path:
    """Install the requirements of a folder of bench/peers. @return the folder of their programs"""
    requirements, folder = PEERS / name / "requirements.txt", INSTALLED / name
    done = folder / requirements.name  # copied last, so an interrupted installation is repeated
    if not done.exists() or done.read_bytes() != requirements.read_bytes():
        require()
        say(f"installing {requirements.read_text(encoding='ascii').split()[0]} with pip")
        _fetch(name, [sys.executable, "-m", "venv", "--clear", folder])
        _fetch(name, [folder / "bin" / "pip", "install", "--quiet", "--requirement", requirements])
        shutil.copyfile(requirements, done)
    return folder / "bin"


def java(name: str, heap: str, folder: Path, arguments: Command) -> Command:
    """The command that runs a class of bench/peers/NAME. Its temporary files go into `folder`."""
    return ["java", f"-Xmx{heap}", f"-Xms{heap}", *FAST_JVM, f"-Djava.io.tmpdir={folder}",
            "-XX:-UseDynamicNumberOfCompilerThreads",  # a thread that ends takes its CPU time along
            "--add-opens=java.base/java.util=ALL-UNNAMED",
            "--add-opens=java.base/java.lang=ALL-UNNAMED",
            f"-Dlog4j2.configurationFile={PEERS / 'log4j2.properties'}",
            "-cp", _class_path(name), *arguments]


def flink(job: str, folder: Path, arguments: Command) -> Command:
    main = {"wordcount": "WordCount", "ysb": "Ysb", "rules": "Rules"}[job]
    return java("flink", "6g", folder, [main, *arguments])


def flink_sql(job: str, folder: Path, arguments: Command) -> Command:
    main = {"ysb": "YsbSql", "nexmark": "NexmarkSql", "changes": "ChangesSql"}[job]
    return java("flink", "6g", folder, [main, *arguments])


def kafka_streams(folder: Path, arguments: Command) -> Command:
    return java("kafka_streams", "4g", folder, ["Ysb", *arguments])


def spark(job: str, folder: Path, arguments: Command) -> Command:
    programs = _environment("spark")
    require("java")
    python = programs / "python"
    settings = [f"--conf={name}={value}" for name, value in SPARK_SETTINGS.items()]
    return ["env", "-u", "SPARK_HOME", f"PYSPARK_PYTHON={python}",
            f"PYSPARK_DRIVER_PYTHON={python}", f"SPARK_LOCAL_DIRS={folder / 'spark'}",
            "SPARK_LOCAL_IP=127.0.0.1", programs / "spark-submit", f"--master=local[{THREADS}]",
            "--driver-memory=6g", *settings, PEERS / "spark" / "spark_jobs.py", job, *arguments]


def duckdb(job: str, _folder: Path, arguments: Command) -> Command:
    return [_environment("duckdb") / "python", PEERS / "duckdb" / "duckdb_jobs.py", job, *arguments]


def pathway(arguments: Command) -> Command:
    """Without a licence key, it sends no telemetry."""
    return ["env", "-u", "PATHWAY_LICENSE_KEY", f"PATHWAY_THREADS={THREADS}",
            _environment("pathway") / "python", PEERS / "pathway" / "pathway_changes.py", *arguments]


def dbsp(arguments: Command) -> Command:
    if not shutil.which("cargo"):
        raise Unavailable("not installed: cargo; dbsp needs a recent Rust, such as rustup's")
    say("building the job for dbsp; the first time takes more than ten minutes")
    _fetch("dbsp", ["cargo", "build", "--quiet", "--release", "--target-dir", INSTALLED / "dbsp",
                    "--manifest-path", PEERS / "dbsp" / "Cargo.toml"])
    return [INSTALLED / "dbsp" / "release" / "changes", *arguments]
