"""What a retry leaves."""
import signal

from released import Job, add_tests


class Retried(Job):
    name = "retried"

    def step(self, number):
        if number > 0:
            self.place.run("retry", "job", program=self.program).exits(0)
            return super().step(number)
        self.place.write("ids.csv", "id\nnone\n")
        super().step(number)
        self.place.write("ids.csv", "id\nall\n")
        return self.place.run(
            "retry", "job", program=self.program, may_die=True,
            env={"TIDEMILL_FAILPOINT": "retry_before_removal:kill@1"}).exits(-signal.SIGKILL)


add_tests(Retried)
