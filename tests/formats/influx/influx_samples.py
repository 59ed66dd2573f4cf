"""Random points, and their lines as the protocol's reference describes them."""
import re

PIECES = ["a", "long_name_of_a_thing", " ", ",", "=", '"', "é", "温", "\\x", "'", "#", "/"]


def point(chance, number, in_strings=()):
    def text(more=()):
        return "".join(chance.choices([*PIECES, *more], k=chance.randrange(5)))
    values = [chance.uniform(-9, 9) * 10.0 ** chance.randrange(-30, 30), chance.random() < 0.5,
              chance.randrange(-2**63, 2**63) >> chance.randrange(64), float(chance.randrange(99)),
              text(["\\", "\t", "\1", *in_strings])]
    return {"measurement": f"m{number}_{text()}",
            "tags": {f"t{i}{text()}": f"{text()}v" for i in range(chance.randrange(3))},
            "fields": {f"f{i}{text()}": values[i] for i in chance.sample(range(5), 3)},
            "time": 1_700_000_000 * 10**9 + chance.randrange(10**12)}


def escape(text, signs=" ,="):
    return re.sub(f"([{signs}])", r"\\\1", text)


def value(v):
    if isinstance(v, str):
        return '"' + escape(v, r'"\\') + '"'
    return repr(v) if isinstance(v, (bool, float)) else f"{v}i"


def line(p):
    tags = "".join(f",{escape(k)}={escape(v)}" for k, v in p["tags"].items())
    fields = ",".join(f"{escape(k)}={value(v)}" for k, v in p["fields"].items())
    return f"{escape(p['measurement'], ' ,')}{tags} {fields} {p['time']}\n"
