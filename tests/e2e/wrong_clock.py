"""A machine's clock that a test sets, for the programs that it starts. The time since the boot
stays true, as it does when somebody sets a real clock."""
import glob
import os

from harness import check


class Clock:
    def __init__(self, place, offset="+0", name="clock"):
        self.file = place / name
        self.set(offset)
        found = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
        check(found, "the package libfaketime is missing")
        self.env = {"LD_PRELOAD": found[0], "FAKETIME_TIMESTAMP_FILE": str(self.file),
                    "FAKETIME_NO_CACHE": "1", "FAKETIME_DONT_FAKE_MONOTONIC": "1",
                    "FAKETIME_FORCE_MONOTONIC_FIX": "0", "NO_FAKE_STAT": "1",
                    "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "")
                    + ":verify_asan_link_order=0"}

    def set(self, offset):
        """@param offset: from the true time, such as "+1h" or "-90" (seconds)"""
        new = self.file.with_suffix(".new")
        new.write_text(offset + "\n")
        new.replace(self.file)
