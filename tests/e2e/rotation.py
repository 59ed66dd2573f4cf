"""What happens to log files: each way of logrotate, step by step as the program does it, and others."""
import gzip
import os
import shutil
import threading
import time

from harness import check, check_equal


class Log:
    """in/app.log, which one writer appends to. Every line is another one."""

    def __init__(self, place, name="app.log"):
        self.folder, self.name = place / "in", name
        self.folder.mkdir(exist_ok=True)
        self.path = self.folder / name
        self.written = []
        self.rotated = 0

    def write(self, count=1, to=None):
        """@return the lines"""
        lines = [b"%06d the tide turns the mill" % (len(self.written) + n) for n in range(count)]
        with open(to or self.path, "ab") as file:
            file.write(b"".join(line + b"\n" for line in lines))
        self.written += lines
        return lines


def copy_attributes(source, target):
    """logrotate: rights, owner and time of the log."""
    status = os.stat(source)
    os.chmod(target, status.st_mode)
    os.utime(target, ns=(status.st_atime_ns, status.st_mtime_ns))


def compress(path):
    """logrotate's compress: into a new file that gets the log's time, then the log is removed."""
    packed = path.with_name(path.name + ".gz")
    with open(path, "rb") as source, open(packed, "xb") as target:
        with gzip.GzipFile(path.name, "wb", fileobj=target) as out:
            shutil.copyfileobj(source, out)
        os.fsync(target.fileno())
    copy_attributes(path, packed)
    path.unlink()
    return packed


def shift(log):
    """app.log.1 becomes app.log.2 and so on, packed or not."""
    for number in range(log.rotated, 0, -1):
        for end in ("", ".gz"):
            old = log.folder / f"{log.name}.{number}{end}"
            if old.exists():
                old.rename(log.folder / f"{log.name}.{number + 1}{end}")
    log.rotated += 1


def create(log, late=0):
    """@param late: lines that the writer still puts into the old file. @return its new path"""
    shift(log)
    old = log.path.rename(log.folder / f"{log.name}.1")
    log.path.touch()
    log.write(late, old)
    return old


def copytruncate(log, late=0):
    shift(log)
    old = log.folder / f"{log.name}.1"
    with open(log.path, "rb") as source, open(old, "xb", buffering=0) as target:
        shutil.copyfileobj(source, target)
        os.fsync(target.fileno())
    os.truncate(log.path, 0)
    return old


def create_and_compress(log, late=0):
    return compress(create(log, late))


def copytruncate_and_compress(log, late=0):
    return compress(copytruncate(log))


def delaycompress(log, late=0):
    """What was rotated the last time is packed now."""
    old = create(log, late)
    before = log.folder / f"{log.name}.2"
    if before.exists():
        compress(before)
    return old


def dateext(log, late=0):
    log.rotated += 1
    old = log.path.rename(log.folder / f"{log.name}-202612{log.rotated:02}")
    log.path.touch()
    log.write(late, old)
    return old


def dateext_and_compress(log, late=0):
    return compress(dateext(log, late))


def extension(log, late=0):
    """logrotate's `extension .log`, with a date."""
    log.rotated += 1
    old = log.path.rename(log.folder / f"app-202612{log.rotated:02}.log")
    log.path.touch()
    log.write(late, old)
    return old


LOGROTATE = [create, copytruncate, create_and_compress, copytruncate_and_compress, delaycompress,
             dateext, dateext_and_compress, extension]


# --- a log that is written to all the time --------------------------------------------------------

class BusyLog(threading.Thread):
    """A program that writes numbered lines to its log until it is stopped. It writes on to the old
    file after a rename, until it is asked to open its log again, as logrotate's postrotate does."""

    def __init__(self, folder, name, lines_per_second):
        super().__init__(name=name)
        self.folder, self.path, self.rate = folder, folder / name, lines_per_second
        self.written = self.rotated = 0
        self.stopped = threading.Event()
        self.reopen = folder.parent / f"{name}.reopen"

    def line(self, number):
        return b"%s %09d the tide turns the mill\n" % (self.name.encode(), number)

    def run(self):
        file = open(self.path, "ab", buffering=0)
        begin = time.monotonic()
        while not self.stopped.wait(0.01):
            if self.reopen.exists():
                file.close()
                file = open(self.path, "ab", buffering=0)
                self.reopen.unlink()
            due = int((time.monotonic() - begin) * self.rate)
            lines = b"".join(self.line(n) for n in range(self.written, due))
            while lines:
                lines = lines[file.write(lines):]
            self.written = max(self.written, due)
        file.close()

    def stop(self):
        self.stopped.set()
        self.join()

    def write(self, count, to):
        """For the ways of logrotate above: what it still writes to the old file is chance."""
        self.reopen.touch()
        while self.reopen.exists() and self.is_alive():
            time.sleep(0.001)


def numbers_in(lines):
    """{name of the log: [numbers]} of lines of busy logs."""
    found = {}
    for line in lines:
        name, number = line.split(b" ", 2)[:2]
        found.setdefault(name.decode(), []).append(int(number))
    return found


def lines_in_files(folder):
    for path in sorted(folder.iterdir()):
        with (gzip.open if path.suffix == ".gz" else open)(path, "rb") as file:
            yield from file


def has_all(folder, out):
    """True when all that is in the files is out."""
    came = numbers_in(out)
    return all(set(numbers) <= set(came.get(name, []))
               for name, numbers in numbers_in(lines_in_files(folder)).items())


def check_busy(logs, folder, out, losers=()):
    """Every line that is in a file, or should be, came out once. copytruncate loses lines that come
    between its copy and its cut: whether the job has read them is chance. @return how many it lost"""
    came, kept = numbers_in(out), numbers_in(lines_in_files(folder))
    lost = 0
    for log in logs:
        numbers = came.get(log.name, [])
        once = set(numbers)
        check_equal(len(numbers) - len(once), 0, f"lines of {log.name} that came twice")
        check_equal(sorted(set(kept.get(log.name, [])) - once)[:10], [],
                    f"lines of {log.name} that are in a file and did not come")
        missing = log.written - len(once)
        check(missing == 0 or log.name in losers, "{} lines of {} did not come", missing,
              log.name)
        lost += missing
    return lost
