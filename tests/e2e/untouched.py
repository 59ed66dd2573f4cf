"""Random JSON with long numbers, nulls and odd text, and what must come of it: a number is its text.

A record has `id`, a key `k`, a time `t`, a number `set` that jobs overwrite, and some of NAMES.
"""
import collections
import json
import random

from harness import check_equal

Number = collections.namedtuple("Number", "text")

NAMES = ("a", "b", "c", "d", "__index", "e f", "é", 'q"', "1", "")
NUMBERS = ("12345678901234567.89", "123456789012345678901", "1.50", "1e3", "-0.0", "1.0", "-0",
           "1E+2", "0.00001", "0.10", "9007199254740993", "-9223372036854775809", "1e-400", "0.1",
           "0.30000000000000004", "0.10000000000000001", "18446744073709551615", "1e+21", "7")
TEXTS = ("", "null", "1.50", 'a"b\\c', "tab\tline\n", "é€😀", "\x01\x7f\u2028", "{[,:")

# Functions for scripts. PICK has its names in its text, so its rows need no table.
WITH = "function(e) return mill.with(e, { set = 1.5, new = true }) end"
PICK = "function(e) return mill.pick(e, 'id', 'a', 'b', '__index', 'q\"', 'missing') end"
PICKED = ("id", "a", "b", "__index", 'q"')


def read(text):
    return json.loads(text, parse_float=Number, parse_int=Number)


def random_number(chance):
    def digits(most):
        return "".join(chance.choices("0123456789", k=chance.randint(1, most)))
    if chance.random() < 0.5:
        return chance.choice(NUMBERS)
    whole = str(int(digits(chance.choice((1, 3, 25)))))
    fraction = chance.choice(("", "." + digits(3), "." + digits(25)))
    exponent = chance.choice(("", "", "", "e" + digits(2), "E-" + digits(2)))
    return chance.choice(("", "", "-")) + whole + fraction + exponent


def random_members(chance, depth):
    names = chance.sample(NAMES, chance.randint(0, len(NAMES) if depth == 0 else 3))
    if chance.random() < 0.03:
        names += [f"n{i}" for i in range(chance.choice((20, 70)))]
    return [f"{json.dumps(name, ensure_ascii=chance.random() < 0.1)}{chance.choice((':', ' : '))}"
            + random_value(chance, depth + 1) for name in names]


def random_value(chance, depth):
    kind = chance.randrange(10 if depth < 3 else 8)
    if kind < 4:
        return random_number(chance)
    if kind < 6:
        return chance.choice(("null", "null", "null", "true", "false"))
    if kind < 8:
        return json.dumps(chance.choice(TEXTS), ensure_ascii=chance.random() < 0.5)
    if kind == 8:
        return "[" + ", ".join(random_value(chance, depth + 1)
                               for _ in range(chance.randrange(4))) + "]"
    return "{" + ",".join(random_members(chance, depth)) + "}"


def lines(count, seed=1):
    """Each key has three records, a second apart."""
    chance = random.Random(seed)
    return ["{" + ",".join([f'"id":{i},"k":{i // 3},"t":{1000 * (i + 1)},"set":1.50']
                           + random_members(chance, 0)) + "}\n" for i in range(count)]


def without_nulls(value):
    if isinstance(value, dict):
        return {name: without_nulls(v) for name, v in value.items() if v is not None}
    return [without_nulls(v) for v in value] if isinstance(value, list) else value


def changed(record):
    return {**record, "set": Number("1.5"), "new": True}


def picked(record):
    return {name: record[name] for name in PICKED if name in record}


def check_rows(came, wanted, what):
    """@param came  texts, in any order"""
    rows = sorted(map(read, came), key=lambda row: int(row["id"].text))
    check_equal([row["id"] for row in rows], [row["id"] for row in wanted], f"{what}: the ids")
    for row, other in zip(rows, wanted):
        for name in {**row, **other}:
            check_equal(row.get(name, "nothing"), other.get(name, "nothing"),
                        f"{what}: {name!r} of record {row['id'].text}")


def write_job(place, write, count=300):
    """A job whose copies go through a shuffle and a state, and then to what `write` makes of them.
    @return the rows that it must give"""
    given = lines(count)
    place.write("in/1.json", "".join(given))
    place.write("job.lua", f"""local mill = require "tidemill"
        local job = mill.job("job", {{ nulls = "keep", workers = 2 }})
        job:file_stream("in", {{ format = "json" }}):map({WITH}):key_by(function(e) return e.id end)
           :update_state_by_key(function(values) return values[1] end){write}
        return job""")
    return [changed(read(line)) for line in given]
