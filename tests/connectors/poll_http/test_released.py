"""A position in the middle of the last page, as a release left it."""
from harness import check_equal
from paged_api import paged_api
from released import LAST, Job, tests_of


class PollHttp(Job):
    name = "poll_http"
    options = ()

    def step(self, number):
        with paged_api("link", 5 * (number + 1)) as api:
            self.once(env={"API": api.url})

    def check(self):
        check_equal([row["id"] - 2**63 for row in self.rows()], list(range(5 * (LAST + 1))), "ids")


test_a_released_data_directory_goes_on = tests_of(PollHttp, needs_server=True)
