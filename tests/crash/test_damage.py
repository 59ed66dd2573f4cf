"""Damaged files: one bit of a file is wrong, or its end is missing. A start refuses the data
directory with a message that names it, or the damage does no harm. It is never a wrong answer."""
import random
import re
import shutil
import struct

import pytest

import oracle
from harness import REPOSITORY, SLOW, Wrong, check
from scenarios import Fresh, SpillingTotals, Stdout, Totals, WordCount

TRIES = 150 if SLOW else 6  # for each kind of file


class AtRest(Totals):
    """Ended well, twice, and there is new input."""

    def prepare(self):
        super().prepare()
        self.run_once().exits(0)
        self.add_file()
        self.run_once().exits(0)
        self.add_file()


class WithTables(SpillingTotals):
    """The same with more state than memory holds: some of it is in tables, not only in the log."""
    environment = {"TIDEMILL_TEST_CHANGES_BYTES": "8000000"}

    def line(self):
        return b"k%0400d %d" % (self.random.randrange(10**6), self.random.randint(0, 999))

    def prepare(self):
        for _ in range(2):
            self.add_file(lines=25000)
            self.run_once().exits(0)
        self.add_file(lines=10)


class WithChanges(AtRest):
    """The same with recent changes of the state in files of their own."""
    environment = {"TIDEMILL_TEST_CHANGES_FILE_BYTES": "1024"}


class Unpublished(Totals):
    """Killed when some epochs were committed, and the rows of the last one not published."""

    def prepare(self):
        super().prepare()
        self.run_and_kill("commit_after_write:kill@4")


class UnpublishedParts(WordCount):
    """The same with parts that only lack their names."""

    def prepare(self):
        super().prepare()
        self.run_and_kill("publish_before:kill@2")


class UnpublishedRows(Stdout):
    """The same with rows in outbox/."""

    def prepare(self):
        super().prepare()
        self.run_and_kill("publish_before:kill@2")


class HalfFresh(Fresh):
    """--fresh was killed in its middle."""

    def prepare(self):
        super().prepare()
        self.run_and_kill("fresh_after_marker:kill@1")

    def finish(self):
        self.run("--once").exits(0)


KINDS = {
    "tables": (WithTables, "store/*.sst"),
    "recent changes": (WithChanges, "store/changes-*"),
    "the manifest": (AtRest, "store/MANIFEST-*"),
    "CURRENT": (AtRest, "store/CURRENT"),
    "IDENTITY": (AtRest, "store/IDENTITY"),
    "the options": (AtRest, "store/OPTIONS-*"),
    "EPOCHS": (AtRest, "EPOCHS"),
    "LOCK": (AtRest, "LOCK"),
    "STORE of an output": (AtRest, "../../out/by_size/.tidemill-*/STORE"),
    "STORE of the dead letters": (AtRest, "dead_letters/.tidemill-*/STORE"),
    "the log after a kill": (Unpublished, "store/*.log"),
    "an open file of rows": (Unpublished, "../../out/by_*/.tidemill-*/open-*"),
    "a hidden part": (UnpublishedParts, "../../out/.tidemill-*/epoch-*"),
    "rows that wait in outbox": (UnpublishedRows, "outbox/*"),
    "FRESH": (HalfFresh, "FRESH"),
}

# A hidden file that is missing beside a good STORE means published; the others need not be there.
GONE_IS_KNOWN = ("LOCK", "FRESH", "an open file of rows", "a hidden part")


def flip(path, chance):
    data = bytearray(path.read_bytes())
    at = chance.randrange(len(data))
    data[at] ^= 1 << chance.randrange(8)
    path.write_bytes(data)
    return f"bit flipped in byte {at} of {path.name}"


def cut(path, chance):
    size = chance.randrange(path.stat().st_size)
    with open(path, "r+b") as file:
        file.truncate(size)
    return f"{path.name} cut to {size} bytes"


def remove(path, _):
    path.unlink()
    return f"{path.name} removed"


def copy(source, target):
    target.parent.mkdir(exist_ok=True)
    if source.is_dir():
        # A killed job leaves its control socket, which is no file to copy.
        shutil.copytree(source, target, ignore=shutil.ignore_patterns("control.sock"))
    else:
        shutil.copy(source, target)


def remove_any(path):
    if path.is_dir():
        shutil.rmtree(path)
    else:
        path.unlink(missing_ok=True)


class Backup:
    """What a run may change, so that it can be tried again. Input keeps its inodes."""

    def __init__(self, place):
        self.place, self.names = place, [n for n in (".tidemill", "out") if (place / n).exists()]
        for name in self.names:
            copy(place / name, place / "backup" / name)

    def restore(self):
        for name in (".tidemill", "out"):
            remove_any(self.place / name)
        for name in self.names:
            copy(self.place / "backup" / name, self.place / name)


