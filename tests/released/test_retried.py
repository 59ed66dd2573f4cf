"""What a retry leaves."""
from released import Job, tests_of


class Retried(Job):
    name = "retried"

    def step(self, number):
        if number > 0:
            self.place.run("retry", "job", program=self.program).exits(0)
            return super().step(number)
        self.place.write("ids.csv", "id\nnone\n")
        super().step(number)
        self.place.write("ids.csv", "id\nall\n")
        return self.kill_command_at("retry_before_removal:kill@1", "retry", "job")


test_a_released_data_directory_goes_on = tests_of(Retried)
