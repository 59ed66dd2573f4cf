"""For tests/outages: a server that listens at another port for a while."""
import contextlib
import types

from jetstream import Nats


@contextlib.contextmanager
def a_stream_of_nats(place):
    servers = [Nats(place).create("IN")]

    def cut():
        servers[0].stop()
        servers.append(Nats(place))

    def mend():
        servers.pop().stop()
        servers[0].start()

    yield types.SimpleNamespace(
        source=f'job:nats{{url = "{servers[0].url}", stream = "IN"}}', env={}, cut=cut, mend=mend,
        send=lambda text: servers[-1].publish("in.a", [text.encode()]))


LINES = [("nats", a_stream_of_nats)]
