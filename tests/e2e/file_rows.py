"""Reads what to_files has written in any form but Parquet, without the program's help."""
import csv
import gzip
import io
import json
import subprocess
import urllib.parse


def parts(folder):
    """By batch, and then by partition."""
    found = [p for p in folder.rglob("part-*") if "/." not in "/" + str(p.relative_to(folder))]
    return sorted(found, key=lambda p: (p.name, p))


def text_of(name, data):
    if name.endswith(".zst"):
        data = subprocess.run(["zstd", "-dc"], input=data, capture_output=True, check=True).stdout
    return (gzip.decompress(data) if name.endswith(".gz") else data).decode()


def partition_of(name):
    pairs = [level.split("=") for level in name.split("/")[:-1] if "=" in level]
    return {urllib.parse.unquote(k): None if v == "__HIVE_DEFAULT_PARTITION__"
            else urllib.parse.unquote(v) for k, v in pairs}


def rows_of(name, data):
    text, last = text_of(name, data), name.rpartition("/")[2]
    if ".csv" in last:
        return list(csv.DictReader(io.StringIO(text, newline="")))
    return [json.loads(line) if ".json" in last else line for line in text.split("\n")[:-1]]


def read(folder):
    """[(partition, row)]"""
    names = [str(p.relative_to(folder)) for p in parts(folder)]
    return [(partition, row) for name, partition in zip(names, map(partition_of, names))
            for row in rows_of(name, (folder / name).read_bytes())]
