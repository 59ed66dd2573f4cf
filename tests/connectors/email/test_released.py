"""Rows that a release has left waiting are mailed."""
import events
from harness import check_equal
from mail_server import serve
from released import Waiting, tests_of


class Email(Waiting):
    name = "email"

    def step(self, number):
        with serve() as box:
            self.options = (*Waiting.options, "--set", f"url=smtp://127.0.0.1:{box.port}")
            super().step(number)
        self.place.append("mails", "".join(mail.text for mail in box.mails))

    def check(self):
        came = set(map(int, (self.place / "mails").read_text().split()))
        check_equal(sorted(came), sorted(events.ids()), "the rows")


test_a_released_data_directory_goes_on = tests_of(Email, needs_server=True)
