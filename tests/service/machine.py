"""A Debian 12 under systemd-nspawn, with a network of its own that has only loopback.

Its user ann may use sudo, and runs the commands.
"""
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

from harness import REPOSITORY, TIMEOUT_S, Result, Skip, Wrong, check, wait_until

CGROUPS = pathlib.Path("/sys/fs/cgroup")
NSPAWN = ["systemd-nspawn", "--quiet", "--private-network", "--register=no", "--keep-unit",
          "--link-journal=no", "--resolv-conf=off", "--timezone=off", "--console=pipe"]
ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin", "LANG": "C.UTF-8", "DEBIAN_FRONTEND": "noninteractive"}


def may_run_containers():
    probe = ["unshare", "--mount", "--net", "--pid", "--fork", "--mount-proc", "true"]
    return os.geteuid() == 0 and subprocess.run(probe, capture_output=True).returncode == 0


def make_root(folder, packages):
    subprocess.run([REPOSITORY / "tools/debian-root", folder, "systemd", "dbus", "sudo", *packages],
                   check=True)
    subprocess.run(["chroot", folder, "useradd", "--create-home", "--shell=/bin/bash", "ann"],
                   check=True)
    (folder / "etc/sudoers.d/ann").write_text("ann ALL=(ALL) NOPASSWD: ALL\n")
    (folder / "etc/apt/apt.conf.d/yes").write_text('APT::Get::Assume-Yes "true";\n')
    (folder / "etc/hostname").write_text("mill\n")
    (folder / "etc/hosts").write_text("127.0.0.1 localhost mill\n")
    (folder / "etc/resolv.conf").write_text("nameserver 127.0.0.1\n")


def own_cgroups():
    """The folders of this process, in the hierarchies that systemd manages."""
    for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        if controllers == "name=systemd":
            yield CGROUPS / "systemd" / path[1:]
        elif not controllers:
            yield (CGROUPS / "unified" if (CGROUPS / "unified").exists() else CGROUPS) / path[1:]


class Machine:
    """A copy of a root. `with` removes it, and all that ran in it."""

    def __init__(self, place, root):
        self.place, self.nspawn, self.init, self.cgroups = place, None, None, []
        self.root = pathlib.Path(tempfile.mkdtemp(prefix="machine-", dir=root.parent))
        subprocess.run(["cp", "-a", "--reflink=auto", f"{root}/.", self.root], check=True)

    def __enter__(self):
        return self

    def __exit__(self, kind, why, _):
        journal = ""
        try:
            if kind is Wrong and self.init:
                journal = self.run("sudo journalctl -o cat -n 40 -u 'tidemill*' -u counts").text
        finally:
            self.halt(signal.SIGKILL)
            shutil.rmtree(self.root)
        if journal:
            raise Wrong(f"{why}\nthe journal:\n{journal}") from None

    def __truediv__(self, path):
        return self.root / path.lstrip("/")

    def write(self, path, text):
        """The file appears whole."""
        (self / path).parent.mkdir(parents=True, exist_ok=True)
        (self / "/new-file").write_text(text)
        (self / "/new-file").rename(self / path)

    def boot(self):
        """Its systemd takes over the cgroup that it is started in, so it gets a new one."""
        try:
            for parent in own_cgroups():
                (parent / self.root.name).mkdir()
                self.cgroups.append(parent / self.root.name)
        except OSError as why:
            raise Skip(f"this machine gives no cgroup for a container: {why}") from None
        enter = "".join(f"echo $$ >'{group}/cgroup.procs'; " for group in self.cgroups)
        self.nspawn = self.place.start("-ec", enter + 'exec "$@"', "sh", *NSPAWN, "--boot",
                                       "--directory", self.root, program="sh")
        wait_until(self.find_init, "the container has its systemd")
        wait_until(lambda: self.run("systemctl is-system-running").text.strip()
                   in ("running", "degraded"), "the container has booted")

    def find_init(self):
        if not self.nspawn.is_running():
            said = self.nspawn.err().strip()
            raise (Skip if "not permitted" in said else Wrong)(f"systemd-nspawn: {said}")
        pid = self.nspawn.pid
        try:
            for child in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
                if pathlib.Path(f"/proc/{child}/comm").read_text() == "systemd\n":
                    self.init = int(child)
        except OSError:
            pass  # a helper of systemd-nspawn has ended
        return self.init

    def halt(self, how=signal.SIGRTMIN + 4):
        """@param how: the default asks systemd to power off"""
        if self.init:
            try:
                os.kill(self.init, how)
            except ProcessLookupError:
                pass
            self.nspawn.process.wait(TIMEOUT_S)
        elif self.nspawn:
            self.nspawn.kill()
        for group in self.cgroups:
            wait_until(lambda: not any(p.read_text() for p in group.rglob("cgroup.procs")),
                       "the container's processes have ended")
            for folder, _, _ in os.walk(group, topdown=False):
                os.rmdir(folder)
        self.nspawn, self.init, self.cgroups = None, None, []

    def run(self, commands):
        """As ann, in a new session in her home; in a chroot if the machine has not booted.
        @return a Result, whose `text` is standard output"""
        if self.init:
            enter = ["nsenter", "--all", "--target", str(self.init)]
        else:
            enter = ["unshare", "--net", "chroot", self.root]
        done = subprocess.run([*enter, "runuser", "--login", "ann", "--command",
                               f"set -eo pipefail\n{commands}"], env=ENVIRONMENT, timeout=TIMEOUT_S,
                              stdin=subprocess.DEVNULL, capture_output=True)
        result = Result([commands], done.returncode, done.stdout, done.stderr)
        result.text = done.stdout.decode("utf-8", "backslashreplace")
        return result

    def do(self, commands):
        """They must succeed. @return standard output"""
        result = self.run(commands)
        check(result.code == 0, "{}\n{}", result.describe(), result.text[-2000:])
        return result.text

    def show(self, unit, name):
        return self.do(f"systemctl show --value --property {name} {unit}").strip()

    def journal(self, unit):
        return self.do(f"sudo journalctl --sync; sudo journalctl -o cat -u {unit}")

    def drop_in(self, unit, name, text):
        """What `systemctl edit` does, which needs a terminal."""
        self.write(f"/etc/systemd/system/{unit}.d/{name}.conf", text)
        self.do("sudo systemctl daemon-reload")
