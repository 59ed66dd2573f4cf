"""For tests/outages: a folder that is away for a while, as one on another machine may be."""
import contextlib
import itertools
import types


def folder_line(place, source):
    (place / "share").mkdir()
    link, numbers = place / "far", itertools.count()
    link.symlink_to("share")

    def send(text):
        place.write(".far", text + "\n").rename(place / f"share/{next(numbers):03}.json")

    return contextlib.nullcontext(types.SimpleNamespace(
        source=source, env={}, send=send, cut=link.unlink, mend=lambda: link.symlink_to("share")))


def a_folder(place):
    return folder_line(place, 'job:file_stream("far", {format = "json"})')


def a_folder_of_texts(place):
    return folder_line(place, 'job:text_file_stream("far"):map(mill.json.decode)')


LINES = [("file_stream", a_folder), ("text_file_stream", a_folder_of_texts)]
