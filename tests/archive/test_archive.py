"""The archive does everything on machines that have nothing installed. It needs root.

Each inside_*.py runs in a pytest that has its own mounts. The tests and their servers stay on this
machine, and only the program is in a root (roots.py, enter).

    TIDEMILL_TEST_ARCHIVE=FILE         take this archive; otherwise `make archive` builds it
    TIDEMILL_TEST_SLOW=yes             the golden cases and the released data directories too
"""
import os
import pathlib
import shutil
import subprocess
import tempfile

import pytest

from harness import REPOSITORY
from programs import PYTEST

HERE = pathlib.Path(__file__).resolve().parent
OF_THIS_MACHINE = ("SSL_CERT_FILE", "SSL_CERT_DIR", "TZDIR", "TERMINFO", "TERMINFO_DIRS", "LOCPATH")


def what_is_missing():
    if os.uname().machine != "x86_64":
        return "a machine with x86-64"
    if os.geteuid() != 0 or subprocess.run(["unshare", "--mount", "true"]).returncode != 0:
        return "root, and the right to make name spaces"
    return None if shutil.which("micromamba") else "micromamba (docs/internals/archive.md)"


@pytest.mark.long
@pytest.mark.xdist_group("packages")
def test_the_archive_works_in_bare_roots(run_tests):
    if missing := what_is_missing():
        pytest.skip(f"it needs {missing}")
    subprocess.run([REPOSITORY / "tools/setup", "--for-roots"], check=True)
    archive = os.environ.get("TIDEMILL_TEST_ARCHIVE") or \
        REPOSITORY / subprocess.check_output([REPOSITORY / "tools/archive"], text=True).splitlines()[-1]
    # The mounts end with the tests, before their folder is removed.
    with tempfile.TemporaryDirectory(prefix="tidemill-roots-", dir="/var/tmp") as folder:
        for name, mode in (".", 0o755), ("unpacked", 0o755), ("tmp", 0o1777):
            os.makedirs(f"{folder}/{name}", exist_ok=True)
            os.chmod(f"{folder}/{name}", mode)
        subprocess.run(["tar", "-x", "--strip-components=1", "-C", f"{folder}/unpacked", "-f", archive],
                       check=True)
        run_tests("env", *(f"--unset={name}" for name in OF_THIS_MACHINE), "unshare", "--mount",
                  *PYTEST, *sorted(HERE.glob("inside_*.py")), TIDEMILL=str(HERE / "enter"),
                  TIDEMILL_TEST_ROOTS=folder, TMPDIR=f"{folder}/tmp")
