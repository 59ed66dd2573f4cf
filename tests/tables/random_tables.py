"""Random columns and rows. Each value is known as JSON, as Parquet has it, and as CSV has it."""
import collections
import datetime
import json
import math
import struct

Value = collections.namedtuple("Value", "json parquet csv")
NULL = Value("null", None, None)
EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.timezone.utc)
LETTERS = "abzAZ09 ,;|\t\n\r\"'\\/=+-@{}[]:\x01\x7féÿ中\ud7ff\uffff😀\U0010ffff"


def text(r, sizes=(0, 1, 2, 5, 15, 16, 17, 70)):
    return "".join(r.choices(r.choice([LETTERS, "ab", "ÿ\U0010ffff"]), k=r.choice(sizes)))


def dumps(r, value):
    return json.dumps(value, ensure_ascii=r.random() < 0.3, separators=r.choice([None, (",", ":")]))


def literal(value):
    return Value(json.dumps(value), value, json.dumps(value))


def string(r):
    value = r.choice(["", "", "é" * 31 + "x"]) + text(r)  # some differ only beyond the statistics
    return Value(dumps(r, value), value, value)


def integer(r):
    edge = r.choice([0, 2**53 + 1, 2**63 - 1, -2**63])
    return literal(edge if r.random() < 0.05 else r.choice([1, -1]) * r.getrandbits(r.randint(1, 63)))


def unsigned(r):
    return literal(r.choice([2**64 - 1, 2**63, r.getrandbits(64), r.getrandbits(8)]))


def number(r):
    any_bits = struct.unpack("d", r.randbytes(8))[0]
    spelled = r.choice([repr(any_bits if math.isfinite(any_bits) else 0.5), repr(r.random()),
                        f"{r.uniform(-99, 99):.2f}", r.choice(["-0.0", "0.0", "1E3", "5e-324"])])
    return Value(spelled, float(spelled), spelled)


def boolean(r):
    return literal(r.random() < 0.5)


def time(r):
    unit, places = r.choice([(1, "microseconds"), (1000, "milliseconds"), (10**6, "seconds")])
    us = (r.randrange(-6 * 10**16, 25 * 10**16) // unit | 1) * unit
    at = EPOCH + datetime.timedelta(microseconds=us)
    local = at.astimezone(datetime.timezone(datetime.timedelta(minutes=r.choice([0, 330, -480]))))
    return Value(json.dumps(r.choice([us, local.isoformat()])), us,
                 at.isoformat(timespec=places).replace("+00:00", "Z"))


def nested(r):
    spelled = dumps(r, r.choice([[], {}, [1, None, text(r)], {text(r): {"a": [r.random(), True]}}]))
    return Value(spelled, spelled, spelled)


def mixed(r):
    value = r.choice([string, integer, number, boolean, nested])(r)
    return value._replace(parquet=value.csv)


# What makes a value, its type in `columns`, and whether the values show that type.
KINDS = [(string, "string", True), (string, "string", True), (integer, "integer", True),
         (number, "number", True), (boolean, "boolean", True), (nested, "json", True),
         (unsigned, "unsigned", False), (time, "time", False), (mixed, "string", False)]
Column = collections.namedtuple("Column", "name type is_typed values")


def values(r, make, count):
    """Distinct or repeated, in runs or not, with few nulls or many."""
    pool = [make(r) for _ in range(min(count, r.choice([1, 2, 3, 17, 257, count, count])))]
    nulls, longest = r.choice([0, 0, 0.02, 0.5, 0.98, 1]), r.choice([1, 1, 9, 200])
    found = []
    while len(found) < count:
        found += [NULL if r.random() < nulls else r.choice(pool)] * r.randint(1, longest)
    return found[:count]


class Table:
    def __init__(self, r):
        self.count = r.choice([1, 2, 7, 8, 9, 16, 63, 64, 65, 200, 500, 1500])
        self.has_list = r.random() < 0.6  # of columns
        typed = r.choice([0.5, 1]) if self.has_list else 0
        self.columns = [Column("n", "integer", typed == 1, list(map(literal, range(self.count))))]
        for i in range(r.choice([1, 2, 3, 5, 8, 13, 14])):
            make, name, is_shown = r.choice([k for k in KINDS if self.has_list or k[2]])
            self.columns.append(Column(f"{text(r, (0, 3, 20))}_{i}", name,
                                       not is_shown or r.random() < typed, values(r, make, self.count)))
        self.lines = [self.line(r, row) for row in range(self.count)]

    def line(self, r, row):
        """The first one gives the order."""
        fields = [(c.name, c.values[row].json) for c in self.columns
                  if row == 0 or c.values[row] is not NULL or r.random() < 0.5]
        if row > 0 and r.random() < 0.2:
            fields += [("other", "[1]")] * self.has_list
            r.shuffle(fields)
            fields.append(("n", "-1"))  # the first of a name counts
        gap = r.choice(["", "", " ", " \t"])
        return "{" + ",".join(f"{gap}{dumps(r, k)}{gap}:{gap}{v}{gap}" for k, v in fields) + "}"

    def options(self):
        if not self.has_list:
            return {}
        return {"columns": [(c.name, c.type) if c.is_typed else c.name for c in self.columns],
                "units": {c.name: "us" for c in self.columns if c.type == "time"}}
