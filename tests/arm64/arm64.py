"""Where the programs for arm64 are."""
from harness import REPOSITORY

PROGRAM = str(REPOSITORY / "build/arm64/tidemill")
DEBUG = str(REPOSITORY / "build/arm64-debug/tidemill")  # has failpoints
LUAJIT = str(REPOSITORY / "build/arm64/luajit/bin/luajit")
