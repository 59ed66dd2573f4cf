"""The Debian package and its units, in a new Debian root under a real systemd. It needs root.

The commands come from README.md, and from the pages of docs/guides/operating.
    TIDEMILL_PACKAGE=FILE    this package, in place of that of `make package`
    TIDEMILL_ROOT=FOLDER     keeps the root for the next run
"""
import collections
import contextlib
import json
import pathlib
import random
import re
import shutil
import signal
import tempfile
import time


import pytest

from harness import REPOSITORY, WAIT_S, Skip, check, check_equal
from harness import wait_until
from machine import Machine, may_run_containers
from manual import backing_up, deploying, readme, upgrading
from packages import Packages, field

WORDS = "tidemill@words.service"
SCRIPT = "/etc/tidemill/words.lua"
EXPOSURE_MAX = 2.5
NO_RIGHT = "only a root that may make name spaces can run a container"

# Each word with how often it has come. A record that is lost or repeated shows, as does lost state.
NUMBERING = """
job:text_file_stream("in"):flat_map(mill.words)
   :map_to_pair(function(word) return word, 1 end)
   :map_with_state(function(word, _, seen)
      seen:update((seen:get() or 0) + 1)
      return word, seen:get()
   end, { gives = "pairs" }):named("totals")
   :to_files("out", { format = "json" })
"""


pytestmark = [pytest.mark.long, pytest.mark.xdist_group("packages")]
packages = None


@pytest.fixture(scope="module", autouse=True)
def make_packages():
    global packages
    if not may_run_containers():
        pytest.skip(NO_RIGHT)
    with tempfile.TemporaryDirectory(prefix="tidemill-service.", dir="/var/tmp") as folder:
        packages = Packages(pathlib.Path(folder))
        yield


def script(body, name="counts"):
    return f'local mill = require "tidemill"\nlocal job = mill.job("{name}")\n{body}\nreturn job\n'


def rows(folder):
    try:
        return [json.loads(line) for part in sorted(folder.glob("part-*"))
                for line in part.read_text().splitlines()]
    except FileNotFoundError:  # a restored job removes parts
        return []


def wait_for(came, wanted, what):
    end = time.monotonic() + WAIT_S
    while (last := came()) != wanted and time.monotonic() < end:
        time.sleep(0.2)
    check_equal(last, wanted, what)


class Input:
    """Gives a job words, and knows what it must make of them."""

    def __init__(self, machine, folder):
        self.machine, self.folder = machine, folder
        self.counts, self.chance, self.files = collections.Counter(), random.Random(1), 0

    def add(self, count=2000):
        words = [f"w{self.chance.randrange(300)}" for _ in range(count)]
        self.counts.update(words)
        self.files += 1
        self.machine.write(f"{self.folder}/in/{self.files}.txt", "\n".join(words) + "\n")
        return self

    def is_numbered(self, when):
        wanted = collections.Counter((word, n + 1) for word, count in self.counts.items()
                                     for n in range(count))

        def differences():
            came = collections.Counter(map(tuple, rows(self.machine / f"{self.folder}/out")))
            return {"missing": list(wanted - came), "too many": list(came - wanted)}
        wait_for(differences, {"missing": [], "too many": []}, f"rows {when}")

    def is_in_the_state(self):
        said = self.machine.do("cd /; sudo tidemill state words totals --json --limit 1000")
        check_equal({row["key"]: row["value"] for row in map(json.loads, said.splitlines())},
                    self.counts, "the state")

    def is_summed(self, when):
        def sums():
            came = collections.Counter()
            for word, count in rows(self.machine / f"{self.folder}/out"):
                came[word] += count
            return came
        wait_for(sums, self.counts, f"counts {when}")


def offer(machine, folder, package):
    (machine / f"/home/ann/{folder}").mkdir(exist_ok=True)
    shutil.copy(package, machine / f"/home/ann/{folder}")


@contextlib.contextmanager
def machine_of(place, is_booted=True):
    with Machine(place, packages.root) as machine:
        offer(machine, ".", packages.present)
        if is_booted:
            machine.boot()
        yield machine


