"""For tests/outages: a server of events that goes on after Last-Event-ID, and is down for a while."""
import contextlib
import threading
import types

from web_server import serve


@contextlib.contextmanager
def a_stream_of_events(place):
    events, changed = [], threading.Condition()
    line = types.SimpleNamespace(env={}, is_down=False)

    def answer(request):
        if line.is_down:
            return request.answer(503)
        given = int(request.headers.get("Last-Event-ID", 0))
        request.answer(200, "retry: 100\n\n", Content_Type="text/event-stream")
        with changed:
            while changed.wait_for(lambda: line.is_down or given < len(events)) and not line.is_down:
                given += 1
                request.wfile.write(f"id: {given}\ndata: {events[given - 1]}\n\n".encode())

    def change(is_down, *texts):
        with changed:
            line.is_down = is_down
            events.extend(texts)
            changed.notify_all()

    with serve(answer) as server:
        line.source = f'job:http_stream{{url = "{server.url}"}}'
        line.send = lambda text: change(line.is_down, text)
        line.cut, line.mend = lambda: change(True), lambda: change(False)
        try:
            yield line
        finally:
            line.cut()


LINES = [("http_stream", a_stream_of_events)]
