"""The parts of the comparisons with other engines that need no such engine: the checks of their
rows, and what happens when one cannot be installed. `run` calls this file."""
import collections
import contextlib
import io
import json
import pathlib
import runpy
import sys
import tempfile
import unittest
from unittest import mock

BENCH = pathlib.Path(__file__).resolve().parents[2] / "bench"
sys.path.insert(0, str(BENCH))
sys.dont_write_bytecode = True

import nexmark_answers
from harness import engines, nexmark_peers, peer_rows, programs, rules_input

VIEWS = {("a", 0): 5, ("a", 10_000): 6, ("a", 70_000): 7}


class Rows(unittest.TestCase):
    def folder(self, *lines, **more):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, text in {"day/part-0": "".join(f"{line}\n" for line in lines), **more}.items():
            (folder / name).parent.mkdir(exist_ok=True)
            (folder / name).write_text(text)
        return folder

    def test_each_word_must_come_once_with_its_count(self):
        counts = {"a": 1, "b": 2}
        self.assertIsNone(peer_rows.check_words(self.folder('"b",2', "a,1"), counts))
        for lines in (["a,1"], ["a,1", "b,3"], ["a,1", "b,2", "b,2"], ["a,1", "b,2", "c,1"], []):
            self.assertIn("wanted 2", peer_rows.check_words(self.folder(*lines), counts))

    def test_unpublished_files_do_not_count(self):
        hidden = {".part-1.inprogress": "b,2\n", "_spark_metadata/0": "v1\n"}
        self.assertIsNone(peer_rows.check_words(self.folder("a,1", **hidden), {"a": 1}))

    def test_only_open_windows_may_be_missing(self):
        self.assertIsNone(peer_rows.check_views(self.folder("a,0,5"), VIEWS, False))
        self.assertIsNone(peer_rows.check_views(self.folder("a,0,5", "a,10000,6"), VIEWS, False))
        self.assertIn("missing", peer_rows.check_views(self.folder("a,0,5"), VIEWS, True))
        for lines in (["a,10000,6"], ["a,0,5", "a,10000,1"], ["a,0,5", "a,10000,6", "a,10000,6"]):
            self.assertIn("missing", peer_rows.check_views(self.folder(*lines), VIEWS, False))

    def check_query(self, query, answer, *rows):
        return peer_rows.check_nexmark(self.folder(*map(json.dumps, rows)), query, list(answer),
                                       collections.Counter([tuple(answer.values())]))

    def test_a_retracted_row_does_not_count(self):
        answer = {"key": 10, "value": 7.5}
        old, new = {"change": 1, "id": 10, "final": 3}, {"change": 1, "id": 10, "final": 7}
        self.assertIsNone(self.check_query("q4", answer, old, {**old, "change": -1}, new))
        self.assertIn("too many: [(10, 3)]", self.check_query("q4", answer, old, new))

    def test_times_are_compared_in_milliseconds(self):
        answer = {"starttime": 1_700_006_340_250}
        self.assertIsNone(self.check_query("q11", answer, {"starttime": "2023-11-14 23:59:00.25"}))
        self.assertIn("missing",
                      self.check_query("q11", answer, {"starttime": "2023-11-14 23:59:00"}))

    def test_a_missing_column_is_wrong(self):
        self.assertIn("cannot be read", self.check_query("q0", {"price": 1}, {"bidder": 1}))

    def test_equal_times_stay_in_one_file_and_in_order(self):
        rows = [{"n": n, "ts": n % 40} for n in range(200)]
        folder = self.folder(*map(json.dumps, rows))
        divided = self.folder() / "files"
        rules_input.divide(folder, divided)
        files = [list(map(json.loads, path.read_text().splitlines())) for path in divided.glob("*/*")]
        self.assertGreater(len(files), 30)
        self.assertEqual(sum(map(len, files)), len(rows))
        for file in files:
            self.assertEqual(file, [row for row in rows if row["ts"] in {own["ts"] for own in file}])

    def test_flink_has_every_query_but_q6(self):
        self.assertEqual(set(nexmark_peers.SQL), set(nexmark_answers.SQL) - {"q6"})


class Fetching(unittest.TestCase):
    def setUp(self):
        self.enterContext(mock.patch.object(engines, "_install_packages"))
        self.enterContext(contextlib.redirect_stderr(io.StringIO()))

    def test_a_named_workload_fails_without_its_programs(self):
        main = runpy.run_path(str(BENCH / "run"))["main"]
        arguments = ["bench/run", "--quick", "--program", "/bin/true", "kafka_ysb"]
        with (mock.patch("shutil.which", return_value=None), mock.patch("sys.argv", arguments),
              contextlib.redirect_stdout(io.StringIO()) as printed):
            self.assertEqual(main(), 1)
        self.assertIn("kafka_ysb: left out: not installed: kcat;", printed.getvalue())

    def test_a_failed_installation_gives_its_reason(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        failure = programs.Failure("pip failed:\nRetrying\nNo matching distribution\n")
        with (mock.patch.object(engines, "INSTALLED", folder),
              mock.patch.object(engines, "call", side_effect=failure),
              self.assertRaisesRegex(programs.Unavailable, "^cannot get duckdb: No matching")):
            engines.duckdb("ysb", folder, [])


unittest.main()