@contextlib.contextmanager
def installed(place):
    with machine_of(place) as machine:
        machine.do(deploying("Install"))
        yield machine


def enable(machine, name, text):
    machine.write(f"/etc/tidemill/{name}.lua", text)
    machine.do(f"sudo install -d -o tidemill -g tidemill -m 2770 /srv/tidemill/{name}/in\n"
               f"sudo systemctl enable --now tidemill@{name}")
    return Input(machine, f"/srv/tidemill/{name}")


def pid_of(machine, unit=WORDS):
    return int(machine.show(unit, "MainPID"))


def wait_for_restart(machine, pid):
    wait_until(lambda: pid_of(machine) not in (0, pid) and
               machine.show(WORDS, "ActiveState") == "active", "systemd starts the job again")


def check_owners(machine):
    check_equal(machine.do("sudo find /var/lib/tidemill /srv/tidemill -mindepth 1 ! -user tidemill "
                           "! -path '*/in/*' ! -path '*/input/*'"), "",
                "files that are not the job's")


def check_in(text, *patterns):
    for pattern in patterns:
        check(re.search(pattern, text, re.M), "no {!r} in:\n{}", pattern, text[-3000:])


# --- the package ----------------------------------------------------------------------------------

def test_lintian_finds_no_error_and_no_warning(place):
    if packages is None:
        raise Skip(NO_RIGHT)
    found = place.run("--fail-on", "error,warning", packages.present, program="lintian")
    check(found.code == 0, "{}{}", found.out.decode(), found.err)


def test_the_package_comes_and_goes_in_a_chroot_without_systemd(place):
    with machine_of(place, is_booted=False) as machine:
        for _ in range(2):
            machine.do("sudo dpkg --install tidemill_*.deb")
        check_in(machine.do("getent passwd tidemill"), r"^tidemill:x:\d{3}:.*/nologin$")
        machine.do("sudo dpkg --remove tidemill; sudo dpkg --purge tidemill")
        check_equal(machine.do("find /etc /srv /usr /var -name '*tidemill*' 2>/dev/null || true"),
                    "", "what is left")


def test_removing_stops_the_jobs_and_deletes_nothing_of_theirs(place):
    with installed(place) as machine:
        words = enable(machine, "words", script(NUMBERING))
        words.add().is_numbered("at first")
        machine.do(backing_up("Each night", 1) + backing_up("Each night", 2))
        said = machine.do(deploying("Remove"))
        check_in(said, "stopping tidemill@words", *(f"tidemill: {folder} is kept" for folder in (
            "/etc/tidemill", "/var/lib/tidemill", "/srv/tidemill", "/var/backups/tidemill")))
        check_equal(machine.do("systemctl list-units --no-legend 'tidemill*'\n"
                               "find /etc/systemd -name 'tidemill*'"), "", "units that are left")
        machine.do(deploying("Install") + "sudo systemctl start tidemill@words")
        words.add().is_numbered("after installing again")


def test_the_units_of_make_install_run_a_job(place):
    with machine_of(place) as machine:
        place.run("-C", REPOSITORY, "install", f"DESTDIR={machine.root}", program="make").exits(0)
        machine.do(deploying("Install", 2))
        enable(machine, "words", script(NUMBERING)).add().is_numbered("at first")
        machine.do(deploying("Change the script") + backing_up("Each night", 2))


# --- a job as a service ---------------------------------------------------------------------------

def test_examples_run_as_services_and_after_a_boot(place):
    with machine_of(place) as machine:
        offer(machine, "build", packages.present)
        machine.write("/home/ann/wordcount.lua", readme.file("wordcount.lua"))
        machine.do(readme("Into production") + deploying("Install"))
        machine.write("/srv/tidemill/first/input/1", "tide tide\n")
        wait_until(lambda: "(tide,2)" in machine.journal("tidemill@first"), "README's job counts")
        for number in 1, 2, 3:
            machine.do(deploying("Start a job", number))
        words = Input(machine, "/srv/tidemill/words")
        for path in (REPOSITORY / "scripts/text").glob("*.txt"):
            words.counts.update(path.read_text().split())
        words.is_summed("of the example's texts")
        check_in(machine.do(deploying("Look at it")), r"Active: active \(running\)", 'Status: ".+"',
                 rf"{re.escape(field(packages.present, 'Version'))}.*{SCRIPT}", r"^words +runs",
                 "^healthy")
        check_owners(machine)
        machine.run("ls /var/lib/tidemill/words").exits(2).says("Permission denied")
        machine.halt()
        machine.boot()
        words.add().is_summed("after a boot")
        check_in(machine.journal(WORDS), "SIGTERM")
        machine.do("mkdir taken; mv /srv/tidemill/words/out/part-* taken")


