"""`tidemill check` and `restore` read what releases wrote, and leave it as it is."""
import json

import pytest

import archives
from harness import check, check_equal
from released import ARCHIVES


def files_of(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


@pytest.mark.gate("0.1.0+0.2.0_forms", "0.1.0+0.2.0_lists")
@pytest.mark.parametrize("archive", sorted(f"{path.parent.name}/{path.name.removesuffix('.tar.gz')}"
                                           for path in ARCHIVES.glob("*/*.tar.gz")))
def test_a_released_data_directory_is_sound(place, archive):
    archives.unpack(ARCHIVES / f"{archive}.tar.gz", place / "folder")
    before = files_of(place / "folder")
    found = list((place / "folder").glob("*/[ab]" if "cluster" in archive else ".tidemill/job"))
    check(found, "the archive has no data directory")
    for data in found:
        end = place.run("check", "--json", "--data", data, cwd=place / "folder")
        report = json.loads(end.exits(0, 3).out)
        check_equal((report["damage"], report["notes"]), ([], []), data.name)
        check(report["batch"] > 0, "{}", report)
    check(files_of(place / "folder") == before, "it changed something")


@pytest.mark.gate("0.1.0+0.2.0", "0.2.0")
@pytest.mark.parametrize("origin", sorted(path.parent.name for path in ARCHIVES.glob("*/windows.tar.gz")))
def test_a_released_data_directory_is_restored(place, origin):
    archives.unpack(ARCHIVES / origin / "windows.tar.gz", place / "folder")
    place.run("restore", place / "folder/.tidemill/job", "job").exits(0).says(
        "no such list of files")


@pytest.mark.gate
def test_a_cut_in_an_older_log_of_a_release_is_found(place):
    """Its writes have no numbers, so only the records of batches tell."""
    archives.unpack(ARCHIVES / "0.2.0/outputs.tar.gz", place.folder)
    oldest = min(place.folder.glob(".tidemill/job/store/*.log"))
    oldest.write_bytes(oldest.read_bytes()[:oldest.stat().st_size // 2])
    check(b"lacks batch" in place.run("check", "job").exits(3).out, "it is not found")
