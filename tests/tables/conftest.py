"""DuckDB and pyarrow read the files of these tests. tools/readers installs them."""
import site
import subprocess

from harness import REPOSITORY


def pytest_pycollect_makemodule():
    subprocess.run([REPOSITORY / "tools/readers"], stdout=subprocess.DEVNULL)
    for folder in REPOSITORY.glob("build/readers/lib/*/site-packages"):
        site.addsitedir(str(folder))
