"""The packages under test, and a root that has what they depend on."""
import os
import pathlib
import re
import subprocess

from harness import REPOSITORY
from machine import make_root

RELEASE_WITHOUT_UNITS = "99b75e41"  # 0.2.0
PEERS = ["curl", "dnsmasq-base", "kcat", "openssl"]


def field(package, name):
    return subprocess.check_output(["dpkg-deb", "--field", package, name], text=True).strip()


def make(source):
    subprocess.run(["make", "-C", source, "package"], check=True, stdout=subprocess.DEVNULL)
    arch = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
    return max(source.glob(f"build/tidemill_*_{arch}.deb"), key=os.path.getmtime)


def make_released():
    source = REPOSITORY / "build/released" / RELEASE_WITHOUT_UNITS  # as tools/released has it
    for package in source.glob("build/tidemill_*.deb"):
        return package
    if not (source / "CMakeLists.txt").exists():
        source.mkdir(parents=True, exist_ok=True)
        tar = subprocess.check_output(["git", "archive", RELEASE_WITHOUT_UNITS], cwd=REPOSITORY)
        subprocess.run(["tar", "-x"], input=tar, cwd=source, check=True)
    return make(source)


def as_next_version(package, folder):
    """The same files with a higher version, since no earlier release has the units."""
    tree, version = folder / "next", field(package, "Version")
    subprocess.run(["dpkg-deb", "--raw-extract", package, tree], check=True)
    for path in tree / "DEBIAN/control", tree / "DEBIAN/prerm":
        path.write_text(path.read_text().replace(version, f"{version}+1"))
    made = folder / f"tidemill_{version}+1.deb"
    subprocess.run(["dpkg-deb", "-Znone", "--build", tree, made], check=True,
                   stdout=subprocess.DEVNULL)
    return made


class Packages:
    def __init__(self, folder):
        subprocess.run([REPOSITORY / "tools/setup", "--for-service"], check=True)
        given = os.environ.get("TIDEMILL_PACKAGE")
        self.present = pathlib.Path(given).resolve() if given else make(REPOSITORY)
        self.released = make_released()
        self.next = as_next_version(self.present, folder)
        self.root = pathlib.Path(os.environ.get("TIDEMILL_ROOT", folder / "root"))
        if not self.root.exists():
            needs = ",".join(field(package, name) for package in (self.present, self.released)
                             for name in ("Depends", "Recommends"))
            make_root(self.root, sorted({*re.findall(r"(?:^|,) ?([^ ,]+)", needs), *PEERS}))
