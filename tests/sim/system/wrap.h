/*
 * WRAP defines what the engine gets in place of a function of another file or library.
 * CMakeLists.txt finds the names, and tells the linker.
 */
#pragma once

#define WRAP(type, name, ...)                                                                      \
    __typeof__(name) __wrap_##name, __real_##name;                                                 \
    type __wrap_##name(__VA_ARGS__)

/** The function itself, after its WRAP. */
#define REAL(name) __real_##name
