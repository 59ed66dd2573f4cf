"""What a job keeps of the machine's clock."""
import itertools

from released import Job, tests_of
from wrong_clock import Clock


class WrongClock(Job):
    name, options = "clock", ()

    def step(self, number):
        self.feed(number)
        self.once(env=Clock(self.place, "+1d").env if number == 0 else {})

    def wanted(self):
        return [["count", "all", n] for n in itertools.accumulate(map(len, self.portions()))]


test_a_released_data_directory_goes_on = tests_of(WrongClock)
