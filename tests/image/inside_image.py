"""The container image has what jobs need, and is right as PID 1. test_image.py runs these tests."""
import collections
import json
import os
import pathlib
import re
import shutil
import signal
import ssl
import subprocess


import psycopg2
import yaml

import broker
import oracle
import servers
import test_ads as ads
from container import Container, Image
from harness import REPOSITORY, check, check_equal, wait_until

IMAGE = Image(pathlib.Path(os.environ["TIDEMILL_TEST_IMAGE"]),
              pathlib.Path(os.environ["TIDEMILL_TEST_UNPACKED"]))
print(f"the image has {IMAGE.size / 2**20:.0f} MiB, packed {IMAGE.packed_size / 2**20:.0f} MiB")
USER = 65532
HEAD = 'local mill = require "tidemill"\nlocal job = mill.job("shop", { batch = "100ms" })\n'


def own(folder):
    folder.mkdir(exist_ok=True)
    for path in [folder, *folder.rglob("*")]:
        os.chown(path, USER, USER)
    return folder


def start(place, script, *arguments, **options):
    """The script is /etc/tidemill/job.lua, and the place is the volume."""
    place.write("etc/job.lua", script)
    return Container(place, IMAGE, [*arguments, "/etc/tidemill/job.lua"] if arguments else None,
                     {"/data": own(place.folder), "/etc/tidemill": place / "etc"}, **options)


def wait_for_health(container, command=None):
    command = command or IMAGE.config["Healthcheck"]["Test"][1:]

    def is_healthy():
        check(container.running.is_running(), "it has ended:\n{}", container.running.err())
        return container.execute(*command).code == 0
    wait_until(is_healthy, "it is healthy")


def test_the_only_program_is_tidemill_and_its_user_is_not_root():
    programs = [str(path.relative_to(IMAGE.root)) for path in IMAGE.root.rglob("*")
                if not path.is_symlink() and path.is_file() and path.stat().st_mode & 0o111
                and ".so" not in path.name]
    check_equal(programs, ["usr/bin/tidemill"], "programs")
    check_equal(IMAGE.config["User"], f"{USER}:{USER}", "the user")
    check_equal((IMAGE.root / "data").stat().st_uid, USER, "the owner of a new volume")
    for package in (IMAGE.root / "var/lib/dpkg/status.d").iterdir():
        check((IMAGE.root / "usr/share/doc" / package.name / "copyright").exists(),
              "{} has no licence", package.name)
    trusted = ssl.create_default_context(cafile=IMAGE.root / "etc/ssl/certs/ca-certificates.crt")
    check(len(trusted.get_ca_certs()) > 100, "certificates of authorities are missing")


def test_the_job_of_the_readme_runs_until_sigterm(place):
    script = re.search(r"(?s)```lua wordcount.lua\n(.*?)```",
                       (REPOSITORY / "README.md").read_text())[1]
    place.write("input/a.txt", "the tide turns the mill\n")
    with start(place, script) as container:
        wait_for_health(container)
        wait_until(lambda: b"turns" in container.running.out(), "words are counted")
        end = container.stop().exits(0).says("starts /etc/tidemill/job.lua", "exit code 0")
    check_equal(re.findall(rb"\((\w+),(\d)\)", end.out),
                [(b"mill", b"1"), (b"the", b"2"), (b"tide", b"1"), (b"turns", b"1")], "rows")


def test_the_health_check_fails_when_the_job_does_not_answer(place):
    (place / "in").mkdir()
    with start(place, HEAD + 'job:text_file_stream("in"):print()\nreturn job') as container:
        wait_for_health(container)
        container.signal_all(signal.SIGSTOP)
        container.execute(*IMAGE.config["Healthcheck"]["Test"][1:]).exits(1)
        container.signal_all(signal.SIGCONT)
        wait_for_health(container)


