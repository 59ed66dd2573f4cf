"""The commands and drop-ins of the manual, taken from its pages."""
import re

from harness import REPOSITORY

PARTS = re.compile(r"^#+ ([^\n]*)|^```(\w+)\n(.*?)^```$", re.M | re.S)


class Page:
    def __init__(self, name):
        self.text = (REPOSITORY / name).read_text()
        self.blocks, self.used = {}, set()
        for heading, _, block in PARTS.findall(self.text):
            if heading:
                section, number = heading, 0
            else:
                number += 1
                self.blocks[section, number] = block

    def __call__(self, section, number=1):
        """A fenced block, by the heading above it."""
        self.used.add((section, number))
        return self.blocks[section, number]

    def file(self, name):
        """A block that has a file's name after its language."""
        return re.search(rf"^```\w+ {re.escape(name)}\n(.*?)^```$", self.text, re.M | re.S)[1]

    def unused(self):
        return sorted(set(self.blocks) - self.used)

    def drop_in(self, purpose):
        """The settings in a row of a table, by its first cell."""
        row = re.search(rf"^\| {re.escape(purpose)} \|(.*)", self.text, re.M)[1]
        return "\n".join(["[Service]", *re.findall(r"`(\w+=[^`]*)`", row), ""])


deploying, backing_up, upgrading = (Page(f"docs/guides/operating/{name}.md")
                                    for name in ("deploying", "backups", "upgrading"))
readme = Page("README.md")
