"""MinIO on loopback, and its buckets as boto3 sees them. Without MinIO, the test is skipped.

    bucket = Bucket()            a new one, on the server that tests share
    place.run(..., env=bucket.env), bucket.url, bucket.objects(), bucket.open_uploads()
    with Store() as server:      a test's own: Bucket(server), server.kill(), server.start()

Store is Minio, or Seaweed if TIDEMILL_TEST_SEAWEEDFS has the path of its program `weed`.
proxy.py adds faults.
"""
import concurrent.futures
import contextlib
import functools
import http.client
import itertools
import json
import os
import shutil
import subprocess
import threading

import boto3
import botocore.config
import botocore.exceptions
import botocore.handlers

import servers
from harness import REPOSITORY, Skip, check, wait_until
from servers import HOST

KEY_ID, SECRET = "AKIDOFTHETESTS", "not/a+real=secret"

# A test that forgets its `env` finds a closed port of ours, and not AWS or the user's account.
CLOSED = servers.reserve_port()
for variable in list(os.environ):
    if variable.startswith(("AWS_", "MINIO_")):
        del os.environ[variable]
os.environ.update(AWS_ENDPOINT_URL=f"http://{HOST}:{CLOSED.getsockname()[1]}",
                  AWS_EC2_METADATA_DISABLED="true", AWS_CONFIG_FILE=os.devnull,
                  AWS_SHARED_CREDENTIALS_FILE=os.devnull)

PARENT = concurrent.futures.ThreadPoolExecutor(1)  # a server ends with the thread that started it
BOTO_LOCK = threading.Lock()
NUMBERS = itertools.count(1)
WEED = os.environ.get("TIDEMILL_TEST_SEAWEEDFS")


@functools.cache
def fetch_minio():
    return subprocess.run([REPOSITORY / "tools/conda", "minio"], capture_output=True, text=True)


class S3Server(servers.Server):
    env: dict[str, str] = {}

    def __init__(self, region=None):
        super().__init__()
        self.region, self.endpoint = region, f"http://{HOST}:{self.port}"
        self.client = self.connect("s3")
        # After "Expect: 100-continue" with an empty body, this boto3 misreads the next answer.
        self.client.meta.events.unregister("before-call.s3", botocore.handlers.add_expect_header)

    def connect(self, service):
        config = botocore.config.Config(s3={"addressing_style": "path"}, proxies={})
        with BOTO_LOCK:
            return boto3.client(service, self.region or "us-east-1", endpoint_url=self.endpoint,
                                aws_access_key_id=KEY_ID, aws_secret_access_key=SECRET,
                                config=config)

    def spawn(self, command):
        env = {"PATH": os.environ["PATH"], "HOME": str(self.folder), **self.env}
        with open(self.folder / "log", "wb") as log:
            return subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *command], cwd=self.folder,
                                    stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=env)

    def is_ready(self) -> bool:
        raise NotImplementedError

    def start(self):
        def has_started() -> bool:
            check(self.process.poll() is None, "the server does not start: {!r}", self.log())
            return self.is_ready()
        self.process = PARENT.submit(self.spawn, self.command()).result()
        wait_until(has_started, "the server is ready", servers.START_S, 0.05)
        return self


class Minio(S3Server):
    def __init__(self, region=None):
        """@param region: it then refuses requests that are signed for another"""
        if not shutil.which("minio") and fetch_minio().returncode != 0:
            raise Skip(fetch_minio().stderr.strip())
        super().__init__(region)
        self.env = {"MINIO_UPDATE": "off", "MINIO_BROWSER": "off", "MINIO_CALLHOME_ENABLE": "off",
                    "MINIO_ROOT_USER": KEY_ID, "MINIO_ROOT_PASSWORD": SECRET,
                    "MINIO_SITE_REGION": region or ""}

    def command(self):
        program = shutil.which("minio") or fetch_minio().stdout.strip() + "/bin/minio"
        return [program, "server", "--address", f"{HOST}:{self.port}", "data"]

    def is_ready(self):
        with contextlib.closing(http.client.HTTPConnection(HOST, self.port)) as connection:
            with contextlib.suppress(OSError):
                connection.request("GET", "/minio/health/cluster")
                return connection.getresponse().status == 200
        return False


