# One program for each tests/engine/FOLDER/test_*.c; found by their names, listed nowhere. Target
# units_FOLDER builds those of one folder; source/files is source_files.
pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka)

# What they share: chance, folders, a disk that fails.
file(GLOB TEST_SUPPORT CONFIGURE_DEPENDS engine/*.c)
add_library(testing STATIC ${TEST_SUPPORT})
target_include_directories(testing PUBLIC engine)
target_link_libraries(testing PUBLIC engine PkgConfig::CMOCKA)

# There are hundreds of programs, and most have the whole engine in them.
find_program(MOLD mold)
if(MOLD)
   add_link_options(-fuse-ld=mold)
endif()

file(GLOB_RECURSE UNIT_TESTS CONFIGURE_DEPENDS engine/test_*.c)
# librdkafka makes its threads with thrd_create, and ThreadSanitizer crashes in those.
if(TIDEMILL_SANITIZE STREQUAL "thread")
   list(FILTER UNIT_TESTS EXCLUDE REGEX "/(kafka/test_|cluster/test_|test_kafka)[a-z_]*\\.c$")
   list(FILTER UNIT_TESTS EXCLUDE REGEX "/(epoch|run)/test_(exchange|instance|shard_times)\\.c$")
endif()
foreach(source ${UNIT_TESTS})
   get_filename_component(folder ${source} DIRECTORY)
   file(RELATIVE_PATH folder ${CMAKE_CURRENT_SOURCE_DIR}/engine ${folder})
   string(REPLACE "/" "_" folder ${folder})
   get_filename_component(name ${source} NAME_WE)
   string(REPLACE "test_" "" name ${name})
   set(target unit_${folder}_${name})
   add_executable(${target} ${source})
   target_link_libraries(${target} PRIVATE testing)
   # They run jobs, as the program does: engine/job_world.h
   if(folder MATCHES "^(script|receive|stage|start|epoch|cluster|control|run|web|command)$")
      target_sources(${target} PRIVATE $<TARGET_OBJECTS:embedded>)
      target_link_libraries(${target} PRIVATE -Wl,--whole-archive engine -Wl,--no-whole-archive)
      set_target_properties(${target} PROPERTIES ENABLE_EXPORTS ON)
   endif()
   add_test(NAME ${folder}/${name} COMMAND ${target})
   if(NOT TARGET units_${folder})
      add_custom_target(units_${folder})
   endif()
   add_dependencies(units_${folder} ${target})
endforeach()

# Fuzzed functions: by default with a main that runs the corpus; with libFuzzer for tools/fuzz.
option(TIDEMILL_FUZZ "link the fuzzed functions with libFuzzer (clang)" OFF)
file(GLOB FUZZED CONFIGURE_DEPENDS fuzz/fuzz_*.c)
foreach(source ${FUZZED})
   get_filename_component(target ${source} NAME_WE)
   add_executable(${target} ${source} $<$<NOT:$<BOOL:${TIDEMILL_FUZZ}>>:fuzz/replay.c>)
   target_include_directories(${target} PRIVATE .)
   target_link_libraries(${target} PRIVATE testing)
   if(TIDEMILL_FUZZ)
      target_link_options(${target} PRIVATE -fsanitize=fuzzer)
   endif()
endforeach()

# The simulation: little jobs by chance, on a disk and a store that lose power, fill up and fail.
file(GLOB SIM CONFIGURE_DEPENDS sim/*.c)
add_executable(sim ${SIM})
target_include_directories(sim PRIVATE sim)
target_link_libraries(sim PRIVATE testing)
