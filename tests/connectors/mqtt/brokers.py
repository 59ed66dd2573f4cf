"""Tests that run against each real broker."""
import functools
from collections.abc import Callable, Collection, Iterable
from typing import Any

from harness import Place, test
from mosquitto import Broker
from rabbitmq import RabbitMQ

Body = Callable[..., None]


def on_each_broker(each: Iterable[Any] = (None,),
                   but_rabbitmq: Collection[Any] = ()) -> Callable[[Body], Body]:
    """As `test`, for a function that gets a broker after its place."""
    def add(body: Body) -> Body:
        @functools.wraps(body)
        def with_mosquitto(place: Place, *case: Any) -> None:
            body(place, Broker(place), *case)

        @functools.wraps(body)
        def with_rabbitmq(place: Place, *case: Any) -> None:
            body(place, RabbitMQ(), *case)
        with_rabbitmq.__name__ += "_with_RabbitMQ"
        test(with_mosquitto, each=each)
        test(with_rabbitmq, each=[case for case in each if case not in but_rabbitmq])
        return body
    return add