def test_reloads_signals_and_kills_change_no_result(place):
    with installed(place) as machine:
        def version(number):
            return script(f'{NUMBERING}job:text_file_stream("in"):map(function() return {number} '
                          f'end):to_files("version", {{ format = "json" }})')

        def check_version(number, when):
            words.add().is_numbered(when)
            wait_for(lambda: len(rows(marks)), words.counts.total(), "rows of the second output")
            check_equal(rows(marks)[-1], number, f"the version {when}")
        marks = machine / "/srv/tidemill/words/version"
        words = enable(machine, "words", version(1))
        pid = pid_of(machine)
        check_version(1, "at first")
        machine.write(SCRIPT, version(2))
        machine.do(deploying("Change the script", 1))
        check_version(2, "after a reload")
        for text, reason in (("return {", "words.lua:1"),
                             (version(3).replace("seen:get() or", "seen:got() or"), "'got'")):
            machine.write(SCRIPT, text)
            machine.run(deploying("Change the script", 1)).exits(1)
            check_in(machine.journal(WORDS), reason)
            check_version(2, "after a refused reload")
        machine.write(SCRIPT, version(4))
        reloads = machine.journal(WORDS).count("tidemill: reloaded")
        machine.do(f"sudo bash -c 'kill -HUP {pid}'")
        wait_until(lambda: machine.journal(WORDS).count("tidemill: reloaded") > reloads,
                   "SIGHUP reloads")
        check_version(4, "after SIGHUP")
        check_equal(pid_of(machine), pid, "the process")
        for _ in range(2):
            pid = pid_of(machine)
            words.add(50_000)
            machine.do(f"sudo bash -c 'kill -9 {pid}'")
            wait_for_restart(machine, pid)
        check_version(4, "after kill -9")
        words.add(50_000)
        machine.halt(signal.SIGKILL)
        machine.boot()
        machine.do(deploying("Change the script", 2))
        check_version(4, "after the whole machine was killed")


def test_the_watchdog_ends_a_batch_that_hangs(place):
    with installed(place) as machine:
        machine.drop_in(WORDS, "watchdog", "[Service]\nWatchdogSec=10\n")
        machine.write("/etc/tidemill/words.env", "TIDEMILL_ARGS=--allow io\n")
        # Opening a pipe waits for a writer, as on a disk that does not answer.
        words = enable(machine, "words", script(NUMBERING.replace(":flat_map", """
           :map(function(line)
              local file = io.open("pipe")
              if file then file:close() end
              return line
           end):flat_map""")))
        words.add().is_numbered("at first")
        pid = pid_of(machine)
        machine.do("sudo mkfifo /srv/tidemill/words/pipe")
        words.add()
        wait_until(lambda: "result 'watchdog'" in machine.journal(WORDS), "the watchdog ends it")
        machine.do("sudo rm /srv/tidemill/words/pipe")
        wait_for_restart(machine, pid)
        words.is_numbered("after the hang")


def test_what_needs_a_person_is_not_started_again(place):
    with installed(place) as machine:
        def check_fails(code):
            machine.run("sudo systemctl restart tidemill@words").exits(1)
            check_equal([machine.show(WORDS, name) for name in ("SubState", "ExecMainStatus")],
                        ["failed", code], "the unit")
        machine.run("sudo systemctl start tidemill@mistyped").exits(1)
        check(not (machine / "/var/lib/tidemill/mistyped").exists(), "a mistake made a folder")
        enable(machine, "words", script(NUMBERING)).add().is_numbered("at first")
        machine.write(SCRIPT, "return {")
        check_fails("2")
        machine.write(SCRIPT, script('job:text_file_stream("in"):to_files("out")'))
        check_fails("3")
        check_in(machine.journal(WORDS), "--drop-state totals")
        machine.do(deploying("Options for one start"))
        machine.run("test -e /run/tidemill@words.next").exits(1)


