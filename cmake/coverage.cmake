# The build of `make coverage`. It needs clang: its counters can be in a mapped file, so that a job
# which a test kills still counts. gcc writes them only at a normal exit.
target_compile_options(tidemill_flags INTERFACE -fprofile-instr-generate -fcoverage-mapping
   "SHELL:-mllvm -runtime-counter-relocation" -w) # the preset clang is for its warnings
target_link_options(tidemill_flags INTERFACE -fprofile-instr-generate)

# The program gets an instrumented copy of each module in LUA_MODULES.
set(COVERED ${PROJECT_BINARY_DIR}/covered)
set(modules "")
foreach(module ${LUA_MODULES})
   cmake_path(RELATIVE_PATH module BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
   cmake_path(GET module PARENT_PATH folder)
   file(MAKE_DIRECTORY ${COVERED}/${folder})
   list(APPEND modules ${module})
endforeach()
list(TRANSFORM modules PREPEND ${COVERED}/ OUTPUT_VARIABLE LUA_MODULES)
add_custom_command(OUTPUT ${LUA_MODULES}
   COMMAND ${LUAJIT} tests/coverage/instrument.lua ${PROJECT_SOURCE_DIR} ${COVERED} ${modules}
   DEPENDS tests/coverage/instrument.lua ${modules}
   WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} COMMENT "Instrumenting the Lua half" VERBATIM)
add_dependencies(tidemill_abi embedded) # the specs load the copies too
