"""Roots with nothing installed but the archive: in a path with a blank, behind a symbolic link.

Of this machine they see /dev, /proc, the folders of the tests and the golden cases. The caller is
root, and has a name space of its own for mounts.
"""
import os
import pathlib
import shutil
import subprocess
import threading

from harness import REPOSITORY

FOLDER = pathlib.Path(os.environ["TIDEMILL_TEST_ROOTS"])
UNPACKED = FOLDER / "unpacked"
DEBIANS = ("Debian 11", "Debian 12", "Debian 13")
OLDEST = "glibc 2.28"  # and nothing else: no shell, /etc, locale, terminals or time zones
ALL = (OLDEST, *DEBIANS)
LOCKS, MADE = {name: threading.Lock() for name in ALL}, set()


def make_oldest(root):
    packages = subprocess.check_output([REPOSITORY / "tools/archive", "--packages"], text=True)
    glibc = pathlib.Path(packages.strip(), "x86_64-conda-linux-gnu/sysroot/lib64")
    (root / "etc").mkdir(parents=True)
    (root / "lib64").mkdir()
    for library in glibc.glob("*.so.[0-9]"):
        shutil.copy(library, root / "lib64")
    shutil.copytree(glibc.parent / "usr/lib64/gconv", root / "usr/lib64/gconv")


def make(name):
    root = FOLDER / name
    if name == OLDEST:
        make_oldest(root)
    else:
        subprocess.run([REPOSITORY / "tools/debian-root", "--release", name.split()[1], root],
                       check=True, env={**os.environ, "TMPDIR": "/tmp"})
    shared = ["/dev", "/proc", FOLDER / "tmp", REPOSITORY / "tests", REPOSITORY / "scripts"]
    for source, target in [(UNPACKED, "/opt/any where"), *zip(shared, shared)]:
        inside = pathlib.Path(f"{root}{target}")
        inside.mkdir(parents=True, exist_ok=True)
        subprocess.run(["mount", "--rbind", source, inside], check=True)
    (root / "usr/local/bin").mkdir(parents=True, exist_ok=True)
    (root / "usr/local/bin/tidemill").symlink_to("/opt/any where/bin/tidemill")


def environment(name):
    """The variables with which `enter` runs the program in that root, which is made now if need be."""
    with LOCKS[name]:
        if name not in MADE:
            make(name)
            MADE.add(name)
    return {"TIDEMILL_TEST_ROOT": name}
