"""Schemas with each type in each role, random messages, and what the page says a script sees."""
import base64
import itertools
import math
import struct
from decimal import Decimal

from google.protobuf.descriptor import FieldDescriptor as F

KEYS = "int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool string".split()
SCALARS = KEYS + "float double bytes Colour".split()
WRAPPERS = [name + "Value" for name in "Double Float Int64 UInt64 Int32 UInt32 Bool String Bytes".split()]
MESSAGES = ["All", "Leaf"] + ["google.protobuf." + name for name in ["Timestamp", "Duration", *WRAPPERS]]
DEFAULTS = {"bool": "true", "string": r'"a\"\\é"', "bytes": r'"\0001\377\n\\"', "float": "0.1",
            "double": "-inf", "Colour": "BLUE", "uint64": 2**64 - 1, "sint64": -2**63, "int32": -7,
            "sint32": -3, "sfixed32": -1}
RANGES = {F.CPPTYPE_INT32: (-2**31, 2**31 - 1), F.CPPTYPE_INT64: (-2**63, 2**63 - 1),
          F.CPPTYPE_UINT32: (0, 2**32 - 1), F.CPPTYPE_UINT64: (0, 2**64 - 1)}


def schema(chance, syntax, flips_packing=False):
    numbers = [*range(1, 170), 2047, 2048, 2**29 - 1]
    chance.shuffle(numbers)
    names = (f"f{n}" for n in itertools.count())

    def fields(form, kinds, options=lambda kind: ""):
        return "".join(f"{form.format(kind)} {next(names)} = {numbers.pop()}{options(kind)};\n"
                       for kind in kinds)
    body = fields("optional {}", SCALARS + MESSAGES) + fields("repeated {}", SCALARS + MESSAGES[:5])
    body += fields("repeated {}", [kind for kind in SCALARS if kind not in ("string", "bytes")],
                   lambda _: f" [packed = {str((syntax == 'proto2') != flips_packing).lower()}]")
    body += fields("map<{}, string>", KEYS) + fields("map<string, {}>", SCALARS + MESSAGES[:5])
    body += f"oneof one {{ {fields('{}', SCALARS)} }} oneof two {{ {fields('{}', MESSAGES[:3] + ['bool'])} }}"
    if syntax == "proto3":
        body += fields("{}", SCALARS)
    else:
        body += fields("optional {}", DEFAULTS, lambda kind: f" [default = {DEFAULTS[kind]}]")
        body += "optional group One_ = 200 { optional Leaf a = 1; }"
        body += "repeated group Many = 201 { optional bool a = 1; }"
    imports = "".join(f'import "google/protobuf/{name}.proto";'
                      for name in ("timestamp", "duration", "wrappers"))
    return f"""syntax = "{syntax}"; package t; {imports}
        enum Colour {{ option allow_alias = true; RED = 0; BLUE = 300; NAVY = 300; DARK = -1; }}
        message Leaf {{ {"required" * (syntax == "proto2")} int32 a = 1; repeated string b = 2; }}
        message All {{ {body} }}"""


def scalar(chance, f):
    if f.cpp_type in RANGES:
        low, high = RANGES[f.cpp_type]
        return chance.choice([0, 1, low, high, min(high, 2**53 + 1),
                              chance.randint(low, high) >> chance.randrange(64)])
    if f.type in (F.TYPE_FLOAT, F.TYPE_DOUBLE):
        any_bits, = struct.unpack_from("f" if f.type == F.TYPE_FLOAT else "d", chance.randbytes(8))
        return chance.choice([0.0, -0.0, math.nan, math.inf, -math.inf, 2.0**55,
                              round(chance.uniform(-999, 999), 2),
                              *[1.0 if math.isnan(any_bits) else any_bits] * 4])
    if f.type == F.TYPE_ENUM:
        return chance.choice([0, 300, -1] + [77] * (f.file.syntax == "proto3"))
    size = chance.choice([0, 1, 1, 3, 6, 20, 140])
    return {F.TYPE_BOOL: size > 1, F.TYPE_BYTES: chance.randbytes(size),
            F.TYPE_STRING: "".join(chance.choices('aaab,"\\\n\0é北😀', k=size))}[f.type]


def value_field(f):
    """Of a map; else None."""
    return f.message_type.fields[1] if f.message_type and f.message_type.GetOptions().map_entry else None


def fill(chance, m, share=0.2):
    m.SetInParent()
    if m.DESCRIPTOR.name in ("Timestamp", "Duration"):
        sign = chance.choice([1, -1]) if m.DESCRIPTOR.name == "Duration" else 1
        m.seconds = sign * chance.choice([0, 1714550400, chance.randrange(253402300800)])
        m.seconds -= chance.choice([0, 0, 62135596800]) * (m.DESCRIPTOR.name == "Timestamp")
        m.nanos = sign * round(chance.randrange(999 * 10**6), -chance.choice([0, 3, 6]))
        return m
    for f in m.DESCRIPTOR.fields:
        if f.label != F.LABEL_REQUIRED and chance.random() > (share if m.DESCRIPTOR.name == "All" else 0.7):
            continue
        held = getattr(m, f.name)
        for _ in range(chance.randint(1, 3) if f.label == F.LABEL_REPEATED else 1):
            if value_field(f) and value_field(f).message_type:
                fill(chance, held[scalar(chance, f.message_type.fields[0])], share / 4)
            elif value_field(f):
                held[scalar(chance, f.message_type.fields[0])] = scalar(chance, value_field(f))
            elif f.message_type:
                fill(chance, held.add() if f.label == F.LABEL_REPEATED else held, share / 4)
            elif f.label == F.LABEL_REPEATED:
                held.append(scalar(chance, f))
            else:
                setattr(m, f.name, scalar(chance, f))
    return m


class Real(float):
    """Equal to a number of JSON that rounds to it."""
    code = "d"

    def __eq__(self, other):
        return struct.unpack(self.code, struct.pack(self.code, float(other)))[0] == float(self)

    def __ne__(self, other):
        return not self == other


class Narrow(Real):
    code = "f"


def seen_value(f, v, defaults):
    if f.message_type and f.message_type.name in ("Timestamp", "Duration"):
        return Decimal(v.seconds * 10**9 + v.nanos) / 10**6
    if f.message_type and f.message_type.name in WRAPPERS:
        return seen_value(f.message_type.fields[0], v.value, defaults)
    if f.message_type:
        return seen(v, defaults)
    if f.enum_type:
        return next((one.name for one in f.enum_type.values if one.number == v), v)
    if isinstance(v, float):
        return (Narrow if f.type == F.TYPE_FLOAT else Real)(v) if math.isfinite(v) else str(Decimal(v))
    return base64.b64encode(v).decode() if isinstance(v, bytes) else v


def seen(m, defaults=True):
    record = {}
    for f in m.DESCRIPTOR.fields:
        v = getattr(m, f.name)
        if value_field(f):
            record[f.name] = {k if isinstance(k, str) else str(k).lower():
                              seen_value(value_field(f), v[k], defaults)
                              for k in v}
        elif f.label == F.LABEL_REPEATED:
            record[f.name] = [seen_value(f, one, defaults) for one in v]
        elif not f.has_presence or m.HasField(f.name) or defaults and f.has_default_value:
            record[f.name] = seen_value(f, v, defaults)
    return record
