"""tests/kafka/test_contract.py asks the same of a real broker."""
import pytest

from programs import folder_of


@pytest.mark.gate
@pytest.mark.needs("debug", "kafka_contract")
def test_the_fake_keeps_the_contract(run_tests):
    run_tests(folder_of("debug") / "tests/fake_kafka/kafka_contract")
