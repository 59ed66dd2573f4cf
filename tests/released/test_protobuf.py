"""Binary rows that wait, and a descriptor set that only the data directory has."""
import struct

from released import LAST, check_same_rows, tests_of
from test_spools import Spools

# message Row { required fixed32 id = 1; required fixed32 k = 2; }
DESCRIPTOR_SET = bytes.fromhex("0a300a09726f772e70726f746f22230a03526f77120e0a0269"
                               "6418012002280752026964120c0a016b18022002280752016b")


class Protobuf(Spools):
    name = "protobuf"

    def install(self):
        super().install()
        self.place.write("row.desc", DESCRIPTOR_SET)

    def step(self, number):
        if number < LAST:
            return super().step(number)
        (self.place / "row.desc").unlink()
        self.feed(number)
        return self.once("--stored=1", "--data", ".tidemill/job")

    def check(self):
        for folder in ("out", "rolled", "remote"):
            data = b"".join(path.read_bytes() for path in (self.place / folder).rglob("part-*.pb"))
            check_same_rows([n for n, in struct.iter_unpack("<2xI5x", data)], self.wanted(), folder)


test_a_released_data_directory_goes_on = tests_of(Protobuf)
