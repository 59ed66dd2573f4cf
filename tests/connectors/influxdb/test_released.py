"""Points that wait for their servers, as a release left them."""
import events
from harness import check_equal
from released import Waiting, tests_of
from web_server import serve


class Points(Waiting):
    name = "influxdb"

    def step(self, number):
        with serve() as server:
            self.options = ("--set", f"url={server.url}")
            super().step(number)
        self.place.append("heard", b"".join(r.body + b"\n" for r in server.requests if r.body))

    def check(self):
        check_equal(set((self.place / "heard").read_text().splitlines()),
                    {f"{name},key={n} v=1 1700000000000000000" for name in "ab" for n in events.ids()},
                    "lines")


test_a_released_data_directory_goes_on = tests_of(Points, needs_server=True)
