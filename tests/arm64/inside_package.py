"""`make package ARCH=arm64`."""
import re
import subprocess

from harness import REPOSITORY, check, check_equal


def make_package(*arguments):
    out = subprocess.check_output(["make", "package", *arguments], cwd=REPOSITORY, text=True)
    return REPOSITORY / out.splitlines()[-1]


def field_of(package, name):
    return subprocess.check_output(["dpkg-deb", "--field", package, name], text=True).strip()


def needs_of(package):
    """The two machines have other first versions of some symbols."""
    return {need.split()[0] for need in field_of(package, "Depends").split(",")}


def files_of(package, folder):
    subprocess.check_call(["dpkg-deb", "--extract", package, folder])
    return {path.relative_to(folder): path.read_bytes() for path in folder.rglob("*")
            if path.is_file() and path.name != "changelog.gz"}  # has the time of the build


def test_the_package_differs_from_that_for_this_machine_only_in_its_program(place):
    own, other = make_package(), make_package("ARCH=arm64")
    check_equal(field_of(other, "Architecture"), "arm64", "architecture")
    check_equal(needs_of(other), needs_of(own), "packages that it needs")
    check(re.search(r"libc6 \(>= 2\.3\d\)", field_of(other, "Depends")), "no version of libc6")
    own_files, other_files = files_of(own, place / "own"), files_of(other, place / "other")
    check_equal({str(path) for path, _ in own_files.items() ^ other_files.items()},
                {"usr/bin/tidemill"}, "files that differ")
    program = place / "other/usr/bin/tidemill"
    check_equal(program.read_bytes()[18:20], b"\xb7\0", "the number of its machine")
    place.run("--version", program=str(program)).exits(0)