def test_a_folder_of_scripts_runs_and_takes_commands(place):
    place.write("in/a", "tide\n")
    place.write("etc/a.lua", HEAD + 'job:text_file_stream("in"):to_stdout()\nreturn job')
    mounts = {"/data": own(place.folder), "/etc/tidemill": place / "etc"}
    with Container(place, IMAGE, ["run", "/etc/tidemill"], mounts) as container:
        wait_for_health(container)
        wait_until(lambda: b"tide" in container.running.out(), "the row is printed")
        for command in ("stats", "reload"):
            container.execute("tidemill", command, "shop").exits(0)
        container.stop().exits(0)


def test_views_of_ads_are_right_after_a_kill(place):
    table, script = ads.make_ads(place), ads.ADS.read_text()
    events = ads.make_events(place, 20_000, files=1)
    arguments = ads.command("--option", "batch_bytes=64KiB")[:-1]
    with start(place, script, *arguments) as container:
        wait_until(lambda: any(place.folder.glob("out/part-*")), "rows are published")
        container.stop("KILL").exits(137)
    with start(place, script, *arguments, "--once") as container:
        container.running.wait().exits(0)
    ads.check_views(place, ads.count_views(table, events))


def test_encodings_zones_and_libraries_that_are_loaded_later_are_there(place):
    place.write("in/a", "茶馆 12\n".encode("gb18030"))
    place.write("undeclared/a", ("Съешь же ещё этих мягких булок, да выпей чаю\n" * 20)
                .encode("windows-1251"))
    script = HEAD + """local digits = mill.regex("[0-9]+")
        job:text_file_stream("undeclared"):count():to_files("out")
        local lines = job:text_file_stream("in", { encoding = "gb18030" })
        lines:map(function(line) return { line = line } end):to_sqlite {
           file = "a.db", table = "a", columns = { line = "string" }, create = true }
        lines:map(function(line)
           return { digits:replace(line, "N"), #mill.sha256(line), os.date("%H", 0) }
        end):to_stdout()
        return job"""
    with start(place, script, "run", "--once", "--http", "8080",
               env=["TZ=Asia/Tokyo"]) as container:
        end = container.running.wait().exits(0).says('encoding = "windows-1251"')
    check_equal(json.loads(end.out), ["茶馆 N", 64, "09"], "the row")
    check_equal(subprocess.check_output(["sqlite3", place / "a.db", "SELECT line FROM a"]).decode(),
                "茶馆 12\n", "the table")


def test_totals_go_from_kafka_to_postgresql_and_redis(place):
    lines = (REPOSITORY / "scripts/text/genesis.txt").read_bytes().splitlines()
    with broker.Broker() as kafka, servers.Postgres() as postgres, servers.Redis() as redis:
        topic, wanted = kafka.topic(2), collections.Counter()
        database = psycopg2.connect(host="127.0.0.1", port=postgres.port, user="mill",
                                    dbname="postgres")
        database.autocommit, cursor = True, database.cursor()
        cursor.execute("CREATE ROLE shop SUPERUSER LOGIN PASSWORD 'high tide';"
                       "CREATE TABLE totals (word text PRIMARY KEY, n bigint)")
        script = HEAD + f"""
            local totals = job:kafka {{ brokers = "{kafka.address}", topics = "{topic}",
                  format = "text" }}
               :flat_map(mill.words):map_to_pair(function(word) return word, 1 end):running():sum()
            totals:map(function(word, n) return {{ word = word, n = n }} end):to_postgres {{
               url = "postgres://shop@database:{postgres.port}/postgres", table = "totals",
               password = mill.secret("PASSWORD"), key = "word" }}
            totals:to_redis {{ url = "redis://127.0.0.1:{redis.port}", key = "totals" }}
            return job"""
        place.write("etc/job.lua", script)
        mounts = {"/data": own(place / "data"), "/etc/tidemill": place / "etc",
                  "/etc/hosts": place.write("hosts", "127.0.0.1 database\n")}

        def has_totals():
            cursor.execute("SELECT word, n FROM totals")
            return dict(cursor.fetchall()) == wanted

        for part, ending, code in ((lines[::2], "KILL", 137), (lines[1::2], "TERM", 0)):
            kafka.send(topic, part)
            wanted.update(b" ".join(part).decode().split())
            with Container(place, IMAGE, None, mounts, ["PASSWORD=high tide"]) as container:
                wait_for_health(container)
                wait_until(has_totals, "PostgreSQL has the totals")
                container.stop(ending).exits(code)
        check(has_totals(), "the totals have changed")
        database.close()
        asking = ["redis-cli", "-p", str(redis.port), "HGET", "totals", "God"]
        check_equal(int(subprocess.check_output(asking)), wanted["God"], "a total in Redis")


