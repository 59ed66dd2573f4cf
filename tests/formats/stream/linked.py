"""A chain as one job, and as two jobs with a stream between them."""
import json
import re

import oracle

T0 = 1714557600000  # a full hour
TIMED = 'events:event_time("t", { max_delay = "5s" })'
FOLDER = ('to_files("mid", { format = "stream" })', 'file_stream("mid", { format = "stream", %s })')


def script(place, name, body, options="", edition="tidemill.v2"):
    place.write(f"{name}.lua", f'local mill = require "{edition}"\n'
                               f'local job = mill.job("{name}", {{ {options} }})\n{body}\nreturn job\n')


def last_rows(rows):
    """-> the table that appended changing pairs end as"""
    table = {json.dumps([row[0], *row[2:]]): row[1] for row in rows}
    return {key: value for key, value in table.items() if value is not None}


class Linked:
    """`head` is a chain that begins with `events`, and `tail` one that goes on from `s`."""

    def __init__(self, place, head, tail, holds, source="", link=FOLDER, reading="", options=""):
        self.place, self.files = place, 0
        (place / "in").mkdir(exist_ok=True)
        (place / "mid").mkdir(exist_ok=True)
        self.events = f'local events = job:file_stream("in", {{ format = "json", {source} }})\n'
        self.link = link
        script(place, "whole", f'{self.events}local s = {head}\n{tail}:to_files("whole")')
        self.save_writer(head)
        source = link[1] % f'holds = "{holds}", {reading}'
        script(place, "reader", f'local s = job:{source}\n{tail}:to_files("reader")', options)

    def save_writer(self, head):
        script(self.place, "writer", f"{self.events}{head}:{self.link[0]}")

    def add(self, *records):
        self.files += 1
        lines = (r if isinstance(r, str) else json.dumps(r) for r in records)
        self.place.write("next", "".join(line + "\n" for line in lines))
        (self.place / "next").rename(self.place / f"in/{self.files:05}.json")

    def once(self, name, *words):
        return self.place.run("run", "--once", *words, f"{name}.lua")

    def run_all(self, *words):
        for name in "whole", "writer", "reader":
            self.once(name, *words).exits(0)

    def texts(self, folder):
        return oracle.part_bytes(self.place / folder).decode().splitlines()

    def rows(self, folder="reader"):
        return [json.loads(line) for line in self.texts(folder)]


def advised_holds(end):
    return re.search(r'Write holds = "([^"]*)"', end.err)[1]
