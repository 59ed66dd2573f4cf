"""Runs inside_image.py in a network of its own, which has only loopback. It needs root.

    TIDEMILL_TEST_IMAGE=ARCHIVE        take this image; otherwise `make image` builds it
"""
import os
import subprocess

import pytest

import broker
from harness import REPOSITORY
from programs import PYTEST

PRIVATE = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]


@pytest.mark.long
@pytest.mark.xdist_group("packages")
def test_the_image_works(place, run_tests):
    if os.geteuid() != 0 or subprocess.run(["unshare", "-nmpf", "true"]).returncode != 0:
        pytest.skip("it needs root, and the right to make name spaces")
    subprocess.run([REPOSITORY / "tools/setup", "--for-image-tests"], check=True)
    broker.java()  # it fetches the jars
    archive = os.environ.get("TIDEMILL_TEST_IMAGE")
    if not archive:
        subprocess.run(["make", "-C", REPOSITORY, "image"], check=True)
        arch = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
        archive = REPOSITORY / f"build/tidemill-{arch}.tar"
    run_tests(*PRIVATE, *PYTEST, "-s", "tests/image/inside_image.py",
              TIDEMILL_TEST_IMAGE=os.path.abspath(archive), TIDEMILL_TEST_UNPACKED=str(place.folder))
