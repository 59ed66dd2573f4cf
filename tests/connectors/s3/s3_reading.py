"""A job that reads in/ of a bucket, and writes to the folder out."""
import json

import oracle
from control import wait_for_job
from harness import DEBUG, check, wait_until

LIST, FETCH = r"^GET [^?]*\?.*list-type", r"^GET [^?]*$"


def lines(*values):
    return "".join(f"{value}\n" for value in values).encode()


class Reader:
    def __init__(self, place, url, env, options='format = "text"', steps="", more=""):
        self.place, self.url, self.env, self.running = place, url, env, None
        self.write(options, steps, more)

    def write(self, options='format = "text"', steps="", more=""):
        self.place.write("job.lua", f"""
local mill = require "tidemill"
local job = mill.job("job", {{ batch = "50ms", workers = 2, max_error_ratio = 1 }})
job:file_stream("{self.url}/in/", {{
   endpoint = "{self.env['AWS_ENDPOINT_URL']}", poll = "100ms", {options} }})
   {steps}:to_files("out")
{more}
return job
""")

    def command(self, *arguments, **env):
        return self.place.run(*arguments, program=DEBUG, env={**self.env, **env})

    def once(self, *more, **env):
        return self.command("run", "--once", *more, "job.lua", **env)

    def start(self, *more, **env):
        self.running = self.place.start("run", *more, "job.lua", program=DEBUG,
                                        env={**self.env, **env})
        return self.running

    def stop(self):
        return self.running.signal(15).wait().exits(0)

    def rows(self, folder="out"):
        path = self.place / folder
        text = oracle.part_bytes(path) if path.exists() else b""
        return json.loads(b"[" + b",".join(text.splitlines()) + b"]")

    def wait_for_rows(self, count, folder="out"):
        def has_them():
            check(self.running.is_running(), "the job has ended: {}", self.running.err())
            return len(self.rows(folder)) >= count
        wait_until(has_them, f"{folder} has {count} rows")

    def stats(self):
        wait_for_job(self.place / ".tidemill/job")
        return json.loads(self.command("stats", "job", "--json").exits(0).out)

    def copies(self):
        return list((self.place / ".tidemill/job/spill").iterdir())
