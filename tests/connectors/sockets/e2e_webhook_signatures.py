"""Signatures with a time, made as their makers' documents say."""
import base64
import hmac
import json
import time
import urllib.request

import pytest

import inlet
from harness import Place, Running, check_equal
from test_webhooks import URL, post

KEY = bytes(range(32))  # with a NUL
SECRET = "whsec_" + base64.b64encode(KEY).decode()


def stripe(body: str, at: int, is_right: bool = True) -> dict[str, str]:
    digest = hmac.digest(SECRET.encode() if is_right else KEY, f"{at}.{body}".encode(), "sha256")
    return {"Stripe-Signature": f"t={at},v1={'0' * 64},v1={digest.hex()},v0={'1' * 64}"}


def slack(body: str, at: int, is_right: bool = True) -> dict[str, str]:
    digest = hmac.digest(SECRET.encode() if is_right else KEY, f"v0:{at}:{body}".encode(), "sha256")
    return {"X-Slack-Signature": f"v0={digest.hex()}", "X-Slack-Request-Timestamp": str(at)}


def standard(body: str, at: int, is_right: bool = True) -> dict[str, str]:
    digest = hmac.digest(KEY if is_right else SECRET.encode(), f"m1.{at}.{body}".encode(), "sha256")
    return {"webhook-id": "m1", "webhook-timestamp": str(at), "webhook-signature":
            f"v1a,{'A' * 86}== v1,{'A' * 43}= v1,{base64.b64encode(digest).decode()}"}


SCHEMES = {"stripe": stripe, "slack": slack, "standard": standard}


def start(place: Place, options: str, secret: str = SECRET) -> Running:
    inlet.write(place, f"listen({URL}, {{signature = {{secret = mill.secret('S'), {options}}}}})")
    return inlet.start(place, env={"S": secret})


@pytest.mark.parametrize("scheme", SCHEMES)
def test_only_a_fresh_signature_of_time_and_body_counts(place: Place, scheme: str) -> None:
    running, sign = start(place, f"scheme = '{scheme}'"), SCHEMES[scheme]
    body, now = '{"n":1}', int(time.time())
    good, old = sign(body, now), sign(body, now - 400)
    wrong = [sign(body, now, False), sign(body + " ", now), old, sign(body, now + 400),
             {name: value.replace(str(now - 400), str(now)) for name, value in old.items()},
             {name: value.replace(str(now), "") for name, value in good.items()}]
    wrong += [{name: good[name] for name in good if name != missing} for missing in good]
    check_equal({post(running, body, **headers) for headers in wrong}, {401}, "statuses")
    check_equal([post(running, body, **sign(body, at)) for at in (now - 100, now, now + 100)],
                [200] * 3, "statuses")
    inlet.finish(place, running, 3).says("older than signature.max_age", "ahead", "same secret",
                                         "lacks the time").says_not(SECRET)
    check_equal(inlet.rows(place), [{"n": 1}] * 3, "rows")


def test_a_signature_may_have_other_headers_and_another_age(place: Place) -> None:
    running = start(place, "scheme = 'standard', header = 'Svix-Signature', max_age = '1h'",
                    SECRET.removeprefix("whsec_").rstrip("="))
    statuses = [post(running, "{}", **{name.replace("webhook", "svix"): value for name, value
                                       in standard("{}", int(time.time()) - age).items()})
                for age in (3000, 4000)]
    check_equal(statuses, [200, 401], "statuses")
    inlet.finish(place, running, 1)
    place.run("run", "job.lua", env={"S": "open sesame"}).exits(1, 2).says(
        "must be base64").says_not("sesame")


@pytest.mark.parametrize("options", ["", "header = 'Stripe-Signature'"])
def test_a_signature_of_another_scheme_names_the_option(place: Place, options: str) -> None:
    running = start(place, options)
    check_equal({post(running, "{}", **sign("{}", int(time.time()))) for sign in SCHEMES.values()},
                {401}, "statuses")
    inlet.finish(place, running, 0).says(*(f'scheme = "{name}"' for name in SCHEMES)).says_not(
        "same secret")


def test_the_challenge_of_slack_is_answered_and_is_no_record(place: Place) -> None:
    running = start(place, "scheme = 'slack'")

    def ask(body: str) -> bytes:
        request = urllib.request.Request(f"http://127.0.0.1:{running.port}/hooks", body.encode(),
                                         slack(body, int(time.time())))
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as answer:
            return answer.read()
    challenge = json.dumps({"challenge": "3eZé", "type": "url_verification"})
    check_equal(post(running, challenge), 401, "the status without a signature")
    check_equal([ask(challenge), ask("text=high+tide")], ["3eZé".encode(), b""], "answers")
    inlet.finish(place, running, 1)
    check_equal(inlet.rows(place), [{"text": "high tide"}], "rows")
