"""What a release has noted of a bucket (tests/released). The bucket's name is stored, so each step
has its own server."""
import json
import sys

from buckets import Bucket, Store
from harness import REPOSITORY

sys.path.append(str(REPOSITORY / "tests/released"))

import events  # noqa: E402
from released import Job, add_tests  # noqa: E402


class FromS3(Job):
    name = "from_s3"

    def step(self, number):
        with Store() as server:
            server.client.create_bucket(Bucket="released")
            for n in range(number + 1):
                lines = "".join(json.dumps(e) + "\n" for e in events.portion(n))
                server.client.put_object(Bucket="released", Key=f"in/n={n}/a.json", Body=lines)
            self.once("--set", f"endpoint={server.endpoint}", env=Bucket(server).env)


add_tests(FromS3)
