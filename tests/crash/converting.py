"""Scenarios whose rows are converted when they are published."""
import file_rows
from harness import check_equal
from scenarios import JOBS, Scenario


class Converted(Scenario):
    script, name = JOBS / "converted.lua", "converted"
    outputs = ("out/rolled", "out/each")

    def check_output(self):
        lines = [line.split() for path in sorted((self.place / "in").glob("*.txt"))
                 for line in path.read_text().splitlines()]
        wanted = sorted(((int(n) % 3, key, int(n)) for key, n in lines), key=lambda row: row[0])
        for folder in Converted.outputs:
            came = [(int(partition["rest"]), row["key"], int(row["n"]))
                    for partition, row in file_rows.read(self.place / folder)]
            check_equal(sorted(came, key=lambda row: row[0]), wanted, folder)


class RemotelyConverted(Converted):
    arguments = (*Scenario.arguments, "remote=true")
    outputs = ()

    def check_output(self):
        super().check_output()
        check_equal([p.name for p in self.out.glob("*/.tidemill-mark/*")], ["MARK"] * 2, "hidden")
