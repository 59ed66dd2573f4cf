"""Open matches."""
import funnel_oracle
from events import KEYS, keys_of, of_key
from released import Job, tests_of


class Patterns(Job):
    name = "patterns"

    def wanted(self):
        seen = sum(self.portions(), [])
        return [[choice, KEYS[k], row] for choice in funnel_oracle.CHOICES for k in keys_of(seen)
                for row in funnel_oracle.rows(of_key(seen, k), 400, choice)]


test_a_released_data_directory_goes_on = tests_of(Patterns)
