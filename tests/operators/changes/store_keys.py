"""Reads the keys of a store that is closed, with RocksDB's own library."""
import ctypes
import ctypes.util
import struct
import subprocess

from harness import check

ROCKSDB = ctypes.CDLL(ctypes.util.find_library("rocksdb"))
LOG_PREFIX = b"\xff" * 9  # engine/pipeline/state/recent/change_log.h
REMOVAL = 0x80000000
NAMES_FILE, IS_PACKED = 1, 2  # bits of the first byte of a record


def call(name, *arguments, result=ctypes.c_void_p):
    function = getattr(ROCKSDB, "rocksdb_" + name)
    function.restype = result
    return result(function(*arguments))


def entries(folder, family):
    """@return {key: value} of a column family"""
    options, handles = call("options_create"), (ctypes.c_void_p * 2)()
    error, size = ctypes.c_char_p(), ctypes.c_size_t()
    store = call("open_for_read_only_column_families", options, bytes(folder), 2,
                 (ctypes.c_char_p * 2)(b"default", family), (ctypes.c_void_p * 2)(options, options),
                 handles, 0, ctypes.byref(error))
    check(not error.value, "cannot open the store: {}", error.value)
    cursor = call("create_iterator_cf", store, call("readoptions_create"),
                  ctypes.c_void_p(handles[1]))
    found = {}
    call("iter_seek_to_first", cursor)
    while call("iter_valid", cursor, result=ctypes.c_bool):
        key = ctypes.string_at(call("iter_key", cursor, ctypes.byref(size)), size.value)
        found[key] = ctypes.string_at(call("iter_value", cursor, ctypes.byref(size)), size.value)
        call("iter_next", cursor)
    call("iter_destroy", cursor)
    for handle in handles:
        call("column_family_handle_destroy", ctypes.c_void_p(handle))
    call("close", store)
    return found


def apply_changes(changes, keys):
    at = 0
    while at < len(changes):
        key_size, value_size = struct.unpack_from(">II", changes, at)
        key = changes[at + 8:at + 8 + key_size % REMOVAL]
        (keys.discard if key_size & REMOVAL else keys.add)(key)
        at += 8 + len(key) + value_size


def changes_of(folder, key, record):
    changes = record[1:]
    if record[0] & NAMES_FILE:
        changes = (folder / f"changes-{int.from_bytes(key[len(LOG_PREFIX):], 'big')}").read_bytes()
    if record[0] & IS_PACKED:
        return subprocess.run(["zstd", "-d"], input=changes, stdout=subprocess.PIPE, check=True).stdout
    return changes


def of_state(folder):
    """@return the keys of the tables, after the changes that they do not have yet"""
    keys = set(entries(folder, b"state"))
    for key, record in entries(folder, b"redo").items():
        if key.startswith(LOG_PREFIX):
            apply_changes(changes_of(folder, key, record), keys)
    return sorted(keys)
