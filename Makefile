# The commands of this project. `make` builds build/tidemill; the rest is in CONTRIBUTING.md.
.PHONY: all run test test-rest test-all test-slow test-bare coverage bench check setup
.PHONY: install uninstall package image archive release pages docs clean

MAKEFLAGS += --no-print-directory
JOBS := $(shell nproc)
PREFIX ?= /usr/local
DESTDIR ?=

all: setup
	@cmake --preset release >/dev/null
	@cmake --build build -j $(JOBS)

setup:
	@tools/setup

run: all
	build/tidemill run --once --set input=scripts/text scripts/wordcount.lua

test:
	@tools/test quick

test-rest:
	@tools/test rest

test-all:
	@tools/test full

test-slow:
	@tools/test slow

# The lines of C and Lua that the gate reaches. TESTS=full compares it with the full tier.
coverage:
	@tools/coverage $(TESTS)

test-bare:
	@tools/bare $(if $(RELEASE),--release $(RELEASE))

bench: all
	@tools/setup --for-peers
	@bench/run

# What docs/reference takes from the declarations of the rooms.
pages: all
	@build/luajit/bin/luajit tools/pages.lua

# The manual as a site, in build/site.
docs:
	@tools/setup --for-docs
	@tools/site

check:
	@tools/check

# Builds only when nothing is built: root installs what somebody else has made.
install:
	@[ -x build/tidemill ] || $(MAKE) all
	@DESTDIR="$(DESTDIR)" cmake --install build --prefix "$(PREFIX)" --strip >/dev/null
	@rm -f build/install_manifest.txt # root's, and the next one could not write it
	@echo "installed $(DESTDIR)$(PREFIX)/bin/tidemill"

uninstall:
	rm -f "$(DESTDIR)$(PREFIX)/bin/tidemill" "$(DESTDIR)$(PREFIX)/share/man/man1/tidemill.1"
	rm -f "$(DESTDIR)$(PREFIX)/share/bash-completion/completions/tidemill" \
	   "$(DESTDIR)$(PREFIX)/share/fish/vendor_completions.d/tidemill.fish" \
	   "$(DESTDIR)$(PREFIX)"/share/zsh/*/_tidemill
	rm -f "$(DESTDIR)$(PREFIX)/lib/sysusers.d/tidemill.conf" \
	   "$(DESTDIR)$(PREFIX)/lib/systemd/system/tidemill@.service" \
	   "$(DESTDIR)$(PREFIX)"/lib/systemd/system/tidemill-backup@.*
	rm -rf "$(DESTDIR)$(PREFIX)/share/doc/tidemill" "$(DESTDIR)$(PREFIX)/share/tidemill"

# A Debian package of the program, in build/. ARCH=arm64 also works on another machine.
package:
	@tools/package $(ARCH)

# A container image of that package, in build/.
image: ARCH ?= $(shell dpkg --print-architecture)
image: package
	@tools/image "$$(ls -t build/tidemill_*_$(ARCH).deb | head -n 1)" build/tidemill-$(ARCH).tar

# The program with its libraries, for any Linux on x86-64, in build/. It needs micromamba.
archive:
	@tools/archive

# All files of a release and their checksums, in build/release/.
release:
	@tools/release

clean:
	rm -rf build
