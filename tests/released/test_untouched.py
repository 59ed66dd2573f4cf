"""Numbers with their texts, and nulls that scripts do not see, in what is stored."""
import json

import events
import untouched
from oracle import part_bytes
from released import Job, tests_of


def line_of(e):
    return json.dumps(e)[:-1] + f', "p": {e["id"]}.50, "l": [1e3, {{"z": null}}], "z": null}}\n'


class Untouched(Job):
    name = "untouched"

    def feed(self, number):
        self.place.write(f"in/{number}.json", "".join(map(line_of, events.portion(number))))

    def check(self):
        given = [e for number in range(events.PORTIONS) for e in events.portion(number)]
        last = {e["k"]: e for e in given}
        for name, wanted in ("list", given), ("state", [e for e in given if e != last[e["k"]]]):
            rows = part_bytes(self.place / "out" / name).splitlines()
            untouched.check_rows(rows, [untouched.read(line_of(e))
                                        for e in sorted(wanted, key=lambda e: e["id"])], name)


test_a_released_data_directory_goes_on = tests_of(Untouched)
