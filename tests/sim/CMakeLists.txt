# The whole engine, with the functions that WRAP defines in place of the system's (system/wrap.h).
file(GLOB_RECURSE SOURCES CONFIGURE_DEPENDS *.c)
add_executable(sim ${SOURCES} $<TARGET_OBJECTS:embedded>)
target_include_directories(sim PRIVATE .)
target_compile_definitions(sim PRIVATE SIM_FOLDER="${CMAKE_CURRENT_SOURCE_DIR}"
   SIM_BUILD="${PROJECT_BINARY_DIR}" SIM_CASES="${CMAKE_CURRENT_BINARY_DIR}")
target_link_libraries(sim PRIVATE fake_kafka testing
   -Wl,--whole-archive engine -Wl,--no-whole-archive)
set_target_properties(sim PROPERTIES ENABLE_EXPORTS ON)

foreach(source ${SOURCES})
   file(STRINGS ${source} lines REGEX "^WRAP\\(")
   foreach(line ${lines})
      string(REGEX REPLACE "^WRAP\\([^,]+, ([a-z0-9_]+).*" "\\1" name "${line}")
      wrap_functions(sim ${name})
      set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${source})
   endforeach()
endforeach()
