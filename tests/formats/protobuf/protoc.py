"""Descriptor sets by protoc, messages by Google's library, and the files of the room's page."""
import pathlib
import re
import subprocess

from google.protobuf import descriptor_pb2, descriptor_pool, message_factory
from google.protobuf.internal import decoder, encoder

PAGE = (pathlib.Path(__file__).resolve().parents[3] / "docs/reference/formats/protobuf.md").read_text()


def make(place, name, text=None):
    """Make NAME.desc. @return a function from the name of a message to its class"""
    if text:
        place.write(f"{name}.proto", text)
    command = re.search(r"^protoc .*", PAGE, re.M)[0].replace("shop", name)
    subprocess.run(command.split(), cwd=place.folder, check=True)
    pool = descriptor_pool.DescriptorPool()
    for file in descriptor_pb2.FileDescriptorSet.FromString((place / f"{name}.desc").read_bytes()).file:
        pool.Add(file)
    factory = message_factory.MessageFactory(pool)
    return lambda message: factory.GetPrototype(pool.FindMessageTypeByName(message))


def shop(place):
    """Write the page's files. @return its two classes"""
    for name, text in re.findall(r"^```\w+ (\S+)\n(.*?)^```$", PAGE, re.M | re.S):
        place.write(name, text)
    find = make(place, "shop")
    return find("shop.Order"), find("shop.Sales")


def rename_item(place):
    make(place, "shop", (place / "shop.proto").read_text().replace("item = 2", "good = 2"))


def join(messages):
    payloads = (m if isinstance(m, bytes) else m.SerializeToString() for m in messages)
    return b"".join(encoder._VarintBytes(len(payload)) + payload for payload in payloads)


def split(data):
    at = 0
    while at < len(data):
        size, at = decoder._DecodeVarint(data, at)
        assert at + size <= len(data)
        yield data[at:at + size]
        at += size


def read(folder, kind):
    return [kind.FromString(payload) for path in sorted(folder.glob("part-*.pb"))
            for payload in split(path.read_bytes())]
