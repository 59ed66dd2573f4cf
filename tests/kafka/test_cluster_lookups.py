"""A cluster asks once for a key, and its cache moves with the shards."""
import collections

from harness import check_equal
from test_cluster_exchange import Timed
from web_server import serve


def test_cluster_lookups_ask_once_wherever_their_shards_move(place):
    with serve(lambda request: request.answer(200, request.path[-1])) as server:
        server.socket.listen(256)
        job = Timed(place, f'''show("count", events
   :lookup("n", {{ url = "{server.url}/{{key}}", format = "text", ttl = "1h" }}):filter("answer")
   :key_by(function(e) return "k" .. e.answer end):tumbling("1s"):count(), true)''')

        def send(second):
            job.send_events((n, 2000 * second + n, n) for n in range(100))
            job.send_events((key, 2000 * second + 1500, None) for key in range(3))
            for digit in range(10):
                job.expect(digit, 10, 2000 * second)
            job.check()
        job.start("a")
        send(0)
        job.start("b")
        job.wait_for_shares()
        send(1)
        job.stop("a")
        send(2)
        times = collections.Counter(request.path for request in server.requests)
        check_equal((len(times), set(times.values())), (100, {1}), "keys, and requests for each")
