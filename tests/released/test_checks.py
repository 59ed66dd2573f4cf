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
