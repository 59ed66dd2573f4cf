"""A recipient that must wait holds back no other, and misses nothing."""
import pytest

from connected import Connected
from harness import check, check_equal
from mail_server import serve

FULL = "452 4.2.2 mailbox full"


def mailer(place, box, options="", to='"a@x.org", "b@x.org"'):
    return Connected(place, f"""events:to_email {{ url = "smtp://127.0.0.1:{box.port}",
        from = "m@x.org", to = {{ {to} }}, body = function(e) return e.n end, {options} }}""")


def got(box, name):
    return [int(n) for mail in box.mails if f"{name}@x.org" in mail.envelope.rcpt_tos
            and not getattr(mail, "is_lost", False) for n in mail.text.split()]


def fill(box, reply=FULL):
    box.on_recipient = lambda address: reply if address[0] == "b" else None


def test_it_gets_its_mail_after_a_reload_and_a_kill(place):
    with serve() as box:
        fill(box)
        job = mailer(place, box).start()
        for n in range(3):
            job.feed([{"n": n}]).wait_until(lambda: n in got(box, "a"), "the other gets its mail")
        job.running.wait_for_text("b@x.org now: 452")
        mailer(place, box, 'timeout = "2m"')
        place.run("reload", "job").exits(0)
        job.feed([{"n": 3}]).wait_until(lambda: 3 in got(box, "a"), "it goes on after a reload")
        check(b"mailbox full" in place.run("why", "job").out, "why does not tell")
        job.running.kill()
        fill(box, None)
        job.feed([{"n": 4}]).once().exits(0)
    check_equal(got(box, "b"), [0, 1, 2, 3, 4], "its mails")
    check(got(box, "a") in ([0, 1, 2, 3, 4], [0, 1, 2, 3, 3, 4]), "the other has {}", got(box, "a"))


@pytest.mark.parametrize("reply", [FULL, "552 5.2.2 over quota"])
@pytest.mark.parametrize("after_text", [False, True])
def test_once_serves_the_others_and_fails(place, reply, after_text):
    def on_mail(mail):
        mail.is_lost = "b@x.org" in mail.envelope.rcpt_tos
        return reply if mail.is_lost else None

    with serve() as box:
        box.on_mail = on_mail if after_text else box.on_mail
        fill(box, None if after_text else reply)
        job = mailer(place, box, "max_rows = 1, max_mails = 100").feed({"n": n} for n in range(40))
        job.once().exits(1).says(reply, "--skip-epoch")
        check_equal((got(box, "a"), got(box, "b")), ([*range(40)], []), "the mails")
        box.on_mail = box.on_recipient = lambda _: None
        job.once().exits(0)
    check_equal((got(box, "a"), got(box, "b"), job.refused()), ([*range(40)], [*range(40)], []), "mails")


def test_a_long_wait_needs_few_attempts(place):
    """There are more batches than a lane keeps in memory, or a job with --once lets wait."""
    attempts = []
    with serve() as box:
        box.on_recipient = lambda address: attempts.append(1) or FULL if address[0] == "b" else None
        job = mailer(place, box).feed({"n": n} for n in range(150))
        place.write("job.lua", (place / "job.lua").read_text().replace(
            'format = "json"', 'format = "json", max_records_per_batch = 1'))
        job.once().exits(1)
        check_equal(got(box, "a"), [*range(150)], "the mails")
        check(len(attempts) < 60, "there were {} attempts", len(attempts))
        fill(box, None)
        job.once().exits(0)
    check_equal((got(box, "a"), got(box, "b")), ([*range(150)], [*range(150)]), "the mails")


def test_a_full_backlog_drops_the_oldest_of_its_mails(place):
    with serve() as box:
        fill(box)
        job = mailer(place, box, 'backlog = "4KiB", when_full = "drop_oldest"').start()
        for n in range(30):
            job.feed([{"n": n}]).wait_until(lambda: n in got(box, "a"), "the other gets its mail")
        fill(box, None)
        job.wait_until(lambda: 29 in got(box, "b"), "it gets the newest mail")
        job.stop().says("its backlog is full")
    first = got(box, "b")[0]
    check(first > 0, "nothing was dropped")
    check_equal((got(box, "a"), got(box, "b")), ([*range(30)], [*range(first, 30)]), "the mails")


def test_a_repair_mails_nobody_twice(place):
    with serve() as box:
        fill(box)
        job = mailer(place, box).feed([{"n": 1}])
        job.once().exits(1)
        place.write("job.lua", (place / "job.lua").read_text().replace(
            "events:to_email", "events:map(function(e) return { n = e.n + 1 } end):to_email"))
        place.run("reload", "job", "--since", "all", "--yes").exits(0)
        fill(box, None)
        job.once().exits(0)
    check_equal((got(box, "a"), got(box, "b")), ([1], [1]), "the mails")


def test_it_can_be_removed_from_the_script(place):
    with serve() as box:
        fill(box)
        job = mailer(place, box).feed([{"n": 1}]).start()
        job.running.wait_for_text("mailbox full")
        mailer(place, box, to='"a@x.org"')
        place.run("reload", "job").exits(0)
        job.running.wait_for_text("no longer has")
        job.stop()
    check_equal(got(box, "a"), [1], "the mails")


def test_a_mail_that_is_put_off_holds_back_only_its_key(place):
    def on_mail(mail):
        mail.is_lost = mail.text == "1\n"
        return "451 later" if mail.is_lost else None

    with serve() as box:
        box.on_mail = on_mail
        job = Connected(place, f"""events:key_by("k"):to_email {{ url = "smtp://127.0.0.1:{box.port}",
            from = "m@x.org", to = "a@x.org", body = function(_, e) return e.n end, max_rows = 1 }}""")
        job.feed([{"k": "x", "n": 1}, {"k": "x", "n": 2}, {"k": "y", "n": 3}]).start()
        job.wait_until(lambda: got(box, "a"), "the other key gets its mail")
        box.on_mail = lambda _: None
        job.wait_until(lambda: len(got(box, "a")) == 3, "all mails come")
    check_equal(got(box, "a"), [3, 1, 2], "the mails")


@pytest.mark.parametrize("options", ["", "max_rows = 1"])
def test_the_last_rows_of_the_input_can_be_refused(place, options):
    def on_mail(mail):
        mail.is_lost = any(int(n) > 2 for n in mail.text.split())
        return "554 no" if mail.is_lost else None

    with serve() as box:
        box.on_mail = on_mail
        job = mailer(place, box, options).in_v2().feed({"n": n} for n in range(6))
        job.once().exits(0).says("554 no")
    check_equal((got(box, "a"), len(job.refused())), ([0, 1, 2], 3), "the rows")


def test_a_row_that_spoils_a_mail_is_found(place):
    def on_mail(mail):
        mail.is_lost = "13" in mail.text.split()
        return "554 no" if mail.is_lost else None

    with serve() as box:
        box.on_mail = on_mail
        job = mailer(place, box).feed({"n": n} for n in range(20))
        job.once().exits(0)
    check_equal((got(box, "b"), len(job.refused())), ([n for n in range(20) if n != 13], 1), "rows")


@pytest.mark.parametrize("is_v2, code, refused", [(False, 0, 3), (True, 1, 0)])
def test_only_v2_doubts_a_server_that_refuses_each_mail(place, is_v2, code, refused):
    with serve() as box:
        box.on_mail = lambda _: "554 spam"
        job = mailer(place, box).feed({"n": n} for n in range(3))
        (job.in_v2() if is_v2 else job).once().exits(code).says("554 spam")
    check_equal(len(job.refused()), refused, "the refused rows")
