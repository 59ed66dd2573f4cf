"""Building programs, and running one and measuring it."""
import json
import os
import shlex
import shutil
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

from . import machine
from .places import BENCH, BUILD, ROOT

CFLAGS = ["-D_GNU_SOURCE", "-O2", "-g", "-Wall", "-Wextra"]
TIMEOUT_S = 600


class Failure(Exception):
    """Something that a person has to fix; the text says what."""


class Unavailable(Failure):
    """A workload needs something that cannot be installed. The other workloads can still run."""


def call(command, **options):
    """Run a program that is not measured. @return what it printed"""
    # `make bench` leaves its own settings in the environment; a make below must not take them.
    env = {k: v for k, v in os.environ.items() if k not in ("MAKEFLAGS", "MAKELEVEL", "MFLAGS")}
    env["GIT_OPTIONAL_LOCKS"] = "0"
    try:
        done = subprocess.run([str(c) for c in command], cwd=ROOT, env=env, text=True, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **options)
    except OSError as e:
        raise Failure(f"{command[0]}: {e.strerror}") from e
    if done.returncode != 0:
        raise Failure(f"{' '.join(map(str, command))} failed:\n{done.stdout}")
    return done.stdout


def link_command(build: Path, target: str) -> list[str]:
    path = build / "CMakeFiles" / f"{target}.dir" / "link.txt"
    if not path.exists():
        raise Failure(f"{build} is no folder in which make has built tidemill: {path} is missing")
    return shlex.split(path.read_text(encoding="utf-8").splitlines()[0])


@dataclass
class Build:
    """The programs, made when first asked for."""

    tidemill: Path
    is_given: bool = False  # by --program: then it is not made here
    scripts: Path = ROOT / "scripts"  # where the workloads find their examples

    def make(self):
        if not self.is_given:
            say("building build/tidemill")
            call(["make"])

    def compiled(self, name, extra=(), uses=(), compiler=("cc", "-std=c11"), suffix="c"):
        """A C program of bench/; `uses`: files that it is linked with."""
        source, program = BENCH / f"{name}.{suffix}", BUILD / name
        newest = max(p.stat().st_mtime for p in (source, *uses))
        if not program.exists() or program.stat().st_mtime < newest:
            BUILD.mkdir(parents=True, exist_ok=True)
            call([*compiler, *CFLAGS, "-o", program, source, *uses, *extra])
        return program

    def generate_ysb(self):
        return self.compiled("generate_ysb")

    def generate_nexmark(self):
        return self.compiled("generate_nexmark")

    def with_simdjson(self, name: str) -> Path:
        """A C++ program of bench/."""
        flags = call(["pkg-config", "--cflags", "--libs", "simdjson"]).split()
        return Path(self.compiled(name, [*flags, "-pthread"], suffix="cc",
                                  compiler=("c++", "-std=c++17")))

    def generate(self):
        return self.compiled("generate")

    def measure(self):
        return self.compiled("measure")

    def wordcount_c(self):
        return self.compiled("wordcount_c", ["-pthread"])

    def commit(self):
        """Linked as the program is: the objects of the engine are groups that need each other."""
        build = self.tidemill.parent
        words = link_command(build, "tidemill")
        parts = [word for word in words if word.endswith("embedded_lua.c.o")]
        parts += words[words.index("-Wl,--no-whole-archive") + 1:]
        flags = [word if word.startswith("-") else build / word for word in parts]
        return self.compiled("commit", ["-I", ROOT / "engine", *flags, "-lstdc++", "-pthread"],
                             uses=[build / "libengine.a"])

    def no_commit(self):
        """The same engine, but nothing is synced and nothing goes into the store."""
        say("building build/tidemill_no_commit")
        call(["cmake", "--preset", "release"])
        call(["cmake", "--build", "build", "--target", "tidemill_no_commit", "-j", os.cpu_count()])
        return ROOT / "build" / "tidemill_no_commit"


def say(text):
    print(f"bench: {text}", file=sys.stderr, flush=True)


def scratch(name):
    """An empty folder for one run."""
    folder = BUILD / "run" / name
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    return folder


def run(measure, folder, command, timeout_s=TIMEOUT_S):
    """Run a program and measure it (see measure.c); its outputs go into files of the folder.

    @return a dict for the results: wall_s, first_byte_s, cpu_s, rss_mib, written_bytes, exit,
            load_before and others_cpu_s (what other programs took meanwhile), and `note` when
            it failed
    """
    result = {"load_before": machine.load()}
    busy = machine.busy_s()
    errors = folder / "errors"
    with open(errors, "wb") as f:
        try:  # measure's end is the end of what it runs
            done = subprocess.run([str(c) for c in (measure, folder / "output", *command)],
                                  cwd=ROOT, stdout=subprocess.PIPE, stderr=f, check=False,
                                  timeout=timeout_s)
        except subprocess.TimeoutExpired:
            return {**result, "note": f"did not end within {timeout_s} s"}
    busy = machine.busy_s() - busy
    result.update(json.loads(done.stdout or '{"exit": 125, "cpu_s": 0}'))
    result["others_cpu_s"] = round(max(0, busy - result["cpu_s"]), 2)
    if result["exit"] != 0:
        last = errors.read_text(errors="replace").strip().splitlines()[-1:] or ["no message"]
        result["note"] = f"exit code {result['exit']}: {last[0]}"
    return result
