# One program for the test_*.c of each layer, such as units_flow for tests/engine/pipeline/flow, and
# one for each kind of room, such as units_connectors. They are found by their names.
pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka)

# What they share: chance, folders, a disk that fails.
file(GLOB TEST_SUPPORT CONFIGURE_DEPENDS engine/*.c)
add_library(testing STATIC ${TEST_SUPPORT})
target_include_directories(testing PUBLIC engine .)
target_link_libraries(testing PUBLIC engine PkgConfig::CMOCKA)

# Each program has the whole engine in it.
find_program(MOLD mold)
if(MOLD AND NOT CMAKE_CROSSCOMPILING)
   add_link_options(-fuse-ld=mold)
endif()

file(GLOB_RECURSE UNIT_TESTS CONFIGURE_DEPENDS engine/test_*.c connectors/test_*.c
   formats/test_*.c operators/test_*.c)
list(APPEND UNIT_TESTS ${CMAKE_CURRENT_SOURCE_DIR}/engine/pipeline/state/failing_calls.c)
# librdkafka makes its threads with thrd_create, and ThreadSanitizer crashes in those.
if(TIDEMILL_SANITIZE STREQUAL "thread")
   list(FILTER UNIT_TESTS EXCLUDE REGEX "/kafka/|/(cluster/test_|test_kafka)[a-z_]*\\.c$")
   list(FILTER UNIT_TESTS EXCLUDE REGEX "/test_(cluster_instance|shard_times)\\.c$")
endif()
add_custom_target(units)
foreach(source ${UNIT_TESTS})
   file(RELATIVE_PATH path ${CMAKE_CURRENT_SOURCE_DIR} ${source})
   string(REGEX MATCH "^(engine/((pipeline|job|runtime|change|observe)/)?)?([a-z]+)" _ ${path})
   set(above "tests/${CMAKE_MATCH_1}")
   set(target units_${CMAKE_MATCH_4})
   if(NOT TARGET ${target})
      # With the Lua half and the exports, a test can run jobs: engine/job_world.h
      add_executable(${target} units/main.c $<TARGET_OBJECTS:embedded>)
      target_compile_definitions(${target} PRIVATE UNITS_FOLDER="${above}")
      target_link_libraries(${target} PRIVATE testing
         -Wl,--whole-archive engine -Wl,--no-whole-archive)
      set_target_properties(${target} PROPERTIES ENABLE_EXPORTS ON)
      target_compile_options(${target} PRIVATE -O0) # it runs for less time than optimizing takes
      add_dependencies(units ${target})
   endif()
   add_grouped_sources(${target} ${source})
endforeach()
# connectors/files/source/rotating_log.h changes files between two calls of the engine.
if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/connectors/files)
   wrap_functions(units_connectors file_read statx readdir)
endif()

# Fuzzed functions: by default with a main that runs the corpus; with libFuzzer for tools/fuzz.
option(TIDEMILL_FUZZ "link the fuzzed functions with libFuzzer (clang)" OFF)
file(GLOB FUZZED CONFIGURE_DEPENDS fuzz/fuzz_*.c */*/fuzz_*.c)
add_custom_target(fuzzed)
foreach(source ${FUZZED})
   get_filename_component(target ${source} NAME_WE)
   add_executable(${target} ${source} $<$<NOT:$<BOOL:${TIDEMILL_FUZZ}>>:fuzz/replay.c>)
   target_include_directories(${target} PRIVATE .)
   target_link_libraries(${target} PRIVATE testing)
   add_dependencies(fuzzed ${target})
   if(TIDEMILL_FUZZ)
      target_link_options(${target} PRIVATE -fsanitize=fuzzer)
   endif()
endforeach()
# This one runs the Lua half, which finds the engine's functions by their names.
target_link_libraries(fuzz_marshal PRIVATE embedded
   -Wl,--whole-archive engine -Wl,--no-whole-archive)
set_target_properties(fuzz_marshal PROPERTIES ENABLE_EXPORTS ON)

# The client of S3 as a command, for connectors/s3/test_client.py.
add_executable(s3_client units/s3_client.c)
target_link_libraries(s3_client PRIVATE engine)

add_subdirectory(fake_kafka)
add_subdirectory(sim)
