"""A position in a stream, and rows that wait for one, as a release left them."""
import events
from harness import check_equal
from jetstream import Nats
from released import LAST, Waiting, tests_of


class JetStream(Waiting):
    """Each step has a server of its own, which takes over the files of the one before."""
    name = "nats"

    def step(self, number):
        nats = Nats(self.place)
        if number == 0:
            nats.create("IN").create("OUT")
        nats.publish("in.a", [{"n": number}])
        self.options = ("--set", f"url={nats.url}")
        super().step(number)
        self.stored = sorted(int(data) for _, data in nats.messages("OUT"))
        nats.stop()

    def check(self):
        check_equal(self.rows(), [{"n": n} for n in range(LAST + 1)], "messages")
        check_equal(self.stored, sorted(events.ids()), "rows")


test_a_released_data_directory_goes_on = tests_of(JetStream, needs_server=True)