def test_forgotten_options_for_one_start_do_not_act(place):
    with installed(place) as machine:
        def check_unused(when):
            words.add(10).is_numbered(when)
            check("--fresh has" not in machine.journal(WORDS), "--fresh has acted {}", when)
        recipe = deploying("Options for one start").replace("--drop-state totals", "--fresh")
        stop, write, begin = recipe.splitlines()
        words = enable(machine, "words", script(NUMBERING))
        words.add(10).is_numbered("at first")
        pid = pid_of(machine)
        machine.do(f"{write}; sudo bash -c 'kill -9 {pid}'")
        wait_for_restart(machine, pid)
        check_unused("after a crash")
        machine.do(f"{write}; sudo systemctl restart tidemill@words")
        check_unused("after a restart, as by an upgrade")
        machine.do(f"{stop}; {write}; sudo touch -d '6 minutes ago' /run/*.next; {begin}")
        check_unused("long after it was written")
        machine.do(f"{stop}; {write}")
        machine.halt()
        machine.boot()
        check_unused("after a boot")
        machine.do(recipe)
        check_in(machine.journal(WORDS), "next is removed, as the job", "next is removed unused",
                 "--fresh has deleted the job's state", "--fresh has deleted the files .*out$")


def test_releases_behind_a_link_have_their_own_modules(place):
    with installed(place) as machine:
        for number in 1, 2:
            machine.write(f"/opt/words/releases/{number}/lib/release.lua", f"return {number}")
            machine.write(f"/opt/words/releases/{number}/job.lua", script(f"""{NUMBERING}
               local release = require "lib.release"
               job:text_file_stream("in"):map(function() return release end)
                  :to_files("release", {{ format = "json" }})"""))
        machine.do("sudo ln -s releases/1 /opt/words/current\n" +
                   deploying("Releases behind a link", 1) +
                   "sudo install -d -o tidemill /srv/tidemill/words/in\n"
                   "sudo systemctl start tidemill@words")
        words, wanted = Input(machine, "/srv/tidemill/words"), []
        back = deploying("Releases behind a link", 2).replace("releases/2", "releases/1")
        for commands, release in (("", 1), (deploying("Releases behind a link", 2), 2),
                                  ("sudo rm -r /opt/words/releases/1/lib\n"
                                   "sudo systemctl restart tidemill@words", 2),
                                  ("sudo mkdir /opt/words/releases/1/lib\necho 'return 1' |"
                                   f"sudo tee /opt/words/releases/1/lib/release.lua\n{back}", 1)):
            machine.do(commands)
            words.add(10).is_numbered(f"of release {release}")
            wanted += [release] * 10
            wait_for(lambda: rows(machine / "/srv/tidemill/words/release"), wanted, "releases")


def test_root_backs_up_restores_and_repairs_from_any_folder(place):
    with installed(place) as machine:
        machine.write("/etc/tidemill/words.env", "TIDEMILL_BACKUP_KEEP=2\n")
        words = enable(machine, "words", script(NUMBERING))
        words.add().is_numbered("at first")
        backups, unit = machine / "/var/backups/tidemill/words", "tidemill-backup@words"
        machine.drop_in(f"{unit}.timer", "now", "[Timer]\nOnActiveSec=1\nRandomizedDelaySec=0\n"
                        "AccuracySec=1\n")
        machine.do(backing_up("Each night", 1))
        wait_until(lambda: "Finished" in machine.journal(unit), "the timer has made a backup")
        for _ in range(2):
            words.add().is_numbered("between backups")
            machine.do(backing_up("Each night", 2))
        check_equal(len(list(backups.glob("[!.]*"))), 2, "backups that are kept")
        words.add().is_numbered("after the backups")
        words.is_in_the_state()
        machine.do("cd /usr; sudo tidemill backup words /root/copy\n"
                   "for command in check history errors; do sudo tidemill $command words; done")
        check_owners(machine)
        machine.do(backing_up("Restore"))
        words.add().is_numbered("after the restore")
        machine.do("sudo systemctl stop tidemill@words\n" + backing_up("Each night", 2) +
                   "sudo tidemill state words; sudo tidemill backup words /root/second")
        check_owners(machine)
        machine.do("sudo systemctl start tidemill@words")
        words.add().is_numbered("after backups of the stopped job")


