cmake_minimum_required(VERSION 3.25)
set(GIVEN_CC "$ENV{CC}") # project() replaces it, but only in a new build folder
project(tidemill VERSION 0.5.0 LANGUAGES C CXX)

option(TIDEMILL_FAILPOINTS "compile the failpoints in: test builds only" OFF)
option(TIDEMILL_TESTS "build the unit tests" ON)
option(TIDEMILL_COVERAGE "count the lines of C and Lua that run (clang)" OFF)
set(TIDEMILL_SANITIZE "" CACHE STRING "sanitizers, e.g. address,undefined or thread")

if(NOT CMAKE_BUILD_TYPE)
   set(CMAKE_BUILD_TYPE Release CACHE STRING "" FORCE)
endif()
set(CMAKE_C_STANDARD 11)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_CXX_STANDARD 17)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
# -g1 has the lines, for backtraces and profiles. For a debugger's variables: -DTIDEMILL_G=-g
set(TIDEMILL_G -g1 CACHE STRING "the compiler's option for debugging information")
foreach(language C CXX)
   set(CMAKE_${language}_FLAGS_RELEASE "-O2 ${TIDEMILL_G}")
   set(CMAKE_${language}_FLAGS_DEBUG "-O1 ${TIDEMILL_G} -DTIDEMILL_DEBUG")
endforeach()
set_property(GLOBAL PROPERTY RULE_LAUNCH_COMPILE
   "\"${PROJECT_SOURCE_DIR}/cmake/keep-warnings\" <OBJECT>")

include(cmake/dependencies.cmake)
include(cmake/unity.cmake)

# --- LuaJIT: one of our own, with patches -------------------------------------------------------
set(TIDEMILL_LUAJIT_FOLDER ${CMAKE_SOURCE_DIR}/build/luajit CACHE PATH "where LuaJIT is built")
set(LUAJIT_FOLDER ${TIDEMILL_LUAJIT_FOLDER})
set(LUAJIT ${CMAKE_CROSSCOMPILING_EMULATOR} ${LUAJIT_FOLDER}/bin/luajit)
# The presets share this LuaJIT, so one with another compiler must not build it again.
if(NOT CMAKE_TOOLCHAIN_FILE)
   set(ENV{CC} "${GIVEN_CC}")
endif()
execute_process(COMMAND ${CMAKE_SOURCE_DIR}/tools/luajit/get ${LUAJIT_FOLDER}
   ${CROSS_PREFIX} ${CMAKE_CROSSCOMPILING_EMULATOR} COMMAND_ERROR_IS_FATAL ANY)
