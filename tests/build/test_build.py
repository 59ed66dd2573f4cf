"""The files of cmake/: what the build says about missing libraries, and how it groups sources."""
import os
import pathlib
import shutil


import pytest

from harness import REPOSITORY, check, check_equal

LUAJIT = str(REPOSITORY / "build/luajit/bin/luajit")
CC = shutil.which("cc")

pytestmark = [pytest.mark.gate, pytest.mark.needs("release")]


def test_all_libraries_that_are_missing_or_old_are_named(place):
    place.write("pc/rocksdb.pc", "Name: rocksdb\nDescription:\nVersion: 6.11.4\n")
    place.write("root/usr/include/rocksdb/c.h", "")
    end = place.run("-S", REPOSITORY, "-B", "out", f"-DCMAKE_FIND_ROOT_PATH={place / 'root'}",
                    "-DCMAKE_FIND_ROOT_PATH_MODE_INCLUDE=ONLY", program=shutil.which("cmake"),
                    env={"PKG_CONFIG_PATH": str(place / "pc")})
    end.exits(1).says("RocksDB 7.8 or later; 6.11.4 is installed", "msgpack-c 4.0 or later",
                      "libuv 1.44 or later, with uv.h", "libpq 15 or later", "installing.md")


def test_a_cmake_that_is_too_old_is_named(place):
    place.write("bin/cmake", "#!/bin/sh\necho cmake version 3.22.1\n").chmod(0o755)
    end = place.run(program=str(REPOSITORY / "tools/setup"),
                    env={"PATH": f"{place / 'bin'}:{os.environ['PATH']}"})
    end.exits(1).says("cmake 3.25 or later; 3.22.1 is installed", "installing.md")


def test_a_tree_may_be_named_like_one_of_its_folders(place):
    """The Containerfile builds in /source."""
    place.write("list.cmake", f"""set(PROJECT_SOURCE_DIR /source)
        macro(target_include_directories)
        endmacro()
        include("{REPOSITORY}/cmake/unity.cmake")
        add_grouped_sources(engine /source/engine/source/a.c)
        get_property(lines GLOBAL PROPERTY UNITY_LIST)
        message("${{lines}}")""")
    end = place.run("-P", "list.cmake", program=shutil.which("cmake")).exits(0)
    check_equal(end.err, "source engine engine/source/a.c\n", "the list")


def groups_of(place, files, wrapped=()):
    """Groups the files of a little engine. @return the path of what has to be compiled"""
    for name, text in files.items():
        place.write(f"engine/x/{name}", text + "\n")
    lines = [f"source t engine/x/{name}" for name in files if not name.endswith(".h")]
    listing = place.write("list", "\n".join([*lines, *(f"wrap {name}" for name in wrapped)]))
    end = place.run(REPOSITORY / "cmake/unity.lua", place.folder, place.folder, program=LUAJIT,
                    stdin=open(listing))
    return [line.removeprefix("t ") for line in end.exits(0).out.decode().splitlines()]


CONFLICTS = {
    "a variable": "static int count;",
    "the second variable": "static int first, count = 1;",
    "an array": "static _Thread_local char count[2 * sizeof(int)];",
    "an array of structs": "static const struct {\n    int a, b;\n} count[] = {{1, 2}};",
    "a pointer to a function": "static int (*const count)(int a);",
    "a function in two lines": "static void\ncount(void)\n{\n}",
    "a function with an attribute":
        "__attribute__((unused)) static int count(int a)\n{\n    return '}';\n}",
    "after quotes and comments":
        "/* a ' */ static const char *quote = \"\\\" /*\";\nstatic int count; /* b */",
    "a constant": "enum { FIRST = (1, 2), count };",
    "a constant in a struct": "struct outer {\n    enum { count } kind;\n};",
    "a type": "typedef int (*count)(void);",
}


@pytest.mark.parametrize("kind", CONFLICTS)
def test_files_with_the_same_private_name_stay_apart(place, kind):
    files = {"a.c": CONFLICTS[kind], "b.c": "static int count;"}
    check_equal(len(groups_of(place, files)), 2, "groups")


@pytest.mark.parametrize("text", ["int count(void);", "#define count 1", '#include "x/inner.h"'])
def test_a_file_stays_apart_from_a_header_with_its_name(place, text):
    files = {"a.c": "static int count;", "b.c": '#include "b.h"', "b.h": text,
             "inner.h": "extern int count;"}
    check_equal(len(groups_of(place, files)), 2, "groups")


def test_files_whose_headers_have_the_same_struct_stay_apart(place):
    text = "struct pair {\n    int a;\n};"
    files = {"a.c": '#include "a.h"', "b.c": '#include "b.h"', "c.c": '#include "a.h"',
             "a.h": text, "b.h": text}
    check_equal([pathlib.Path(path).name for path in groups_of(place, files)], ["t-rest1.c", "b.c"],
                "what is compiled")


def test_files_in_cpp_share_a_group_unless_their_namespaces_have_one_name(place):
    def source(function, private):
        return (f'extern "C" {{\n#include "x/both.h"\n}}\nvoid {function}()\n{{\n}}\n'
                f"namespace\n{{\nint {private}(int a)\n{{\n}}\n}}")
    files = {"a.cc": source("a", "count"), "b.cc": source("b", "count"), "c.cc": source("c", "sum"),
             "both.h": 'extern "C" {\nvoid a(void);\nvoid b(void);\nvoid c(void);\n}'}
    check_equal([pathlib.Path(path).name for path in groups_of(place, files)],
                ["t-rest1.cc", "b.cc"], "what is compiled")


def test_a_file_that_sets_up_a_header_or_is_wrapped_stays_alone(place):
    files = {"a.c": "#define NDEBUG\n#include <assert.h>", "b.c": "int f(void)\n{\n}", "c.c": "",
             "d.c": ""}
    check_equal([pathlib.Path(path).name for path in groups_of(place, files, ["f"])],
                ["a.c", "b.c", "t-rest1.c"], "what is compiled")


def test_a_group_computes_what_its_files_do(place):
    files = {"a.c": "#define N 1\nint a(void)\n{\n    static int n = N;\n    return n;\n}",
             "b.c": "#ifndef N\n#define N 2\n#endif\nint a(void);\n"
                    "int main(void)\n{\n    static int n = N;\n    return a() + 10 * n;\n}"}
    group, = groups_of(place, files)
    place.run("-Werror", "-I.", group, program=CC).exits(0)
    place.run(program=str(place / "a.out")).exits(21)
    written = pathlib.Path(group).stat().st_mtime_ns
    groups_of(place, files)
    check_equal(pathlib.Path(group).stat().st_mtime_ns, written, "the time of the same group")


def test_warnings_are_kept_until_they_are_mended(place):
    def compile_text(text):
        place.write("a.c", text)
        return place.run("a.o", CC, "-Wall", "-c", "a.c",
                         program=str(REPOSITORY / "cmake/keep-warnings"))
    compile_text("static int idle;").exits(0).says("idle")
    check("idle" in (place / "a.o.warnings").read_text(), "the warning is not kept")
    compile_text("wrong").exits(1).says("error")
    compile_text("int used;").exits(0)
    check(not (place / "a.o.warnings").exists(), "the warning is still there")
