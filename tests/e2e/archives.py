"""Archives of folders, with regular files and folders only.

Files keep their time of change to the nanosecond: a job recognises its input by it.
"""
import decimal
import gzip
import os
import pathlib
import tarfile
from collections.abc import Iterable


def unpack(archive: pathlib.Path, folder: pathlib.Path) -> None:
    """Raises for a link, a device or a path outside the folder."""
    with tarfile.open(archive) as tar:
        for member in tar:
            path = (folder / member.name).resolve()
            data = tar.extractfile(member) if member.isfile() else None
            if not path.is_relative_to(folder.resolve()) or not (data or member.isdir()):
                raise ValueError(f"{archive} must not have {member.name}")
            (path.parent if data else path).mkdir(parents=True, exist_ok=True)
            if data:
                path.write_bytes(data.read())
                ns = int(decimal.Decimal(member.pax_headers.get("mtime", member.mtime)) * 10**9)
                os.utime(path, ns=(ns, ns))


def pack(archive: pathlib.Path, folder: pathlib.Path, paths: Iterable[pathlib.Path]) -> None:
    """@param paths: in the folder; sockets are left out. The archive names no owner"""
    archive.parent.mkdir(parents=True, exist_ok=True)
    with gzip.GzipFile(archive, "wb", mtime=0) as packed, \
            tarfile.open(None, "w", packed, dereference=True) as tar:
        for path in sorted(path for path in paths if path.is_file() or path.is_dir()):
            member = tar.gettarinfo(path, str(path.relative_to(folder)))
            member.uid = member.gid = 0
            member.uname = member.gname = ""
            member.pax_headers = {"mtime": "%d.%09d" % divmod(path.stat().st_mtime_ns, 10**9)}
            if member.isdir():
                tar.addfile(member)
            else:
                with open(path, "rb") as data:
                    tar.addfile(member, data)
