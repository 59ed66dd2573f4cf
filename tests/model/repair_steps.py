"""What test_repair.py and test_rebuild.py share: a random job gets its input in pieces, and it
and its commands are killed."""
import pathlib
import random
import shutil
import signal
import tempfile
import time

import repair_scripts
import running
from repair_job import KILLED, Job, Process
from running import Wrong

# A running job reaches these, or else the command.
OF_TAKEOVER = ("repair_after_merge", "swap_after_take", "swap_between_stores", "swap_before_decision",
               "swap_after_decision", "repair_after_removal", "swap_before_end")
WORKERS = (1, 1, 1, 1, 2, 3)
PIECES = 7  # of input: one before the mistake, two with it, two beside repairs, one between, one after


def check_equal(came, wanted, what):
    """Of two dictionaries."""
    differing = [f"\n   {key}: {came.get(key)}, wanted {wanted.get(key)}"
                 for key in sorted({*came, *wanted}) if came.get(key) != wanted.get(key)]
    if differing:
        raise Wrong(f"{what}: {len(differing)} differ{''.join(differing[:8])}")


class Steps:
    of_takeover = OF_TAKEOVER

    def __init__(self, seed, folder):
        self.r = r = random.Random(seed)
        self.folder, self.job = folder, Job(folder / "job")
        self.right = repair_scripts.Script(repair_scripts.a_job(r), r.choice([2, 3, 8, 50]),
                                           r.choice([2, 5, 20]))
        self.pieces = self.cut(seed)
        self.given = []
        self.undoes = self.is_live = False
        self.workers = 1
        self.refusing = None  # the job's process that has refused a repair; each may do so once
        self.diff_s = 0

    def cut(self, seed):
        job, pieces = self.right.job, [{} for _ in range(PIECES)]
        for source in job.sources():
            events = running.in_disorder(source.events, source.disorder, seed)
            ends = [0, *sorted(self.r.sample(range(1, len(events)), PIECES - 1)), len(events)]
            for piece, start, end in zip(pieces, ends, ends[1:]):
                piece[f"in{job.streams.index(source)}"] = events[start:end]
        return pieces

    def give(self):
        self.given.append(self.pieces.pop(0))
        self.job.give(self.given[-1])

    def options(self):
        """Other values make another version of the script, to which `undo` would go back."""
        if not self.undoes and self.r.random() < 0.3:
            self.workers = self.r.choice(WORKERS)
        return ["--option", f"workers={self.workers}"]

    # --- running

    def start(self, *words):
        """The failpoint waits for a repair."""
        name = self.r.choice([*self.of_takeover, "repair_after_hold"])
        self.job.again = [*self.options(), "job.lua"]
        self.job.start(*words, *self.job.again, failpoint=f"{name}:kill@1" if self.r.random() < 0.5 else "")

    def once(self, *words):
        self.job.ask("run", "--once", "--keep-open", *self.options(), *words, "job.lua")

    def step(self, *words, finishes=True):
        """The job gets a piece of input, and may be killed meanwhile.
        @param finishes else it may stay killed, with input unread and rows unpublished"""
        job, r = self.job, self.r
        kills = r.random() < 0.4 and "--drop-state" not in words  # which is refused once it is done
        self.give()
        if self.is_live or job.lock:  # --once would wait for the database
            if not job.live:
                self.start(*words)
            if kills:
                time.sleep(r.uniform(0, 0.1))
                job.stop(signal.SIGKILL)
                self.start(*words)
            job.wait_for_input()
            if not self.is_live:
                job.stop(signal.SIGKILL)
            return
        if kills:
            failpoint = f"{r.choice([*running.FAILPOINTS, 'past_write'])}:kill@{r.choice([1, 1, 2, 3])}"
            words = ["run", "--once", "--keep-open", *self.options(), *words, "job.lua"]
            if Process(job, words, failpoint).exits(0, KILLED).code() == 0 or not finishes:
                return
            job.ask(*words)
        else:
            self.once(*words)

    def fresh_run(self, script, name):
        """@return a job that has read the input so far with this script. Its windows are still open"""
        fresh = Job(self.folder / name)
        fresh.save(script)
        for piece in self.given:
            fresh.give(piece)
        fresh.ask("run", "--once", "--keep-open", "--option", "workers=1", "job.lua")
        return fresh

    # --- commands

    def attempt(self, words):
        """Run the command, and kill something. @return whether it got through"""
        job, r = self.job, self.r
        victims = r.choice([["command"], ["job"], ["job", "command"]]) if job.live else ["command"]
        failpoint = ""
        moment = r.uniform(0.3, 1.8) * self.diff_s
        if r.random() < (0.25 if job.live else 0.6):
            # These kill a fork, after which a start would go on without its rebuild.
            of_batches = running.FAILPOINTS * (words[0] != "run")
            names = [] if job.live else [*self.of_takeover, *self.of_takeover, *of_batches]
            failpoint, victims = f"{r.choice(['repair_while_held', *names])}:kill@1", []
        command = Process(job, words, failpoint)
        if victims and not command.has_ended(moment):
            job.notes.append(f"# killed after {moment:.3f} s: {victims}")
            for victim in victims:
                (job.live if victim == "job" else command).kill()
        elif not failpoint:
            return self.is_through(command)
        code = command.exits(0, 1, 2, 3, KILLED).code()
        job.revive()
        return code == 0

    def is_through(self, command):
        """Nothing was killed but by a failpoint of the job. A job that was started again with the
        changed file may commit its first batch while the command runs, which is then refused."""
        if command.code() == 3 and "another script meanwhile" in command.said() \
                and self.job.live is not self.refusing:
            self.refusing = self.job.live
            return False
        if command.code() in (1, 2, 3) and self.job.is_dying():
            return False
        command.exits(0)
        return True


def one(kind, seed):
    """@param kind a class of Steps that has `run`. @return what is wrong, or None"""
    folder = pathlib.Path(tempfile.mkdtemp(prefix="tidemill-repair-"))
    story = kind(seed, folder)
    try:
        story.run()
    except Wrong as e:
        return "\n".join([f"{e}\n# in {folder}", *map(str, story.job.notes)])
    finally:
        story.job.close()
    shutil.rmtree(folder)
    return None