file(GLOB LUAJIT_RECIPE CONFIGURE_DEPENDS tools/luajit/* engine/pipeline/script/jit_settings.h)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${LUAJIT_RECIPE})
add_library(luajit STATIC IMPORTED)
set_target_properties(luajit PROPERTIES IMPORTED_LOCATION ${LUAJIT_FOLDER}/lib/libluajit.a
   INTERFACE_INCLUDE_DIRECTORIES ${LUAJIT_FOLDER}/include)

# --- flags of our own code -------------------------------------------------------------------
add_library(tidemill_flags INTERFACE)
target_include_directories(tidemill_flags INTERFACE engine)
target_compile_definitions(tidemill_flags INTERFACE _GNU_SOURCE
   TIDEMILL_VERSION="${PROJECT_VERSION}")
target_compile_options(tidemill_flags INTERFACE
   -Wall -Wextra -Wpedantic -Wconversion -Wsign-conversion -Wcast-qual -Wwrite-strings
   -Wundef -Wvla -Wdouble-promotion -Wformat=2 -Wswitch-enum -Wimplicit-fallthrough
   -fvisibility=hidden
   $<$<COMPILE_LANGUAGE:CXX>:-fno-exceptions;-fno-rtti>
   $<$<COMPILE_LANGUAGE:C>:-Wstrict-prototypes -Wmissing-prototypes -Wold-style-definition>
   $<$<C_COMPILER_ID:GNU>:-Wlogical-op -Wduplicated-cond -Wduplicated-branches>)
# GCC clears and copies a struct of 100 bytes with `rep`, which takes long to start.
if(CMAKE_C_COMPILER_ID STREQUAL "GNU" AND CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
   target_compile_options(tidemill_flags INTERFACE $<$<CONFIG:Release>:
      -mmemset-strategy=vector_loop:256:noalign,libcall:-1:noalign
      -mmemcpy-strategy=vector_loop:256:noalign,libcall:-1:noalign>)
endif()
# In a group, a variable may hide a static function of another file.
if(TIDEMILL_UNITY)
   target_compile_options(tidemill_flags INTERFACE $<$<C_COMPILER_ID:GNU>:-Wshadow=local>)
else()
   target_compile_options(tidemill_flags INTERFACE -Wshadow)
endif()
# In a group, two files' "static int count;" would be one variable. unity.lua keeps them apart.
target_compile_options(tidemill_flags INTERFACE
   $<$<COMPILE_LANG_AND_ID:C,GNU>:-Werror=redundant-decls>)
# Every machine computes what amd64 does: char has a sign, and a * b + c is rounded twice.
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
   target_compile_options(tidemill_flags INTERFACE -fsigned-char -ffp-contract=off)
endif()
# Only tests need the engine as a shared library. Code for a program alone is faster: exported
# functions may be inlined, and a thread-local variable or memcpy takes no further call.
if(NOT TIDEMILL_TESTS)
   target_compile_options(tidemill_flags INTERFACE -fPIE -fno-plt)
endif()
if(TIDEMILL_FAILPOINTS)
   target_compile_definitions(tidemill_flags INTERFACE TIDEMILL_FAILPOINTS)
endif()
if(TIDEMILL_SANITIZE)
   target_compile_options(tidemill_flags INTERFACE -fsanitize=${TIDEMILL_SANITIZE}
      -fno-omit-frame-pointer -fno-sanitize-recover=all)
   target_link_options(tidemill_flags INTERFACE -fsanitize=${TIDEMILL_SANITIZE})
endif()
target_link_libraries(tidemill_flags INTERFACE luajit libraries)

# --- the rooms: their declarations give the tables of kinds -------------------------------------
file(GLOB DECLARATIONS CONFIGURE_DEPENDS lua/tidemill/*/*/init.lua lua/tidemill/api/declared/*.lua)
set(MADE ${CMAKE_CURRENT_BINARY_DIR}/made)
file(MAKE_DIRECTORY ${MADE}/tidemill)
execute_process(COMMAND ${LUAJIT} cmake/rooms.lua ${PROJECT_SOURCE_DIR} ${MADE} ${DECLARATIONS}
   WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} COMMAND_ERROR_IS_FATAL ANY)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${DECLARATIONS} cmake/rooms.lua
   engine/base/kinds.h)

# --- the engine ------------------------------------------------------------------------------
file(GLOB_RECURSE ENGINE_SOURCES CONFIGURE_DEPENDS engine/*.c engine/*.cc)
set(COMMIT_SOURCES engine/base/disk.c engine/pipeline/state/store_rocksdb.c) # bench/ replaces them
list(JOIN COMMIT_SOURCES | COMMIT_PATTERN)
add_library(engine STATIC ${COMMIT_SOURCES} ${MADE}/kinds.c)
target_link_libraries(engine PUBLIC tidemill_flags)

# Never built: it puts each file into compile_commands.json, for editors and clang-tidy.
add_library(engine_files OBJECT EXCLUDE_FROM_ALL ${ENGINE_SOURCES})
target_link_libraries(engine_files PRIVATE tidemill_flags)

list(FILTER ENGINE_SOURCES EXCLUDE REGEX "/(engine/main\\.c|${COMMIT_PATTERN})$")
add_grouped_sources(engine ${ENGINE_SOURCES})

# The exported functions as a library, for tests of the Lua half outside of the program.
if(TIDEMILL_TESTS)
   add_library(tidemill_abi SHARED EXCLUDE_FROM_ALL $<TARGET_OBJECTS:engine>)
   target_link_libraries(tidemill_abi PRIVATE tidemill_flags)
endif()

# --- the Lua half, inside the program ----------------------------------------------------------
file(GLOB_RECURSE LUA_MODULES CONFIGURE_DEPENDS lua/tidemill/*.lua)
if(TIDEMILL_COVERAGE)
   include(cmake/coverage.cmake)
endif()
list(APPEND LUA_MODULES ${MADE}/tidemill/declarations.lua)
file(GLOB_RECURSE EXAMPLES CONFIGURE_DEPENDS scripts/*)
list(FILTER EXAMPLES EXCLUDE REGEX "/scripts/nexmark/") # not for `tidemill new`
file(GLOB DASHBOARD CONFIGURE_DEPENDS dashboard/*)
set(EMBEDDED ${CMAKE_CURRENT_BINARY_DIR}/embedded_lua.c)
add_custom_command(OUTPUT ${EMBEDDED}
   COMMAND ${LUAJIT} ${CMAKE_CURRENT_SOURCE_DIR}/tools/embed.lua ${CMAKE_CURRENT_SOURCE_DIR}
           ${LUAJIT_FOLDER} ${TIDEMILL_ARGPARSE} ${EMBEDDED} ${LUA_MODULES} ${EXAMPLES}
   DEPENDS tools/embed.lua engine/base/key_ffi.h engine/base/members_ffi.h engine/base/message_ffi.h
           engine/base/number_ffi.h engine/base/document_ffi.h
           engine/base/summary_ffi.h engine/base/text_ffi.h engine/base/tidemill_ffi.h
           engine/base/changes_ffi.h ${LUA_MODULES} ${EXAMPLES} ${DASHBOARD}
   COMMENT "Embedding the Lua half" VERBATIM)

add_library(embedded OBJECT ${EMBEDDED})
target_link_libraries(embedded PRIVATE tidemill_flags)
set_source_files_properties(${EMBEDDED} PROPERTIES COMPILE_OPTIONS -Wno-overlength-strings)

add_executable(tidemill engine/main.c $<TARGET_OBJECTS:embedded>)
target_link_libraries(tidemill PRIVATE
   -Wl,--whole-archive engine -Wl,--no-whole-archive)

# For bench/: the same program, but it syncs nothing and stores nothing.
add_executable(tidemill_no_commit EXCLUDE_FROM_ALL engine/main.c $<TARGET_OBJECTS:embedded>
   ${COMMIT_SOURCES} "$<FILTER:$<TARGET_OBJECTS:engine>,EXCLUDE,/(${COMMIT_PATTERN})\\.o$>")
target_compile_definitions(tidemill_no_commit PRIVATE TIDEMILL_BENCH_NO_COMMIT)
target_link_libraries(tidemill_no_commit PRIVATE tidemill_flags)
add_dependencies(tidemill_no_commit engine)
set_target_properties(tidemill tidemill_no_commit PROPERTIES ENABLE_EXPORTS ON)

include(deploy/install.cmake)

if(TIDEMILL_TESTS)
   add_subdirectory(tests)
endif()
make_groups()

set(TIDEMILL_WANTED "" CACHE STRING "the targets that the chosen tests need: tests/tiers/builds.py")
add_custom_target(wanted)
foreach(target ${TIDEMILL_WANTED})
   if(TARGET ${target}) # the cache may name one that is gone
      add_dependencies(wanted ${target})
   endif()
endforeach()
