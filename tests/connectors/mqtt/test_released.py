"""Messages that wait in the log, and rows that wait for a broker, as a release left them."""
import events
from harness import check_equal
from mosquitto import Broker, Subscriber
from released import LAST, Waiting, tests_of


class Mqtt(Waiting):
    """Each step has a broker of its own, which takes over the file of the one before."""
    name = "mqtt"

    def step(self, number):
        broker = Broker(self.place, "log_type all")
        heard = Subscriber(broker, ("ids", "end"))
        self.options = ("--set", f"url={broker.url}")
        super().step(number)
        if number < LAST:
            self.leave_message(broker, number)
        self.place.append("heard", b"".join(n + b"\n" for _, n in heard.so_far()))
        broker.stop()

    def leave_message(self, broker, number):
        running = self.start("--option", "batch=1d",
                             env={"TIDEMILL_FAILPOINT": "publish_before:hang@1+"})
        running.wait_for_text("subscribed at")
        broker.publish(f"in/{number}", "text")
        broker.running.wait_for_text("Received PUBREC from tidemill")
        running.kill()

    def check(self):
        check_equal(self.rows(), [f"in/{n} text" for n in range(LAST)], "messages")
        check_equal(set(map(int, (self.place / "heard").read_text().split())), set(events.ids()),
                    "rows")


test_a_released_data_directory_goes_on = tests_of(Mqtt, needs_server=True)
