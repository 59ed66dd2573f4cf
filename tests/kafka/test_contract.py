"""The cases of tests/fake_kafka/contract on a real broker, so that the fake agrees with it."""
import concurrent.futures
import pathlib
import subprocess
import time
import uuid

import pytest

import broker
from confluent_kafka import TopicPartition
from harness import DEBUG, WAIT_S, check, wait_until
from proxy import END_TXN, PRODUCE, Proxy

PROGRAM = pathlib.Path(DEBUG).parent / "tests/fake_kafka/kafka_contract"
JOIN_GROUP = 11
REQUESTS = {"Produce": PRODUCE, "EndTxn(commit)": END_TXN, "JoinGroup": JOIN_GROUP, "SyncGroup": 14}

pytestmark = pytest.mark.needs("debug", "kafka_contract")


def let_broker_take_join(kafka):
    """No answer shows that it has. A broker that stalls does not answer a later request either."""
    with kafka.consumer() as consumer:
        consumer.committed([TopicPartition("any", 0)], WAIT_S)
    time.sleep(2)


def release(kafka, proxy, trap, kind, before):
    wait_until(lambda: proxy.requests[kind] > before, "the request is repeated")
    if kind != JOIN_GROUP:
        trap.release()
        return
    let_broker_take_join(kafka)
    repeated = proxy.requests[kind]
    trap.released.set()
    wait_until(lambda: proxy.requests[kind] > repeated, "the late copy is sent")
    let_broker_take_join(kafka)


def obey(case, kafka, proxy):
    """Cause the faults that a case orders, until it ends. @return its traps"""
    traps = []
    for line in case.stdout:
        order, name = line.split()
        if order in ("serve", "hold"):
            kind = REQUESTS[name]
            before = proxy.requests[kind]
            traps.append(proxy.trap(kind, is_applied=order == "serve", hangs_up=True))
        elif order == "release":
            release(kafka, proxy, traps[-1], kind, before)
        elif order == "delete":
            kafka.delete_topic(name)
        else:
            proxy.refuses = order == "cut"
            if proxy.refuses:
                proxy.drop()
        print(file=case.stdin, flush=True)
    return traps


def find_failure(name):
    kafka, pipe = broker.shared(), subprocess.PIPE
    with Proxy(kafka) as proxy:
        proxy.delay_s = 0.05  # so that several requests are in flight
        command = ["timeout", "300", PROGRAM, name, uuid.uuid4().hex, kafka.address, proxy.address]
        with subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=pipe, text=True) as case:
            traps = obey(case, kafka, proxy)
            said = case.stderr.read()
    if case.returncode != 0:
        return f"{name} ended with {case.returncode}: {said}\n"
    return "" if all(trap.sprung.is_set() for trap in traps) else f"{name} missed its fault\n"


@pytest.mark.gate
def test_a_real_broker_keeps_the_contract_of_the_fake(place):
    names = subprocess.check_output([PROGRAM, "--list"], text=True).split()
    with concurrent.futures.ThreadPoolExecutor(6) as pool:  # they mostly wait
        failures = "".join(pool.map(find_failure, names))
    check(names and not failures, "{}", failures)