def test_a_job_goes_on_from_files_that_root_has_put_back(place):
    with installed(place) as machine:
        machine.write("/etc/tidemill/words.env", "TIDEMILL_BACKUP_KEEP=1\n")
        words = enable(machine, "words", script(NUMBERING))
        words.add().is_numbered("at first")
        machine.do(backing_up("Each night", 2))
        machine.run(f"sudo nsenter --mount --target {pid_of(machine)} runuser -u tidemill "
                    "ls /var/backups/tidemill/words").exits(2).says("Permission denied")
        machine.do("sudo systemctl stop tidemill@words; sudo rm -r /var/lib/tidemill/words\n"
                   "sudo chown -R root: /srv/tidemill /var/backups/tidemill\n" +
                   backing_up("On a new machine") + backing_up("Restore"))
        words.add().is_numbered("on the new machine")
        machine.do(backing_up("Each night", 2))
        backups = machine / "/var/backups/tidemill/words"
        check_equal(len(list(backups.glob("[!.]*"))), 1, "backups that are kept")


# --- the sandbox ----------------------------------------------------------------------------------

def test_systemd_finds_the_units_sound_and_closed(place):
    with installed(place) as machine:
        said = machine.do("systemd-analyze verify --man=no tidemill@words.service "
                          "tidemill-backup@words.timer 2>&1")
        check_equal(said, "", "complaints")
        for commands in deploying("The sandbox"), "systemd-analyze security tidemill-backup@words":
            exposure = re.search(r"exposure level for (\S+): ([\d.]+)", machine.do(commands))
            print(f"# {exposure[1]} has the exposure {exposure[2]}")
            check(float(exposure[2]) <= EXPOSURE_MAX, "{}", exposure[0])


def test_the_jit_the_profiler_and_a_repair_work_in_the_sandbox(place):
    with installed(place) as machine:
        def numbering(step):
            return script(NUMBERING.replace("+ 1)", f"+ {step})"))
        words = enable(machine, "words", numbering(2))
        words.add(10_000)
        wait_for(lambda: len(rows(machine / "/srv/tidemill/words/out")), 10_000, "wrong rows")
        machine.write(SCRIPT, numbering(1))
        machine.do("sudo tidemill reload words --since all --yes")
        words.is_in_the_state()
        check_owners(machine)
        machine.write("/etc/tidemill/busy.env", "TIDEMILL_ARGS=--allow os\n")
        enable(machine, "busy", script("""
           job:program { "sh", "-c", "while echo; do sleep .1; done" }:filter(function()
              local sum = 0
              for i = 1, 3e6 do sum = sum + math.sin(i) end
              return sum == 0
           end):to_stdout()""", "busy"))
        wait_until(lambda: re.search(r"100 % +\S*busy.lua:6", machine.do(
            "sudo tidemill profile busy --seconds 3")), "the profile has the line, as compiled")
        check_equal(machine.show(WORDS, "NRestarts"), "0", "restarts")


