"""What a release has noted of a bucket (tests/released). The bucket's name is stored, so each step
has its own server."""
import json

from buckets import Bucket, Store


import events
from released import Job, tests_of


class FromS3(Job):
    name = "from_s3"

    def step(self, number):
        with Store() as server:
            server.client.create_bucket(Bucket="released")
            for n in range(number + 1):
                lines = "".join(json.dumps(e) + "\n" for e in events.portion(n))
                server.client.put_object(Bucket="released", Key=f"in/n={n}/a.json", Body=lines)
            self.once("--set", f"endpoint={server.endpoint}", env=Bucket(server).env)


test_a_released_data_directory_goes_on = tests_of(FromS3, needs_server=True)
