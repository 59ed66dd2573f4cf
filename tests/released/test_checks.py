"""`tidemill check` and `restore` read what releases wrote, and leave it as it is."""
import json

import archives
from harness import check, check_equal, test
from released import ARCHIVES


def files_of(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


@test(each=sorted(path.parent.name for path in ARCHIVES.glob("*/files.tar.gz")), sample=0)
def released_data_directories_are_sound(place, origin):
    for archive in sorted((ARCHIVES / origin).glob("*.tar.gz")):
        folder = place / archive.name
        folder.mkdir()
        archives.unpack(archive, folder)
        before = files_of(folder)
        end = place.run("check", "--json", "job", cwd=folder)
        report = json.loads(end.exits(0, 3).out)
        check_equal((report["damage"], report["notes"]), ([], []), archive.name)
        check(report["batch"] > 0 and files_of(folder) == before, "{}: {}", archive.name, report)
    place.run("restore", folder / ".tidemill/job", "job").exits(0).says("no such list of files")


@test(sample=0)
def a_cut_in_an_older_log_of_a_release_is_found(place):
    """Its writes have no numbers, so only the records of batches tell."""
    archives.unpack(ARCHIVES / "0.2.0/outputs.tar.gz", place.folder)
    oldest = min(place.folder.glob(".tidemill/job/store/*.log"))
    oldest.write_bytes(oldest.read_bytes()[:oldest.stat().st_size // 2])
    check(b"lacks batch" in place.run("check", "job").exits(3).out, "it is not found")
