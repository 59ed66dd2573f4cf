"""The site of `make docs`: it has all pages, shows them as GitHub does, and needs no other host."""
import functools
import html.parser
import http.server
import os
import pathlib
import re
import subprocess
import threading

import pytest

from browser import Browser
from harness import REPOSITORY

MARKDOWN = re.compile(r"```|\]\([\w./#-]+\)|\|---|\{#|\n[-*] \S")


class Page(html.parser.HTMLParser):
    def __init__(self, path):
        super().__init__()
        self.anchors, self.links, self.loads, self.prose, self.in_code = set(), [], [], "", 0
        self.feed(path.read_text())

    def handle_starttag(self, tag, attributes):
        found = dict(attributes)
        self.anchors.add(found.get("id"))
        self.in_code += tag in ("code", "script", "style")
        if target := found.get("href") or found.get("src"):
            (self.links if tag == "a" else self.loads).append(target)

    def handle_endtag(self, tag):
        self.in_code -= tag in ("code", "script", "style")

    def handle_data(self, data):
        self.prose += "code" if self.in_code else data


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = tmp_path_factory.mktemp("site")
    subprocess.run([REPOSITORY / "tools/site", folder], check=True)
    return folder


@pytest.mark.gate
@pytest.mark.needs("release", "tidemill")
def test_the_site_has_each_page_and_its_links_lead_somewhere(site):
    pages = {path: Page(path) for path in site.glob("**/*.html") if path.name != "404.html"}
    faults = []
    for path, page in pages.items():
        faults += [f"{path}: it shows {text!r}" for text in MARKDOWN.findall(page.prose)]
        for target in page.loads + [link for link in page.links if "://" not in link]:
            name, _, anchor = target.partition("#")
            other = pathlib.Path(os.path.normpath(path.parent / name)) if name else path
            if not other.exists() or anchor and anchor not in pages[other].anchors:
                faults.append(f"{path}: {target} is not there")
    assert faults == []

    navigation = set(pages[site / "index.html"].links)
    manual = {str(page.relative_to(REPOSITORY)) for page in REPOSITORY.glob("docs/**/*.md")}
    wanted = {name.replace("index.md", "names.md").replace("README", "index") for name in manual}
    assert {name.removesuffix("md") + "html" for name in wanted} - navigation == set()


@pytest.mark.gate
@pytest.mark.needs("release", "tidemill")
def test_a_folder_with_other_files_is_left_alone(tmp_path):
    (tmp_path / "mine").write_text("kept")
    done = subprocess.run([REPOSITORY / "tools/site", tmp_path], capture_output=True, text=True, check=False)
    assert (done.returncode, os.listdir(tmp_path)) == (1, ["mine"])
    assert "has other files" in done.stderr


def test_the_search_finds_an_option(site, place):
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=site)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server, Browser(place) as browser:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        browser.open(f"http://127.0.0.1:{server.server_port}/index.html?q=silent_after")
        browser.wait("[...document.querySelectorAll('.md-search-result__link')].map(a => a.href).join()",
                     lambda found: "operators/alerts.html" in found)
        server.shutdown()
