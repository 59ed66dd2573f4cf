"""Rows that wait for outputs that need no server of another program."""
import contextlib
import http.client
import json
import re
import signal
import sqlite3

import events
import web_server
from harness import check_equal
from released import LAST, Job, Waiting, check_same_rows, tests_of


class Outputs(Waiting):
    name = "outputs"

    def check(self):
        super().check()
        check_equal(self.rows("rolled"), events.ids(), "the file that rolls")
        saved = sorted(self.place.folder.glob("saved/ids-*.txt/part-*"))
        check_same_rows([int(n) for part in saved for n in part.read_text().split()], events.ids(),
                        "folders")
        printed = (self.place / "stdout").read_text()
        at_least_once = {name: re.findall(name + r" (\d+)", printed)
                         for name in ("print", "small", "large")}
        at_least_once["called"] = (self.place / "called").read_text().split()
        for name, found in at_least_once.items():
            check_equal(list(dict.fromkeys(map(int, found))), events.ids(), name)


class Rolling(Job):
    """A hidden file has the rows of earlier batches."""
    name = "rolling"

    def step(self, number):
        self.feed(number)
        if number == LAST:
            self.once()
        else:
            self.kill_at("commit_after_write:kill@2")


class RemoteFolder(Waiting):
    name = "remote_folder"


class Sqlite(Waiting):
    name = "sqlite"

    def rows(self, _=None):
        with contextlib.closing(sqlite3.connect(self.place / "out.db")) as database:
            return [n for n, in database.execute("SELECT id FROM log")]


class Http(Waiting):
    name = "http"

    def step(self, number):
        def answer(request):
            self.place.append("posted", request.body + b"\n")
            request.answer(204)
        with web_server.serve(answer) as server:
            self.options = (*Job.options, "--set", f"url={server.url}")
            super().step(number)

    def rows(self, _=None):
        bodies = dict.fromkeys((self.place / "posted").read_text().splitlines())  # at least once
        return [row["id"] for body in bodies for row in json.loads(body)]


class Dashboard(Job):
    """Charts outlive a stop, but not a crash."""
    name, options = "dashboard", (*Job.options, "--http", "127.0.0.1:0")

    def rows(self, _=None):
        self.options = ("--http", "127.0.0.1:0")
        running = self.start()
        running.wait_for_text(r"http://127.0.0.1:\d+\D")
        port = int(re.search(r"http://127.0.0.1:(\d+)", running.err())[1])
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port)) as client:
            client.request("GET", "/events")
            stream = client.getresponse()
            next(line for line in stream if line == b"event: charts\n")
            chart, = json.loads(stream.readline().removeprefix(b"data: "))
        running.signal(signal.SIGTERM).wait().exits(0)
        return [row[-1]["id"] for row in chart["rows"]]


class Metrics(Job):
    """Likewise the series of to_metrics."""
    name, options = "metrics", Dashboard.options

    def rows(self, _=None):
        self.options = ("--http", "127.0.0.1:0")
        running = self.start()
        running.wait_for_text(r"http://127.0.0.1:\d+\D")
        port = int(re.search(r"http://127.0.0.1:(\d+)", running.err())[1])
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port)) as client:
            client.request("GET", "/metrics")
            text = client.getresponse().read().decode()
        running.signal(signal.SIGTERM).wait().exits(0)
        return [int(key) for key in re.findall(r'^ids\{key="(\d+)"\} 1$', text, re.M)]


test_a_released_data_directory_goes_on = tests_of(
    Outputs, Rolling, RemoteFolder, Sqlite, Http, Dashboard, Metrics)
