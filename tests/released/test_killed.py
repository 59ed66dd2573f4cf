"""Other jobs of this folder, as a busy job leaves them at a kill: with slices of expiring entries,
and with recent changes that are only in a packed log."""
import pytest

import archives
from released import ARCHIVES, LAST, tests_of
from store_keys import IS_PACKED, LOG_PREFIX, entries, of_state
from test_current_rows import CurrentRows
from test_kept_state import Joins, Ordered, Timers, Windows
from test_kept_trailing import Trailing
from test_meters import Meters
from test_patterns import Patterns

AS_IF_BUSY = {"TIDEMILL_TEST_SLICE_RECORDS": "0", "TIDEMILL_TEST_PACKED_BYTES": "0"}
# The first byte of a key's group: engine/pipeline/state/keys.h
GROUPS = {"held records": 0x60, "ledgers": 0x7a, "slices": 0x7d}


def killed(job):
    class Killed(job):
        name, script = f"{job.name}_killed", job.name

        @classmethod
        def since(cls):
            return "0.4.0"

        def step(self, number):
            if number == LAST:
                return super().step(number)
            self.feed(number)
            return self.kill_at("commit_after_write:kill@1", "--keep-open", **AS_IF_BUSY)
    return Killed


test_a_released_data_directory_goes_on = tests_of(*map(killed, (
    CurrentRows, Joins, Meters, Ordered, Patterns, Timers, Trailing, Windows)))


@pytest.mark.gate
@pytest.mark.parametrize("name, kind", [
    ("current_rows", "ledgers"), *((name, "held records") for name in ("ordered", "patterns", "trailing")),
    *((name, "slices") for name in ("joins", "ordered", "patterns", "timers", "trailing", "windows"))])
def test_an_archive_has_what_it_is_for(place, name, kind):
    archives.unpack(ARCHIVES / f"0.4.0/{name}_killed.tar.gz", place.folder)
    store = place / ".tidemill/job/store"
    assert GROUPS[kind] in {key[2] for key in of_state(store) if len(key) > 5}  # shorter: a note
    assert IS_PACKED in {record[0] for key, record in entries(store, b"redo").items()
                         if key.startswith(LOG_PREFIX)}
