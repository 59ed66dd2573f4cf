"""Random jobs with random input, each killed in a random epoch and started again, against a model
of the documentation: what was published must be what the model gives.

A failure shows the seed, the difference and the script, which is made as small as it gets.
"""
import pathlib
import random
import tempfile


import pytest

import random_jobs
import model
import running
from running import FAILPOINTS, Wrong, as_json, published

TRIES = 80  # to make a job smaller


class Plan:
    """How the job of a seed is run."""

    def __init__(self, seed):
        r = random.Random(seed)
        self.keep_open = r.random() < 0.3
        self.options = ["--clock", "virtual", "--option", f"workers={r.randint(1, 4)}",
                        "--jit", r.choice(["on", "off"])]
        if self.keep_open:
            self.options.append("--keep-open")
        self.failpoint, self.hit = r.choice(FAILPOINTS), r.randint(1, 12)

    def __str__(self):
        return f"{' '.join(self.options)}, {self.failpoint}:kill@{self.hit}"


def comparable(stream, rows):
    """Texts in the order that the documentation promises."""
    if stream.order == "key" and stream.kind != "records":
        rows = sorted(rows, key=lambda row: model.text([row[0], row[2:]]))
    texts = [model.text(row) for row in rows]
    return sorted(texts) if stream.order == "none" else texts


def check_output(stream, came, wanted):
    came = [comparable(stream, rows) for rows in came]
    wanted = [comparable(stream, rows) for rows in wanted]
    for number, (a, b) in enumerate(zip([*came, None], [*wanted, None]), 1):
        if a != b:
            raise Wrong(f"part {number} differs:\n   came   {a}\n   wanted {b}")


def check(job, plan, outputs):
    """Raises Wrong."""
    operators = job.operators()
    wanted = model.run(operators, 1000, plan.keep_open)
    with tempfile.TemporaryDirectory(prefix="tidemill-model-") as name:
        folder = pathlib.Path(name)
        (folder / "job.lua").write_text(job.script(outputs), "utf-8")
        for name, text in job.files().items():
            (folder / name).mkdir()
            (folder / name / "1.json").write_text(text, "utf-8")
        running.run_with_kill(folder, plan.options, plan.failpoint, plan.hit)
        for i in outputs:
            try:
                check_output(job.streams[i], published(folder, i),
                             [[as_json(row) for row in rows] for rows in wanted[i] if rows])
            except Wrong as e:
                raise Wrong(f"out{i}, {e}") from None
        running.check_letters(folder, sum(o.dead for o in operators),
                              sum(o.late for o in operators))


def message_of(job, plan, outputs=None):
    """@return what is wrong, or None"""
    try:
        check(job, plan, outputs or job.outputs())
    except Wrong as e:
        return str(e)
    return None


# --- smaller jobs ---------------------------------------------------------------------------------

def smaller(job):
    """Jobs with one stream less, or with less input."""
    read = {i for stream in job.streams for i in stream.inputs}
    for stream in reversed(job.streams):
        before = stream.inputs[0] if stream.inputs else stream
        if stream not in read or stream.inputs and before.kind == stream.kind \
                and before.number >= stream.number and before.timed >= stream.timed:
            yield job.copy(left_out=[stream])
    for source in job.streams:
        for fewer in fewer_records(source.batches or []):
            yield job.copy(batches={source: fewer})


def fewer_records(batches):
    if batches:
        yield batches[:-1]
    for i, batch in enumerate(batches):
        half = len(batch) // 2
        for part in (batch[:0], batch[half:], batch[:half], batch[1:]):
            if len(part) < len(batch):
                yield [*batches[:i], part, *batches[i + 1:]]


def shrink(job, plan, message):
    """@return (a smaller job that fails in the same way, its message)"""
    tries = 0
    candidates = smaller(job)
    while tries < TRIES:
        candidate = next(candidates, None)
        if not candidate:
            break
        tries += 1
        try:
            other = message_of(candidate, plan)
        except (ArithmeticError, AttributeError, LookupError, TypeError, ValueError):
            continue  # no job any more
        if other and other.startswith("exit") == message.startswith("exit"):
            job, message, candidates = candidate, other, smaller(candidate)
    return job, message


def one(seed):
    job, plan = random_jobs.a_job(seed), Plan(seed)
    message = message_of(job, plan)
    if not message:
        return None
    job, message = shrink(job, plan, message)
    return f"{plan}\n{message}\n{job.script(job.outputs())}"


@pytest.mark.seeds(quick=3, gate=14, full=90, slow=750)
def test_a_random_job_gives_the_rows_of_the_model(seed):
    if failure := one(seed):
        pytest.fail(failure, pytrace=False)
