"""Runs the snippets of each page of the documentation.

A fenced block whose info string is "lua NAME", "case NAME" or "python NAME" becomes a file of that
name; one that is "console" is a dialogue: each line that begins with "$ " is a command, what
follows is what it must print (standard output and error together). N stands for a number. All
blocks of a page share a folder.

Links to files of the tree lead somewhere, and each layer of the core has its page in internals.
"""
import contextlib
import os
import re
import select
import subprocess
import tempfile

import pytest

import absent
from harness import RELEASE, REPOSITORY, WAIT_S

pytestmark = [pytest.mark.gate, pytest.mark.needs("release", "tidemill")]
ROOT = str(REPOSITORY)
LINK = re.compile(r"\]\(([^)#\s]+)[^)]*\)")
FENCE = re.compile(r"^```(\S+) ?(\S*)\n(.*?)^```$", re.M | re.S)


def pages_with_dialogues():
    paths = [REPOSITORY / "README.md", REPOSITORY / "CONTRIBUTING.md", *REPOSITORY.glob("docs/**/*.md")]
    return sorted(str(path.relative_to(ROOT)) for path in paths if b"```console" in path.read_bytes())


def lost_links():
    """Links of all pages that lead nowhere, and folders without a page."""
    files = subprocess.run(["git", "ls-files", "-co", "--exclude-standard", "*.md"], cwd=ROOT,
                           stdout=subprocess.PIPE, check=True).stdout.decode().split()
    for page in filter(os.path.exists, (os.path.join(ROOT, name) for name in files)):
        with open(page, encoding="utf-8") as file:
            targets = LINK.findall(FENCE.sub("", file.read()))
        for target in targets:
            path = os.path.join(os.path.dirname(page), target)
            is_deleted = any(room in os.path.normpath(path) for room in absent.ROOMS)
            if ":" not in target and not os.path.exists(path) and not is_deleted:
                yield f"{os.path.relpath(page, ROOT)}: {target} is not there"
    layers = re.search(r"M.LAYERS = \{(.*?)\}", read_text("tests/tidy/places.lua"), re.S)[1]
    for name in re.findall(r'(\w+)"', layers):
        if not os.path.exists(os.path.join(ROOT, f"docs/internals/{name}.md")):
            yield f"docs/internals/{name}.md is not there"


def read_text(path):
    with open(os.path.join(ROOT, path), encoding="utf-8") as file:
        return file.read()


def dialogues(text):
    """The commands of a console block, each with what it must print."""
    command, wanted = None, []
    for line in text.splitlines():
        if line.startswith("$ "):
            if command:
                yield command, wanted
            command, wanted = line[2:], []
        else:
            wanted.append(line)
    if command:
        yield command, wanted


@contextlib.contextmanager
def folder_of_page(page):
    """Gives a new folder, and a pipe for its commands to inherit. The folder is removed when all
    have closed that, for a job may still write after `kill`."""
    with tempfile.TemporaryDirectory() as folder:
        ended, inherited = os.pipe()
        yield folder, inherited
        os.close(inherited)
        if not select.select([ended], [], [], WAIT_S)[0]:
            pytest.fail(f"{page} has left a program running")
        os.close(ended)


def run(command, folder, inherited):
    path = os.pathsep.join([os.path.dirname(RELEASE), "/usr/bin", os.environ["PATH"]])
    done = subprocess.run(["timeout", "--foreground", str(WAIT_S), "bash", "-c", command],
                          cwd=folder, pass_fds=[inherited],
                          env={**os.environ, "PATH": path},
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, check=False)
    return done.stdout.decode().splitlines()


def matches(wanted, came):
    pattern = "\n".join(re.sub(r"\bN\b", r"\\d+", re.escape(line)) for line in wanted)
    return re.fullmatch(pattern, "\n".join(came)) is not None


@pytest.mark.quick
def test_links_lead_somewhere():
    assert list(lost_links()) == []


@pytest.mark.parametrize("page", pages_with_dialogues())
def test_the_commands_of_a_page_print_what_it_shows(page, record_property):
    blocks, failures = FENCE.findall(read_text(page)), []
    if why := absent.reason("".join(body for *_, body in blocks)):
        pytest.skip(why)
    with folder_of_page(page) as (folder, inherited):
        for kind, name, body in blocks:
            if kind in ("lua", "case", "python") and name:
                with open(os.path.join(folder, name), "w", encoding="utf-8") as file:
                    file.write(body)
            for command, wanted in dialogues(body) if kind == "console" else ():
                came = run(command, folder, inherited)
                if matches(wanted, came):
                    record_property("passed", 1)
                else:
                    failures += [f"$ {command}", *(f"  wanted: {line}" for line in wanted),
                                 *(f"  came:   {line}" for line in came)]
    if failures:
        pytest.fail("\n".join(failures), pytrace=False)
