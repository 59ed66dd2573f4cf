"""What a repair leaves."""
from released import Job, tests_of


class Repaired(Job):
    name = "repaired"

    def step(self, number):
        if number > 0:
            return super().step(number)
        self.feed(number)
        self.once("--set", "wrong=yes", "--option", "max_error_ratio=1")
        return self.kill_command_at("swap_after_decision:kill@1",
                                    "reload", "job", "--set", "wrong=no", "--since", "all", "--yes")


test_a_released_data_directory_goes_on = tests_of(Repaired)