def test_secrets_tls_dns_and_kafka_work_in_the_sandbox(place):
    with installed(place) as machine:
        machine.do(deploying("Secrets", 1) + """
           sudo openssl req -x509 -newkey ed25519 -nodes -subj /CN=feed.test \
              -addext subjectAltName=DNS:feed.test -keyout /etc/tidemill/secrets/key \
              -out /etc/tidemill/feed.pem
           sudo systemd-run -u dns -p Type=forking dnsmasq --no-resolv --address=/test/127.0.0.1
           sudo systemd-run -u broker kcat -C -t words -b none -X test.mock.num.brokers=1""")
        for unit in WORDS, "tidemill@sender.service":
            machine.drop_in(unit, "token", deploying("Secrets", 2))
        machine.drop_in(WORDS, "key", "[Service]\nLoadCredential=KEY:/etc/tidemill/secrets/key\n")
        machine.drop_in(WORDS, "port", deploying.drop_in("listen on a port below 1024"))
        enable(machine, "words", script("""job:listen("https://127.0.0.1:443/words", {
              token = mill.secret("FEED_TOKEN"),
              tls = { certificate_file = "/etc/tidemill/feed.pem", key_file = mill.secret("KEY") },
           }):map(function(e) return e.word end):to_files("out", { format = "json" })"""))
        wait_until(lambda: "127.0.0.1:" in machine.journal("broker"), "the broker listens")
        port = re.search(r"127\.0\.0\.1:(\d+)", machine.journal("broker"))[1]
        machine.do(f"printf 'tide\\nmill\\n' | kcat -P -t words -p 0 -b 127.0.0.1:{port}")
        enable(machine, "sender", script(f"""
           job:kafka {{ brokers = "broker.test:{port}", topics = "words" }}
              :map(function(word) return {{ word = word }} end)
              :to_http {{ url = "https://feed.test/words", token = mill.secret("FEED_TOKEN"),
                         ca_file = "/etc/tidemill/feed.pem" }}""", "sender"))
        wait_for(lambda: rows(machine / "/srv/tidemill/words/out"), ["tide", "mill"], "rows")
        check_equal(machine.do("curl -s -o /dev/null -w '%{http_code}' -d '{}' --cacert "
                               "/etc/tidemill/feed.pem https://feed.test/words"), "401",
                    "without the token")


def test_each_drop_in_of_the_manual_opens_what_was_closed(place):
    with installed(place) as machine:
        machine.do("""
           mkdir exports; echo exported > exports/1; chmod 755 .
           sudo install -d -o tidemill /data/results
           sudo install -d -g adm -m 750 /var/log/shop; echo logged | sudo tee /var/log/shop/1""")
        machine.write("/etc/tidemill/in/1", "given\n")
        for name, purpose, source, folder, wanted in (
                ("write", "write to another folder", 'text_file_stream("/etc/tidemill/in")',
                 "/data/results", ["given"]),
                ("home", "read a folder in `/home`", 'text_file_stream("/home/ann/exports")',
                 "/srv/tidemill/home/out", ["exported"]),
                ("port", "listen on a port below 1024", 'listen("tcp://127.0.0.1:514")',
                 "/srv/tidemill/port/out", [])):
            machine.write(f"/etc/tidemill/{name}.lua",
                          script(f'job:{source}:to_files("{folder}", {{ format = "json" }})'))
            machine.run(f"sudo systemctl start tidemill@{name}").exits(1)
            check_in(machine.journal(f"tidemill@{name}"), "(?i)read-only|permission|no such")
            machine.drop_in(f"tidemill@{name}.service", "open", deploying.drop_in(purpose))
            machine.do(f"sudo systemctl restart tidemill@{name}")
            wait_for(lambda: rows(machine / folder), wanted, purpose)
        machine.write("/etc/tidemill/shm.lua", script(
            'job:text_file_stream("/etc/tidemill/in"):to_files("/dev/shm/out")'))
        machine.run("sudo systemctl start tidemill@shm").exits(1)
        check_in(machine.journal("tidemill@shm"), "/dev/shm/out.*(?i:read-only)")
        machine.write("/etc/tidemill/log.lua", script(
            'job:text_file_stream("/var/log/shop"):to_files("out", { format = "json" })'))
        machine.run("sudo systemctl start tidemill@log").exits(1)
        machine.do(deploying("The sandbox", 2) + "sudo systemctl restart tidemill@log")
        wait_for(lambda: rows(machine / "/srv/tidemill/log/out"), ["logged"], "a group's files")
        machine.do("sudo tidemill diff log --since all")
        check_equal(machine.do(f"sudo ls /proc/{pid_of(machine, 'tidemill@home')}/root/var/lib/"
                               "tidemill"), "home\n", "the data directories that a job sees")