def start_damaged(scenario, what):
    ends = len(scenario.ends)
    end = scenario.run("--once", may_die=True)
    if end.code < 0:
        raise Wrong(f"{what}: ended by signal {-end.code}\n{end.describe()}")
    if end.code != 0:
        end.exits(3, 1)
        check(end.err.startswith("tidemill: ") and ("tidemill/" in end.err or "out" in end.err),
              "{}: the message names no file:\n{}", what, end.describe())
    else:
        try:
            scenario.check_output()
        except Exception as why:  # rows may have any shape
            raise Wrong(f"{what}: exit code 0, and: {why!r}\n{end.describe()}") from None
    del scenario.ends[ends:]


def damage(place, kind, how, tries):
    make, pattern = KINDS[kind]
    scenario = make(place)
    scenario.prepare()
    backup = Backup(place)
    chance = random.Random(f"{kind}{how.__name__}")
    for _ in range(tries):
        backup.restore()
        files = sorted(p for p in scenario.data.glob(pattern) if p.stat().st_size > 0)
        check(files, "there is no file {} in {}", pattern, scenario.data)
        start_damaged(scenario, how(chance.choice(files), chance))


@pytest.mark.parametrize("kind", KINDS)
def test_a_flipped_bit_is_refused_or_harmless(place, kind):
    damage(place, kind, flip, TRIES)


@pytest.mark.parametrize("kind", [k for k in KINDS if k != "LOCK"])
def test_a_file_that_lost_its_end_is_refused_or_harmless(place, kind):
    """The manifest more often: between its records it ends well."""
    damage(place, kind, cut, 5 * TRIES if kind == "the manifest" else TRIES)


@pytest.mark.parametrize("kind", [k for k in KINDS if k not in GONE_IS_KNOWN])
def test_a_file_that_is_gone_is_refused_or_harmless(place, kind):
    damage(place, kind, remove, 2)


EPOCHS = {
    "emptied": lambda path: path.write_bytes(b""),
    "cut": lambda path: path.write_bytes(path.read_bytes()[:40]),
    "removed": lambda path: path.unlink(),
    "zeroed": lambda path: path.write_bytes(bytes(64)),
}


@pytest.mark.parametrize("how", EPOCHS)
def test_a_rewound_store_is_refused_although_epochs_is_damaged(place, how):
    """The parts that would tell were taken away."""
    scenario = WordCount(place)
    scenario.prepare()
    scenario.run_once().exits(0)
    shutil.copytree(scenario.data / "store", place / "copy")
    scenario.add_file()
    scenario.run_once().exits(0)
    shutil.rmtree(scenario.data / "store")
    (place / "copy").rename(scenario.data / "store")
    for _, path in oracle.parts_of(scenario.out):
        path.unlink()
    EPOCHS[how](scenario.data / "EPOCHS")
    before = oracle.snapshot(scenario.out, scenario.data)
    scenario.run_once().exits(3).says("EPOCHS is (missing|damaged)", "--fresh")
    check(oracle.snapshot(scenario.out, scenario.data) == before, "it changed something")
    scenario.run("--once", "--fresh").exits(0)


# --- a newer format -------------------------------------------------------------------------------

def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = (crc >> 1) ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def set_format_version(log, version):
    """Rewrite the first record of a RocksDB log: checksum, length, type, then a batch with the key
    `version` and its value, whose first four bytes are the format."""
    data = bytearray(log.read_bytes())
    length, = struct.unpack_from("<H", data, 4)
    end = 7 + length
    at = data.find(b"version", 7, end)
    check(at > 0, "the first record of {} does not hold the version", log)
    struct.pack_into(">I", data, at + len("version") + 1, version)
    crc = crc32c(data[6:end])
    masked = (((crc >> 15) | (crc << 17)) + 0xA282EAD8) & 0xFFFFFFFF
    struct.pack_into("<I", data, 0, masked)
    log.write_bytes(data)


def test_a_data_directory_of_a_newer_format_is_refused(place):
    scenario = Totals(place)
    scenario.prepare()
    scenario.run_once().exits(0)
    log = min(scenario.data.glob("store/*.log"))
    original = log.read_bytes()
    version = re.search(r"STORE_FORMAT_VERSION (\d+)",
                        (REPOSITORY / "engine/pipeline/state/keys.h").read_text())
    set_format_version(log, int(version.group(1)))
    check(log.read_bytes() == original, "the record is not understood: it would be damaged")
    set_format_version(log, 999)
    before = oracle.snapshot(scenario.out, scenario.data)
    scenario.run_once().exits(3).says("newer", "999", "--fresh")
    check(oracle.snapshot(scenario.out, scenario.data) == before, "it changed something")
