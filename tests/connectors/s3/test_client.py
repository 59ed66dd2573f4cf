"""engine/pipeline/client/s3, as the command of client.c. MinIO judges its signatures, and boto3 what it
reads and writes."""
import http.server
import json
import pathlib
import random
import signal
import ssl
import threading
import time

import pytest

from buckets import HOST, KEY_ID, SECRET, Bucket, Minio
from certificates import Authority
from harness import DEBUG, Skip, check, check_equal, wait_until
from s3_proxy import BUSY, CUT_ANSWER, ETAG, LOST_ANSWER, LOST_REQUEST, NO_MD5, SLOW, Proxy, error
from wrong_clock import Clock

PROGRAM = str(pathlib.Path(DEBUG).parent / "tests/s3_client")
KEYS = ["a b", "day=2024-05-13/x", "a+b", "订单/一.json", "100%2F", "q?a&b#c", "<'\">", "~*(),;:@$",
        "tab\tand\nline", "${secret:AWS_SECRET_ACCESS_KEY}"]
LARGE = random.Random(1).randbytes(9 * 2**20)
OK, UNMET, DOWN, FAILED = "^MILL_OK $", "^S3_UNMET", "^MILL_EDOWN", "^MILL_EFAILED"

pytestmark = pytest.mark.needs("debug", "s3_client")


class Client:
    def __init__(self, place, url, env, **settings):
        self.place, self.url, self.env = place, url, env
        self.settings = {f"s3.{name}": value for name, value in settings.items()}

    def start(self, verb, key, **fields):
        pairs = [f"{name}={value}" for name, value in {**self.settings, **fields}.items()]
        return self.place.start(self.url, verb, key, *pairs, program=PROGRAM, env=self.env)

    def __call__(self, verb, key, **fields):
        return self.start(verb, key, **fields).wait()

    def entries(self, verb, key, **fields):
        """[size, modified, ETag, label, key] of each"""
        lines = self(verb, key, **fields).says(OK).out.decode().split("\0")[:-1]
        return [line.split(" ", 4) for line in lines]

    def keys(self, prefix="", **fields):
        return [entry[4] for entry in self.entries("list", prefix, **fields)]


def test_client_keeps_any_key_as_it_is(place):
    bucket = Bucket()
    s3 = Client(place, f"{bucket.url}/p q=+文/", bucket.env)
    bucket.put("p q=+文x", "beside the folder")
    for key in KEYS:
        s3("put", key, body=key).says(OK)
        check_equal(s3("get", key).out.decode(), key, "what is read")
    check_equal(bucket.objects("p q=+文/"), {f"p q=+文/{k}": k.encode() for k in KEYS}, "objects")
    check_equal(s3.keys(page=3), sorted(KEYS), "the list")
    check_equal(s3.keys("a", start_after="a b"), ["a+b"], "the list after a key")
    check_equal(s3.keys("订", by_folder=True), ["订单/"], "the folders")
    if isinstance(bucket.server, Minio):  # others take such a key
        s3("put", "../out", body="x").says("^MILL_EINVAL")
    s3("put", "k" * 1020, body="x").says("^MILL_EINVAL.*1 to 1024 bytes")
    for key in [*KEYS, "missing"]:
        s3("delete", key).says(OK)
    check_equal(bucket.keys(), ["p q=+文x"], "what is left")


