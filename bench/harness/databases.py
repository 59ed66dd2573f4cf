"""The database servers of the tests, on loopback. They stop when the benchmarks end."""
import atexit
import functools
import runpy
import shutil
from typing import Any

from .places import ROOT


@functools.cache
def server_class(name: str) -> Any:
    return runpy.run_path(str(ROOT / "tests/databases/servers.py"))[name]


def has_postgres() -> bool:
    return bool((server_class("Postgres").programs / "initdb").exists())


def has_redis() -> bool:
    return shutil.which("redis-cli") is not None


def start_postgres() -> tuple[str, list[Any]]:
    """@return its URL, and the psql command that connects to it"""
    server = server_class("Postgres")(settings=["autovacuum=off"])
    atexit.register(server.close)
    url = f"postgres://mill@127.0.0.1:{server.start().port}/postgres"
    return url, [server.programs / "psql", "-XAtq", "-vON_ERROR_STOP=1", url]


def start_redis() -> tuple[int, list[str]]:
    """@return its port, and the redis-cli command that connects to it"""
    server = server_class("Redis")()
    atexit.register(server.close)
    port = server.start().port
    return port, ["redis-cli", "-h", "127.0.0.1", "-p", str(port)]
