"""What a repair leaves."""
import signal

from released import Job, add_tests


class Repaired(Job):
    name = "repaired"

    def step(self, number):
        if number > 0:
            return super().step(number)
        self.feed(number)
        self.once("--set", "wrong=yes", "--option", "max_error_ratio=1")
        return self.place.run(
            "reload", "job", "--set", "wrong=no", "--since", "all", "--yes", program=self.program,
            env={"TIDEMILL_FAILPOINT": "swap_after_decision:kill@1"},
            may_die=True).exits(-signal.SIGKILL)


add_tests(Repaired)