def test_client_reads_ranges_of_one_version(place):
    bucket = Bucket()
    s3 = Client(place, bucket.url, bucket.env)
    for data in b"", b"abcdefgh":
        etag = bucket.put("k", data)
        for offset, size in (0, 0), (0, 3), (2, 3), (5, 0), (5, 99), (8, 0), (20, 1):
            came = s3("get", "k", offset=offset, size=size, if_match=etag).says(OK).out
            check_equal(came, data[offset:][:size or None], "the range")
            s3("get", "k", offset=offset, size=size, if_match='"other"').says(UNMET)
        modified = bucket.client.head_object(Bucket=bucket.name, Key="k")["LastModified"]
        for size, ms, tag, *_ in s3.entries("head", "k") + s3.entries("list", ""):
            check_equal((int(size), int(ms) // 1000, tag), (len(data), modified.timestamp(), etag),
                        "the object")
    s3("head", "none").says("^MILL_ENOENT s3://bucket-.*/none: there is no such object")


@pytest.mark.gate
def test_client_writes_on_conditions(place):
    bucket = Bucket()
    s3 = Client(place, bucket.url, bucket.env)
    etag = s3.entries("put", "k", body="one", if_absent=True)[0][2]
    s3("put", "k", body="two", if_absent=True).says(UNMET, "exists already")
    s3("put", "k", body="three", if_match=etag).says(OK)
    s3("put", "k", body="four", if_match=etag).says(UNMET)
    s3("upload", "k", file=place.write("large", LARGE), if_absent=True).says(UNMET)
    check_equal((bucket.objects(), bucket.open_uploads()), ({"k": b"three"}, []), "the bucket")
    with Proxy(bucket) as proxy:
        proxy.fail(error(404, "NoSuchKey"))  # as AWS does; MinIO would write it
        Client(place, bucket.url, proxy.env)("put", "gone", body="x", if_match=etag).says(UNMET)


@pytest.mark.gate("0")
@pytest.mark.parametrize("size", (0, 8 * 2**20, 8 * 2**20 + 1))
def test_client_uploads_a_file(place, size):
    bucket = Bucket()
    s3 = Client(place, bucket.url, bucket.env)
    s3("upload", "a =+文", file=place.write("f", LARGE[:size]), label="mine", if_absent=True,
       content_type="text/csv").says(OK)
    found = bucket.client.get_object(Bucket=bucket.name, Key="a =+文")
    check(found["Body"].read() == LARGE[:size], "the bytes differ")
    check_equal((found["ContentType"], "-" in found["ETag"], s3.entries("head", "a =+文")[0][3]),
                ("text/csv", size > 8 * 2**20, "mine"), "type, parts and label")


@pytest.mark.parametrize("size", (0, 100, len(LARGE)))
def test_client_writes_to_a_bucket_with_object_lock(place, size):
    """The proxy asks for the checksum as AWS does, and MinIO checks its value."""
    bucket = Bucket()
    with Proxy(bucket) as proxy:
        proxy.fail(NO_MD5, "^PUT")
        Client(place, bucket.url, proxy.env)("upload", "k", file=place.write("f", LARGE[:size])
                                             ).says(OK)
        check_equal(len(proxy.faults), len(set(proxy.faults)) + 1, "requests")
    check(bucket.get("k") == LARGE[:size], "the bytes differ")


@pytest.mark.parametrize("case", ("KMS", "quota", "region"))
def test_client_does_not_blame_the_wrong_right(place, case):
    fault, cause = {
        "KMS": (error(403, "AccessDenied", "User: u is not authorized to perform: kms:Decrypt on"),
                r"need the permission kms:Decrypt \("),
        "quota": (error(403, "QuotaExceeded"), "the server refuses the request.*QuotaExceeded"),
        "region": (error(400, "IllegalLocationConstraintException"), "set region")}[case]
    bucket = Bucket()
    with Proxy(bucket) as proxy:
        proxy.fail(fault)
        Client(place, bucket.url, proxy.env)("put", "k", body="x").says(FAILED, cause)


@pytest.mark.gate
def test_client_leaves_no_upload_open(place):
    bucket = Bucket()
    place.write("f", LARGE)
    with Proxy(bucket) as proxy:
        s3 = Client(place, bucket.url + "/p", proxy.env)
        for fault, pattern in ((LOST_ANSWER, "POST.*uploads"), (BUSY, "partNumber=2"),
                               (error(200, "InternalError"), "POST.*uploadId"),
                               ((200, b"  "), "POST.*uploadId")):
            proxy.fail(fault, pattern)
            s3("upload", "a +文", file="f").says(DOWN)
            check_equal((bucket.keys(), bucket.open_uploads()), ([], []), f"after {fault}")
            proxy.heal()
        proxy.fail(SLOW, "partNumber=2", times=2)
        for number, left in (signal.SIGINT, []), (signal.SIGKILL, ["p/a +文"]):
            proxy.faults.clear()
            running = s3.start("upload", "a +文", file="f")
            wait_until(lambda: proxy.faults, "the second part is sent")
            running.signal(number).wait(may_die=True)
            wait_until(lambda: bucket.open_uploads() == left, f"the open uploads are {left}")
        check(bucket.uploads_on_disk(), "the harness does not see the upload")
        s3("abort", "a +文").says(OK)
        proxy.fail(LOST_ANSWER, "partNumber=2", times=2)
        s3("upload", "a +文", file="f").says(OK)
    check(bucket.get("p/a +文") == LARGE and not bucket.open_uploads(), "the upload is not whole")


def test_client_names_what_a_person_must_mend(place):
    with Minio(region="eu-west-3") as server:
        bucket = Bucket(server)
        good = {**bucket.env, "AWS_REGION": "eu-west-3"}
        for url, env, settings, cause in (
                ("s3://missing", {}, {}, "the bucket does not exist"),
                (bucket.url, {}, {"anonymous": True}, "forbidden; .* need the permission s3:"),
                (bucket.url, {}, {"region": "us-west-1"}, "region eu-west-3, not in us-west-1"),
                (bucket.url, {"AWS_ACCESS_KEY_ID": "NOBODY"}, {}, "not know the access key"),
                (bucket.url, {"AWS_SECRET_ACCESS_KEY": "0ther"}, {}, "the secret key is wrong"),
                (bucket.url, {"AWS_SESSION_TOKEN": "0ther"}, {}, "the session token is wrong"),
                (bucket.url, Clock(place, "-2h").env, {}, r"clock is 1\d\d minutes behind")):
            s3 = Client(place, url, {**good, **env}, **settings)
            for verb in "head", "put", "list", "delete":
                s3(verb, "k", body="x").says(FAILED, cause)
        s3 = Client(place, bucket.url, good)
        s3("put", "k", body="x").says(OK)
        server.kill()
        s3("get", "k").says(DOWN, f"cannot connect to {server.endpoint}")
        server.start()
        s3("get", "k").says(OK)
    Client(place, bucket.url, {})("get", "k").says("^MILL_EINVAL.*no credentials")


@pytest.mark.gate
def test_client_names_the_faults_of_a_server(place):
    bucket = Bucket()
    bucket.put("k", "abcdefgh")
    endless = (b"<ListBucketResult><IsTruncated>true</IsTruncated>"
               b"<NextContinuationToken>a</NextContinuationToken></ListBucketResult>")
    with Proxy(bucket) as proxy:
        for fault, verb, *said in (
                (BUSY, "put", DOWN, "busy.*503 SlowDown"), (LOST_REQUEST, "put", DOWN, "was lost"),
                (CUT_ANSWER, "get", DOWN, "was lost"), (CUT_ANSWER, "list", DOWN, "was lost"),
                ((200, b"<html>Login</html>"), "list", FAILED, "not an S3 response"),
                ((200, b"<html>Login</html>"), "put", FAILED, "not an S3 response"),
                ((200, b""), "head", FAILED, "not an S3 response"),
                ((200, b"<html>Login</html>"), "get", FAILED, "not an S3 response"),
                ((404, b"Not found"), "head", FAILED, "not an S3 response"),
                ((200, b"abcdefgh", ETAG), "get", FAILED, "does not serve ranges"),
                ((200, endless), "list", FAILED, "malformed"),
                (error(400, "Odd", f"a\n{SECRET}"), "get", FAILED, r"Odd: a \*\*\*\)")):
            proxy.fail(fault, times=2 if fault[1] == endless else 1)
            Client(place, bucket.url, proxy.env)(verb, "k", body="x", offset=2).says(*said)
        proxy.fail(SLOW)
        Client(place, bucket.url, proxy.env, timeout_ms=1000)("get", "k").says(DOWN, "slow.* 1 s")


def test_client_verifies_the_certificate(place):
    bucket = Bucket()
    with Proxy(bucket, Authority(place).context("server", ssl.PROTOCOL_TLS_SERVER)) as proxy:
        Client(place, bucket.url, proxy.env)("list", "").says(FAILED, "certificate")
        Client(place, bucket.url, proxy.env, ca_file="ca.pem")("list", "").says(OK)


def session_of(bucket):
    if not isinstance(bucket.server, Minio):
        raise Skip("only MinIO is set up to give temporary keys")
    return bucket.server.connect("sts").assume_role(
        RoleArn="arn:xxx:xxx:xxx:xxxx", RoleSessionName="tests")["Credentials"]


def test_client_takes_secrets_before_variables(place):
    bucket = Bucket()
    keys = session_of(bucket)
    env = {**bucket.env, "AWS_ACCESS_KEY_ID": keys["AccessKeyId"],
           "AWS_SECRET_ACCESS_KEY": keys["SecretAccessKey"],
           "AWS_SESSION_TOKEN": keys["SessionToken"]}
    Client(place, bucket.url, env)("list", "").says(OK)
    env = {"AWS_ACCESS_KEY_ID": "0ther", "AWS_SESSION_TOKEN": "0ther",
           "KEY_FILE": str(place.write("key", SECRET + "\n"))}
    Client(place, bucket.url, env, endpoint=bucket.endpoint, access_key_id=KEY_ID,
           secret_access_key="${secret:KEY}")("list", "").says(OK)


def test_client_keeps_its_token_while_the_file_is_replaced(place):
    bucket = Bucket()
    keys = session_of(bucket)
    token = place.write("token", keys["SessionToken"])
    for key in "ab":
        bucket.put(key, "")
    with Proxy(bucket) as proxy:
        proxy.rule = lambda line: token.unlink(missing_ok=True)
        s3 = Client(place, bucket.url, {**proxy.env, "AWS_ACCESS_KEY_ID": keys["AccessKeyId"],
                                        "AWS_SECRET_ACCESS_KEY": keys["SecretAccessKey"],
                                        "AWS_SESSION_TOKEN_FILE": str(token)})
        check_equal(s3.keys(page=1), ["a", "b"], "keys")
        s3("list", "").says("^MILL_EINVAL.*AWS_SESSION_TOKEN.*cannot read")


def test_client_names_a_key_with_a_line_end(place):
    bucket = Bucket()
    for name, value, what in (("AWS_ACCESS_KEY_ID", KEY_ID, "access key"),
                              ("AWS_SECRET_ACCESS_KEY", SECRET, "secret key"),
                              ("AWS_SESSION_TOKEN", "0ther", "session token")):
        said = Client(place, bucket.url, {**bucket.env, name: value + "\n"})("list", "")
        check(value not in said.says(f"the {what} has a line end").err, "it is shown")


class Metadata(http.server.BaseHTTPRequestHandler):
    """A mock of the services of EC2 and of containers."""

    def do_GET(self):
        roles = "/latest/meta-data/iam/security-credentials/"
        answers = {("PUT", "/latest/api/token", None): "pass", ("GET", roles, "pass"): "role\n",
                   ("GET", roles + "role", "pass"): self.server.keys,
                   ("GET", "/v1/credentials", "of-the-pod"): self.server.keys}
        token = self.headers["X-aws-ec2-metadata-token"] or self.headers["Authorization"]
        body = answers.get((self.command, self.path, token), "")
        self.server.asked += 1
        self.send_response_only(200 if body else 401)
        self.end_headers()
        self.wfile.write(body.encode())

    do_PUT = do_GET


@pytest.mark.gate
def test_client_asks_only_the_metadata_service_that_is_named(place):
    bucket = Bucket()
    keys = session_of(bucket)
    for key in "ab":
        bucket.put(key, "")
    with http.server.HTTPServer((HOST, 0), Metadata) as mock:
        threading.Thread(target=mock.serve_forever, args=(0.05,), daemon=True).start()
        url, mock.asked = f"http://{HOST}:{mock.server_port}", 0
        env = {"AWS_ENDPOINT_URL": bucket.endpoint, "AWS_EC2_METADATA_SERVICE_ENDPOINT": url,
               "AWS_CONTAINER_CREDENTIALS_FULL_URI": url + "/v1/credentials",
               "AWS_CONTAINER_AUTHORIZATION_TOKEN": "of-the-pod"}
        Client(place, bucket.url, env)("list", "").says("no credentials")
        for path, lasts_s, asked in ("", 3600, 3), ("/v1/credentials", 3600, 4), ("/", -1, 10):
            expiry = time.strftime("%FT%TZ", time.gmtime(time.time() + lasts_s))
            mock.keys = json.dumps({**keys, "Token": keys["SessionToken"], "Expiration": expiry},
                                   indent=2, separators=(",", " : "))
            s3 = Client(place, bucket.url, env, metadata_url=url + path)
            check_equal((s3.keys(page=1), mock.asked), (["a", "b"], asked), "keys, and questions")
        s3 = Client(place, bucket.url, env, metadata_url=url + "/other")
        s3("list", "").says(FAILED, "the metadata service gives no credentials: HTTP status 401")
        env.update(AWS_CONTAINER_AUTHORIZATION_TOKEN="", AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE="f")
        s3("list", "").says("AUTHORIZATION_TOKEN.*cannot read f")
        mock.shutdown()
