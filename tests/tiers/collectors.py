"""A plugin that finds the tests which are not Python: golden cases, units, specs and corpora.

Each file gives one test for each way in which it runs, such as `count.case::interpreted`.
"""
import os
import re

import pytest

import programs
from choosing import marks_of
from harness import ONLY_PRESET, RELEASE, REPOSITORY
from programs import folder_of

# way: preset, options, tier, tier of DEAR_CASES
CASE_WAYS = {
    "plain": ("release", "", "quick", "gate"),
    "interpreted": ("release", "--jit off --workers 2", "gate", "full"),
    "asan": ("asan", "", "gate", "full"),
    "restarts": ("debug", "--restarts", "gate", "full"),
    "workers": ("release", "--workers 4", "full", "full"),
}
# With these, a few records take each way to the disk; tests/cases/test_rehearsals.py checks that.
TINY_THRESHOLDS = {f"TIDEMILL_TEST_{name}": str(limit) for name, limit in {
    "SLICE_RECORDS": 0, "PACKED_BYTES": 40, "CHANGES_FILE_BYTES": 80, "CHANGES_BYTES": 120,
    "BULK_BYTES": 160, "DELTA_BYTES": 300, "BUNDLE_BYTES": 200}.items()}
# These have many records, fill heaps or wait for deadlines.
DEAR_CASES = re.compile(r"(_big|/errors/deadline|/script/memory_lists|/windows/memory)\.case$")

QUICK_UNITS = re.compile("(base|flow|stage|operators)/")
# Each takes a minute under ASan.
DEAR_UNITS = ("connectors/files/source/again/file_earlier", "formats/json/json_walk")
# ASan limits the tries of these, so they run without it too.
PLAIN_UNITS = re.compile("script/")
# Of flow/ only what one worker writes and another reads; the rest of it is one thread's.
THREADED_UNITS = re.compile(
    r"(flow/(merge|rows|run_file|shuffle|top)|receive|start|past|epoch|control|run|reload|fork|inspect"
    r"|web|command|connectors/(flume|program|sockets|stdio|http/(http_stream_wait|receive_http_stream)))"
    r"(/|$)")
# tests/CMakeLists.txt leaves these out of the build with ThreadSanitizer.
KAFKA_UNITS = re.compile(r"/kafka/|/(cluster/test_|test_kafka)[a-z_]*\.c$"
                         r"|/test_(cluster_instance|shard_times)\.c$")
UNIT_ENVIRONMENT = {"CMOCKA_MESSAGE_OUTPUT": "TAP", "UBSAN_OPTIONS": "print_stacktrace=1",
                    "TSAN_OPTIONS": "suppressions=tests/units/tsan.supp"}


class Program(pytest.Item):
    def __init__(self, *, command, env, **more):
        super().__init__(**more)
        self.command, self.env = command, env

    def runtest(self):
        programs.run(self, *self.command, **self.env)

    def reportinfo(self):
        return self.path, 0, self.nodeid


class ProgramFile(pytest.File):
    part, env = "", {}

    def ways(self):
        """Yields name, tier, preset, target, command."""
        raise NotImplementedError

    def collect(self):
        ways, commands = list(self.ways()), []
        for name, tier, preset, target, command in ways:
            if ONLY_PRESET and command in commands:
                continue
            commands.append(command)
            item = Program.from_parent(self, name=name, command=command, env=self.env)
            part = f"{self.part}, {name}" if len(ways) > 1 else self.part
            for mark in *marks_of(tier), pytest.mark.needs(preset, target), pytest.mark.part(part):
                item.add_marker(mark)
            yield item


class Cases(ProgramFile):
    part = "cases"
    env = {"TMPDIR": "/dev/shm"} if os.access("/dev/shm", os.W_OK) else {}  # no waits for syncs

    def ways(self):
        for name, (preset, options, *tiers) in CASE_WAYS.items():
            program = RELEASE if preset == "release" else str(REPOSITORY / folder_of(preset) / "tidemill")
            if name != "interpreted" or not self.path.stem.endswith("_big"):
                tiny = ["env", *map("=".join, TINY_THRESHOLDS.items())] if name == "restarts" else []
                tier = tiers[bool(DEAR_CASES.search(self.nodeid))]
                yield name, tier, preset, "tidemill", [*tiny, program, "test", *options.split(), self.nodeid]


class Units(ProgramFile):
    part, env = "units", UNIT_ENVIRONMENT

    def ways(self):
        """tests/engine/pipeline/flow/test_top.c is the suite flow/top of the program units_flow."""
        suite = re.sub(r"^tests/(engine/((pipeline|job|runtime|change|observe)/)?)?|(?<=/)test_|\.c$",
                       "", self.nodeid)
        target = "units_" + suite.partition("/")[0]
        tiers = {"debug": "quick"} if QUICK_UNITS.match(suite) else {}
        tiers["asan"] = "full" if suite in DEAR_UNITS else "gate"
        tiers.setdefault("debug", "full" if PLAIN_UNITS.match(suite) else "slow")
        if not KAFKA_UNITS.search(self.nodeid):
            tiers["tsan"] = "full" if THREADED_UNITS.match(suite) else "slow"
        for preset, tier in tiers.items():
            # More rounds of chance find no more races.
            brief = ["env", "TIDEMILL_TEST_SLOW="] if preset == "tsan" and not ONLY_PRESET else []
            yield preset, tier, preset, target, [*brief, folder_of(preset) / "tests" / target, suite]


class Specs(ProgramFile):
    part = "specs"

    def ways(self):
        yield "busted", "quick", "debug", "tidemill_abi", ["tests/lua/run", folder_of("debug"), self.nodeid]


class Corpus(ProgramFile):
    part = "fuzz corpus"

    def ways(self):
        target = self.path.stem
        corpus = self.path.parent.relative_to(REPOSITORY) / "corpus" / target.removeprefix("fuzz_")
        yield "corpus", "gate", "asan", target, [folder_of("asan") / "tests" / target, corpus]


def pytest_collect_file(file_path, parent):
    kinds = {"*.case": Cases, "test_*.c": Units, "*_spec.lua": Specs, "fuzz_*.c": Corpus}
    kind = next((kind for pattern, kind in kinds.items() if file_path.match(pattern)), None)
    return kind and kind.from_parent(parent, path=file_path)
