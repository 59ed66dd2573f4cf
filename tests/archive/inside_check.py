"""deploy/archive/check.py accepts the archive, and refuses a copy of it with one fault."""
import os
import shutil
import subprocess

import pytest

import roots
from harness import REPOSITORY, check


def change(path, old, new):
    data = path.read_bytes()
    check(old in data, "{} has no {}", path, old)
    path.unlink()  # it is a hard link
    path.write_bytes(data.replace(old, new))


def nothing(_):
    return None


def a_linked_library_is_missing(top):
    (top / "lib/tidemill/libuv.so.1").unlink()
    return "bin/tidemill needs libuv.so.1"


def a_loaded_library_is_missing(top):
    (top / "lib/tidemill/libpq.so.5").unlink()
    return "bin/tidemill needs libpq.so.5"


def a_library_of_a_library_is_missing(top):
    (top / "lib/tidemill/libsasl2.so.3").unlink()
    return "lib/tidemill/librdkafka.so.1 needs libsasl2.so.3"


def a_run_path_leads_outside(top):
    change(top / "bin/tidemill", b"$ORIGIN/../lib/", b"/var/tmp/a/lib/")
    return "bin/tidemill looks for libraries elsewhere"


def a_path_of_the_build_is_left(top):
    change(top / "lib/tidemill/libpq.so.5", b"/etc/postgresql-common" + bytes(9),
           b"/tidemill/archive/0123456789ab/")
    return "lib/tidemill/libpq.so.5 has a path of the machine"


def a_symbol_is_too_new(top):
    (top / "lib/tidemill/libuv.so.1").unlink()
    subprocess.run(["cc", "-shared", "-fPIC", "-x", "c", "-",
                    "-o", top / "lib/tidemill/libuv.so.1"],
                   input=b"int gettid(void); int f(void) { return gettid(); }", check=True)
    return "lib/tidemill/libuv.so.1 needs glibc 2.30: gettid"


def a_function_is_not_exported(top):
    change(top / "bin/tidemill", b"mill_encoding_exists\0", b"mill_encoding_exits_\0")
    return "does not export mill_encoding_exists"


def a_licence_is_missing(top):
    (top / "share/doc/tidemill/licences/libmicrohttpd/COPYING").unlink()
    return "libmicrohttpd has no licence"


def a_library_is_not_listed(top):
    shutil.copy(top / "lib/tidemill/libz.so.1", top / "lib/tidemill/libother.so.1")
    return "lib/tidemill/libother.so.1 is not in the list of licences"


def it_is_too_large(top):
    os.truncate(top.parent / "archive", 50_000_001)
    return "has 50000001 bytes"


@pytest.mark.parametrize("spoil", [
    nothing, a_linked_library_is_missing, a_loaded_library_is_missing,
    a_library_of_a_library_is_missing, a_run_path_leads_outside,
    a_path_of_the_build_is_left, a_symbol_is_too_new, a_function_is_not_exported,
    a_licence_is_missing, a_library_is_not_listed, it_is_too_large])
def test_the_check_finds(place, spoil):
    shutil.copytree(roots.UNPACKED, place / "top", copy_function=os.link)
    os.truncate(place.write("archive", ""), 50_000_000)
    words = spoil(place / "top")
    end = place.run("top", "archive", program=str(REPOSITORY / "deploy/archive/check.py"))
    end.exits(1 if words else 0).says(words or "^$")
