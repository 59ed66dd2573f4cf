"""Receivers that log their input as messages."""
import urllib.request

from released import tests_of
from test_sources import Received


class Influx(Received):
    name = "influx"
    receivers = ("point", "frame")

    def send(self, what, batch):
        running = self.start("--option", f"batch={batch}")
        payload = f"frame {what}".encode()
        self.connect(running, "tcp").sendall(bytes([len(payload)]) + payload)
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        direct.open(f"http://127.0.0.1:{self.port_of(running, 'http')}/write",
                    f'm message="point {what}"'.encode()).close()
        return running


test_a_released_data_directory_goes_on = tests_of(Influx)
