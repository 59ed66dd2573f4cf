"""For tests/outages: an API with one page that grows, and is down for a while."""
import contextlib
import types

from web_server import serve


@contextlib.contextmanager
def a_polled_api(place):
    records, faults = [], []
    with serve(lambda request: request.answer(503 if faults else 200, "\n".join(records))) as api:
        yield types.SimpleNamespace(
            source=f'job:poll_http{{url = "{api.url}", every = "100ms"}}', env={},
            send=records.append, cut=lambda: faults.append(1), mend=faults.clear)


LINES = [("poll_http", a_polled_api)]
