import pytest


@pytest.fixture(params=["mosquitto", "RabbitMQ"])
def broker(request, place):
    """A test that asks for a broker runs against each real one."""
    import mosquitto  # not at the top: `make test` lacks their client
    import rabbitmq
    return mosquitto.Broker(place) if request.param == "mosquitto" else rabbitmq.RabbitMQ()