class Seaweed(S3Server):
    """SeaweedFS: its master, volume server, filer and S3 gateway, in one process."""

    def __init__(self) -> None:
        super().__init__()
        names = [f"{part}.port{kind}" for part in ("master", "volume", "filer", "s3")
                 for kind in ("", ".grpc")]
        self.holders = {name: self.holder if name == "s3.port" else servers.reserve_port()
                        for name in names}
        user = {"name": "tests", "actions": ["Admin", "Read", "Write", "List"],
                "credentials": [{"accessKey": KEY_ID, "secretKey": SECRET}]}
        (self.folder / "users.json").write_text(json.dumps({"identities": [user]}))

    def command(self) -> list[str]:
        """Each bucket takes several volumes."""
        ports = [f"-{name}={holder.getsockname()[1]}" for name, holder in self.holders.items()]
        return [os.path.abspath(WEED or ""), "server", "-s3", f"-dir={self.folder}", f"-ip={HOST}",
                f"-ip.bind={HOST}", "-master.telemetry=false", "-master.peers=none",
                "-s3.config=users.json", "-s3.port.iceberg=0", "-volume.max=5000",
                "-master.volumeSizeLimitMB=1000", "-filer.localSocket=filer.sock",
                "-s3.localSocket=s3.sock", *ports]

    def is_ready(self) -> bool:
        with contextlib.suppress(botocore.exceptions.BotoCoreError, botocore.exceptions.ClientError):
            if "ready" not in [bucket["Name"] for bucket in self.client.list_buckets()["Buckets"]]:
                self.client.create_bucket(Bucket="ready")
            self.client.put_object(Bucket="ready", Key="a", Body=b"a")
            return True
        return False

    def close(self) -> None:
        super().close()
        for holder in self.holders.values():
            holder.close()


Store = Seaweed if WEED else Minio


class Bucket:
    def __init__(self, server=None):
        self.server = server or servers.shared(Store)
        self.client, self.endpoint = self.server.client, self.server.endpoint
        self.name = f"bucket-{next(NUMBERS):05}"
        self.url = f"s3://{self.name}"
        self.env = {"AWS_ENDPOINT_URL": self.endpoint, "AWS_ACCESS_KEY_ID": KEY_ID,
                    "AWS_SECRET_ACCESS_KEY": SECRET}
        self.client.create_bucket(Bucket=self.name)

    def put(self, key, data):
        """@return its ETag"""
        return self.client.put_object(Bucket=self.name, Key=key, Body=data)["ETag"]

    def get(self, key):
        return self.client.get_object(Bucket=self.name, Key=key)["Body"].read()

    def delete(self, key):
        self.client.delete_object(Bucket=self.name, Key=key)

    def keys(self, prefix=""):
        paginator = self.client.get_paginator("list_objects_v2")
        pages = paginator.paginate(Bucket=self.name, Prefix=prefix)
        return [entry["Key"] for page in pages for entry in page.get("Contents", [])]

    def objects(self, prefix=""):
        return {key: self.get(key) for key in self.keys(prefix)}

    def download(self, folder, prefix=""):
        """Each object becomes a file, named by its key without the prefix."""
        for key, data in self.objects(prefix).items():
            path = folder / key[len(prefix):].lstrip("/")
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(data)

    def open_uploads(self):
        """The keys of uploads in parts that are open. MinIO lists all of a bucket only from its
        memory, so after a restart use uploads_on_disk."""
        found = self.client.list_multipart_uploads(Bucket=self.name).get("Uploads", [])
        return sorted(key for key in {upload["Key"] for upload in found} for _ in
                      self.client.list_multipart_uploads(Bucket=self.name, Prefix=key)
                      .get("Uploads", []))

    def uploads_on_disk(self):
        """The open uploads of all the server's buckets, as paths."""
        if isinstance(self.server, Seaweed):
            return self.open_uploads()
        return list(self.server.folder.glob("data/.minio.sys/multipart/*/*/xl.meta"))
