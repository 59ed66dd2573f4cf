"""A time zone or an authority that the machine lacks: the message names what to set."""
import re
import ssl

import pytest

import jobs
from certificates import Authority, Certificate
from web_server import serve

ZONED = {
    "event_time": "lines:event_time(tonumber, {zone = '%s'})",
    "tumbling": "lines:event_time(tonumber):key_by(tostring):tumbling('1d', {zone = '%s'}):count()",
    "syslog": "job:listen('syslog://127.0.0.1:0', {zone = '%s'})",
}
ASKING = {
    "to_http": "lines:to_http{url = '%s', %s}",
    "lookup": "lines:map(function(l) return {id = l} end):lookup('id', {url = '%s/{key}', %s})"
              ":to_stdout()",
}


def write_job(place, body):
    place.write("in/a", "1767225600000\n")
    place.write("job.lua", 'local mill = require "tidemill"\nlocal job = mill.job("job")\n'
                           f'local lines = job:text_file_stream("in")\n{body}\nreturn job\n')


@pytest.mark.gate("tumbling")
@pytest.mark.parametrize("kind", list(ZONED))
def test_a_zone_that_is_not_in_tzdir_names_the_folder_and_the_variable(place, kind):
    def run(zone, folder):
        write_job(place, ZONED[kind] % zone + ":to_stdout()")
        return jobs.run_once(place, env={"TZDIR": folder}).exits(2)

    folder = str(place / "no%szones")
    run("Europe/Oslo", folder).says(f"the folder {re.escape(folder)}, which the variable TZDIR "
                                    'names, has no time zone "Europe/Oslo".*unset it')
    run("+25:00", folder).says("Europe/Copenhagen").says_not("TZDIR")
    run("Europe/Olso", "").says("Europe/Copenhagen").says_not("TZDIR")


@pytest.mark.gate("lookup")
@pytest.mark.parametrize("kind", list(ASKING))
def test_an_unknown_authority_of_a_web_server_names_ca_file(place, kind):
    def run(options):
        write_job(place, ASKING[kind] % (server.url.replace("http:", "https:"), options))
        return jobs.run_once(place, "job.lua", "--fresh")

    def present(name):
        context.load_cert_chain(place / f"{name}.pem", place / f"{name}.key")

    authority = Authority(place)
    authority.issue("old", days=(-9, -1)).write(place, "old")
    place.write("other.pem", Certificate("other", is_authority=True).pem)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    with serve(lambda request: request.answer(200, "{}")) as server:
        accept = server.get_request

        def get_request():
            connection, address = accept()
            return context.wrap_socket(connection, server_side=True), address
        server.get_request = get_request
        present("server")
        run("").exits(1).says("authority is not in the system's list; set ca_file to a PEM file")
        run("ca_file = 'other.pem'").exits(1).says("is not in other.pem; set ca_file")
        run("ca_file = 'ca.pem'").exits(0)
        present("old")
        run("ca_file = 'ca.pem'").exits(1).says("expired").says_not("set ca_file")