def test_a_job_moves_to_a_user_of_its_own(place):
    with installed(place) as machine:
        machine.write("/etc/tidemill/words.env", "TIDEMILL_BACKUP_KEEP=1\n")
        words = enable(machine, "words", script(NUMBERING))
        words.add().is_numbered("at first")
        machine.do(backing_up("Each night", 2) + deploying("A user of its own", 1))
        for unit in WORDS, "tidemill-backup@words.service":
            machine.drop_in(unit, "user", deploying("A user of its own", 2))
        machine.do(deploying("Start a job", 2))
        machine.do("umask 027; echo ann > 0.txt; cp 0.txt /srv/tidemill/words/in\n"
                   "sudo systemctl start tidemill@words")
        words.counts.update(["ann"])
        words.is_numbered("as billing")
        machine.do("sudo tidemill diff words --since all\n" + backing_up("Each night", 2))
        check_equal(machine.do("sudo sh -c 'stat -c %U /var/lib/tidemill/words/store "
                               "/var/backups/tidemill/words/*'"), "billing\n" * 2, "owners")


# --- upgrades -------------------------------------------------------------------------------------

def test_an_upgrade_restarts_running_jobs_and_there_is_a_way_back(place):
    with installed(place) as machine:
        offer(machine, "old", packages.present)
        offer(machine, "new", packages.next)
        words = enable(machine, "words", script(NUMBERING))
        for name in "broken", "stopped":
            enable(machine, name, script(NUMBERING))
        machine.write("/etc/tidemill/broken.lua", "return {")
        machine.do("sudo systemctl stop tidemill@stopped\n" + backing_up("Each night", 1))
        words.add().is_numbered("at first")
        pid = pid_of(machine)
        said = machine.do(f"exec 2>&1\n{upgrading('Upgrade', 1)}{upgrading('Upgrade', 2)}")
        check_in(said, "tidemill@broken.service did not start again", "^healthy")
        check(pid_of(machine) not in (0, pid), "the job was not restarted")
        check_equal(pid_of(machine, "tidemill@stopped"), 0, "the job that was stopped")
        words.add().is_numbered("after the upgrade")
        check_in(machine.do(upgrading("Going back")), "stopping tidemill@words")
        words.add().is_numbered("after going back")
        check_owners(machine)


def test_a_job_of_0_2_0_is_upgraded_goes_back_and_moves_to_the_unit(place):
    with machine_of(place) as machine:
        offer(machine, "old", packages.released)
        offer(machine, "new", packages.present)
        machine.write("/etc/systemd/system/counts.service", """
[Service]
User=ann
WorkingDirectory=/home/ann/counts
ExecStart=/usr/bin/tidemill run counts.lua
[Install]
WantedBy=multi-user.target
""")
        machine.do("mkdir -p counts/in")
        machine.write("/home/ann/counts/counts.lua", script(NUMBERING))
        machine.do("sudo apt install ./old/tidemill_*.deb; sudo systemctl enable --now counts")
        words = Input(machine, "/home/ann/counts")
        words.add().is_numbered("of 0.2.0")
        for section, package in (("From 0.2.0", packages.present),
                                 ("Back to 0.2.0", packages.released)):
            words.add()
            machine.do(upgrading(section))
            check_in(machine.do("tidemill --version"), re.escape(field(package, "Version")))
            words.add().is_numbered(f"after '{section}'")
        machine.do(upgrading("From 0.2.0"))
        wait_until(lambda: machine.show("counts", "ExecMainStatus") == "3", "the job is refused")
        machine.do(upgrading("Back to 0.2.0", 2))
        words.add().is_numbered("after the second upgrade")
        machine.do(upgrading("Moving a job to `tidemill@`"))
        words.folder = "/srv/tidemill/counts"
        words.add().is_numbered("after the move")
        check_owners(machine)


def test_all_commands_of_the_manual_have_run(request):
    """It comes last, in the process that has run the others."""
    chosen = {item.originalname for item in request.session.items if item.path == request.path}
    if chosen != {name for name in globals() if name.startswith("test_")}:
        raise Skip("it needs all other tests of its file")
    check_equal(deploying.unused() + upgrading.unused(), [], "blocks that no test has run")