# --- deploy/kubernetes.yaml, with this test in the place of the kubelet ---------------------------

def project(folder, version, files, mode):
    """Write a ConfigMap or a Secret: NAME -> ..data/NAME, and ..data -> the newest version."""
    (folder / f"..{version}").mkdir(parents=True)
    for name, text in files.items():
        (folder / f"..{version}" / name).write_text(text)
        (folder / f"..{version}" / name).chmod(mode)
        os.chown(folder / f"..{version}" / name, 0, USER)
        if not (folder / name).is_symlink():
            (folder / name).symlink_to(f"..data/{name}")
    (folder / "..data_tmp").symlink_to(f"..{version}")
    (folder / "..data_tmp").rename(folder / "..data")
    shutil.rmtree(folder / f"..{version - 1}", ignore_errors=True)


def give_to_group(folder, group):
    """What fsGroup does to a volume."""
    for path in [folder, *folder.rglob("*")]:
        os.chown(path, -1, group)
        path.chmod(path.stat().st_mode | (0o2770 if path.is_dir() else 0o660))


def test_the_pod_of_the_stateful_set_takes_new_scripts(place):
    _, stateful_set = yaml.safe_load_all((REPOSITORY / "deploy/kubernetes.yaml").read_text())
    pod = stateful_set["spec"]["template"]["spec"]
    spec, volumes = pod["containers"][0], {volume["name"]: volume for volume in pod["volumes"]}
    check_equal(pod["securityContext"]["runAsUser"], USER, "the pod's user")
    project(place / "secrets", 1, {"KEY": "k"}, volumes["secrets"]["secret"]["defaultMode"])
    (place / "tmp").mkdir()
    (place / "tmp").chmod(0o777)
    place.write("data/in/a", "")
    rows = []

    def configure(version):
        project(place / "script", version, {"names.csv": f"id,name\na,name {version}\n", "job.lua":
                HEAD + f"""local sign = mill.hmac(mill.secret("KEY"))
                local names = mill.table(mill.beside("names.csv"), {{ key = "id" }})
                job:text_file_stream("in")
                   :map(function(id) return {{ {version}, names[id].name, #sign(id) }} end)
                   :to_files("out")
                return job"""}, 0o644)

    def run_pod():
        give_to_group(place / "data", pod["securityContext"]["fsGroup"])
        return Container(place, IMAGE, spec["args"],
                         {m["mountPath"]: place / m["name"] for m in spec["volumeMounts"]},
                         [f"{variable['name']}={variable['value']}" for variable in spec["env"]])

    def gives(version):
        def came():
            return list(map(json.loads, oracle.part_bytes(place / "data/out").splitlines()))
        place.append("data/in/a", "a\n")
        rows.append([version, f"name {version}", 64])
        wait_until(lambda: len(came()) >= len(rows), "the row is published")
        check_equal(came(), rows, "rows")

    configure(1)
    with run_pod() as container:
        wait_for_health(container, spec["startupProbe"]["exec"]["command"])
        gives(1)
        configure(2)
        container.running.wait_for_text("reloaded")
        gives(2)
        container.execute(*spec["livenessProbe"]["exec"]["command"]).exits(0)
        container.execute("tidemill", "backup", "shop", "--into", "backups", "--verify").exits(0)
        container.stop().exits(0)
    configure(3)
    with run_pod() as container:
        wait_for_health(container)
        gives(3)
        container.stop().exits(0)
