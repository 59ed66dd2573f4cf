"""The tests pass in a tree from which a room was deleted: what needs the room is skipped.

tests/rooms/deletable has the rooms for which that holds, each with a word of the pages about it,
and a regular expression for scripts that use it.
"""
import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[2]
ROOMS = {room: pattern for room, _, pattern in (
    line.split(None, 2) for line in (ROOT / "tests/rooms/deletable").read_text().splitlines())
    if (ROOT / "lua").exists() and not (ROOT / "lua/tidemill" / room).exists()}


def reason(text):
    """@return why a script cannot run in this tree, or None"""
    for room, pattern in ROOMS.items():
        if re.search(pattern, text):
            return f"it needs the room {room}"
    return None


def reason_in(folder):
    """The same for all scripts below a folder."""
    paths = folder.rglob("*.lua") if ROOMS else ()
    return reason("".join(path.read_text(errors="replace") for path in paths if path.is_file()))
