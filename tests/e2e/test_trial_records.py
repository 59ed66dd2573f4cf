"""Which records a reload's trial has, when none has come for a while."""
import signal

from harness import check, check_equal
from services import Service, text

FAILS = text("line.no.such")
UNTRIED = "not tried on records of text_file_stream"


def reload(s, script):
    s.script.write_text(script)
    return s.command("reload", "shop")


def test_a_script_is_tried_on_the_records_before_the_last_reload(place):
    s = Service(place)
    s.start()
    s.feed("a", 1)
    check("not tried" not in reload(s, text(2)).exits(0).err, "it was not tried")
    reload(s, FAILS).says("tried on the latest records, .* fails for 1 of 1")
    s.feed("a", 3)


def test_a_reload_says_that_it_had_no_records(place):
    s = Service(place)
    job = s.start()
    s.feed("a", 1)
    job.signal(signal.SIGTERM).wait().exits(0)
    job = s.start(start_new_session=True)
    end = reload(s, FAILS).exits(0).says(UNTRIED)
    check_equal([line.split()[:2] for line in end.out.splitlines() if not line.startswith(b" ")],
                [[b"!", b"sums"]], "the changes")
    job.signal(signal.SIGHUP).wait_for_text(UNTRIED)


def test_records_that_fail_anyway_are_not_held_against_later_scripts(place):
    s = Service(place, script=FAILS)
    job = s.start()
    s.put("a")
    job.wait_for_text("attempt to index")
    reload(s, FAILS + "-- 2").exits(0)
    reload(s, FAILS + "-- 3").exits(0).says(UNTRIED)
