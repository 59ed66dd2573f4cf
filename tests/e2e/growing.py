"""A file that is still being written whenever a job looks at it."""
import subprocess

from harness import REPOSITORY


def environment(place, name, data, step):
    """Of a program for which the file grows into `data`, by `step` bytes at each look."""
    library = place / "growing.so"
    source = REPOSITORY / "tests/e2e/growing.c"
    subprocess.run(["cc", "-shared", "-fPIC", "-o", library, source], check=True)
    return {"LD_PRELOAD": str(library), "GROWING_FILE": str(place / name),
            "GROWING_INTO": str(place.write("grown", data)), "GROWING_STEP": str(step)}
