"""Logs whose records have several lines, made together with the records that a job must find."""
import json
import time

START_MS = 1715594400000
BEGINS = '"<time:time> "'


def stamp(ms):
    return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(ms // 1000)) + f".{ms % 1000:03}"


def record(rng, number, frames_max=8):
    """A line of log4j, and often a stack trace."""
    first = f"{stamp(START_MS + number).replace('T', ' ')} ERROR order {number} of 订单"
    frames = [rng.choice([f"\tat Shop.pay(Shop.java:{n})", f"Caused by: \"x\\y\" {n}", "", f"{n} more"])
              for n in range(rng.choice([0, 0, rng.randint(1, frames_max)]))]
    return "\n".join([first, *frames])


class Plain:
    options = ""

    def __init__(self, rng):
        self.rng, self.count = rng, 0

    def make(self, count, **more):
        """@return the lines, and the records"""
        records = [record(self.rng, self.count + n, **more) for n in range(count)]
        self.count += count
        return [line + "\n" for r in records for line in r.split("\n")], records


class Cri(Plain):
    """Lines are cut into parts anywhere, and the two streams take turns at random."""
    options = 'format = "cri",'

    def line(self, stream, text, is_last):
        return f"{stamp(START_MS + self.count)}123456Z {stream} {'F' if is_last else 'P'} {text}\n"

    def parts(self, stream, line):
        cuts = sorted(self.rng.randint(0, len(line)) for _ in range(self.rng.choice([0, 0, 1, 3])))
        texts = [line[a:b] for a, b in zip([0, *cuts], [*cuts, len(line)])]
        return [self.line(stream, text, n == len(cuts)) for n, text in enumerate(texts)]

    def make(self, count, whole_lines=False, **more):
        streams, records = {"stdout": [], "stderr": []}, []
        for text in super().make(count, **more)[1]:
            stream = self.rng.choice(list(streams))
            for line in text.split("\n"):
                streams[stream] += self.parts(stream, line)
            records += [f"{stream} {r}" for r in (text.split("\n") if whole_lines else [text])]
        turns = [name for name, lines in streams.items() for _ in lines]
        self.rng.shuffle(turns)
        sources = {name: iter(lines) for name, lines in streams.items()}
        return [next(sources[name]) for name in turns], records


class Docker(Cri):
    options = 'format = "docker",'

    def line(self, stream, text, is_last):
        return json.dumps({"log": text + "\n" * is_last, "stream": stream,
                           "time": f"{stamp(START_MS + self.count)}123456Z"}) + "\n"


KINDS = {"plain": Plain, "cri": Cri, "docker": Docker}


def script(kind, options="", source='file_stream("in", {%s})', begins=BEGINS):
    given = kind.options + (f"record_begins = {begins}, " if begins else "") + options
    row = "e" if kind is Plain else 'e.stream .. " " .. e.message'
    return (f'local mill = require "tidemill"\nlocal job = mill.job("job")\n'
            f'job:{source % given}:map(function(e) return {row} end):to_files("out")\nreturn job\n')
