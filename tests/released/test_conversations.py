"""The commands of a release talk to today's job, and today's commands to a job of that release.

Today's commands run against today's job, with a relay in between. It gives the job the requests that
the release's command sent, and the command the frames that the release's job sent. Where that cannot
work (`is_live`), it passes on today's. All of today's must have the form of the release's.
"""
import pytest

from conversations import FOLDER, converse, load, map_of
from harness import check, check_equal

RELEASES = sorted(path.stem for path in FOLDER.glob("*.txt"))


def find_misfit(now, then, path=""):
    """-> None if `now` has all names of `then`, with values of the same types. It may have more."""
    if isinstance(now, float) and now.is_integer():
        return f"{path} is whole, and not an integer"
    if type(now) is not type(then) and {type(now), type(then)} != {int, float}:
        return f"{path} is {now!r}, and was {then!r}"
    if isinstance(then, dict):
        found = [find_misfit(now[name], then[name], f"{path}.{name}") if name in now
                 else f"{path}.{name} is missing" for name in then]
        return next(filter(None, found), None)
    if isinstance(then, list) and now:  # which figures and troubles there are depends on the load
        for item in then:
            found = [find_misfit(one, item, path + "[]") for one in now]
            if all(found):
                return found[0]
    return None


def kind_of(request):
    """A job would ignore a name that it does not know, so no name may be added either."""
    names = map_of(request)
    return names["verb"], names.get("step"), *sorted(names)


@pytest.mark.gate("0.4.0")
@pytest.mark.real_time
@pytest.mark.parametrize("release", RELEASES)
def test_commands_and_jobs_understand_those_of(place, release):
    recorded = load(FOLDER / f"{release}.txt")
    known = {(line, kind_of(frames[0])): frames for line in recorded for frames in recorded[line]}
    seen = set()

    def handle(command, request, ask):
        if command.line not in recorded:  # it came after that release
            return ask(request)
        key = command.line, kind_of(request)
        check(key in known, "the release did not send {}", key)
        seen.add(key)
        its_request, *its_frames = known[key]
        frames = ask(request if command.is_live else its_request)
        for now, then in (request, its_request), (frames[-1], its_frames[-1]):
            check_equal(find_misfit(map_of(now), map_of(then)), None, str(key))
        return frames if command.is_live else its_frames
    converse(place, handle)
    check_equal(set(known) - seen, set(), "requests that were not sent")
