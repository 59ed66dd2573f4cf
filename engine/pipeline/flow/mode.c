#include "pipeline/flow/mode.h"

#include <stddef.h>

#define ROW(name, clock, input, outputs, syncs, says, ...)                                         \
    [MODE_##name] = {MODE_CLOCK_##clock, MODE_INPUT_##input, MODE_OUTPUTS_##outputs,               \
                     MODE_SYNCS_##syncs, MODE_SAYS_##says,   __VA_ARGS__}

/* clang-format off */
const struct mode modes[MODE_COUNT] = {
    /*                  clock    input     outputs    syncs    says     ends   looks  held frames */
    ROW(LIVE,           MACHINE, SOURCES,  PUBLISHED, CHANGES, ALL,     false, false, false, false),
    ROW(ONCE,           MACHINE, SOURCES,  PUBLISHED, ALL,     ALL,     true,  false, false, false),
    ROW(TEST,           VIRTUAL, GIVEN,    CAPTURED,  ALL,     DOUBTS,  true,  true,  false, false),
    ROW(LIVE_TEST,      VIRTUAL, GIVEN,    CAPTURED,  ALL,     DOUBTS,  false, true,  false, false),
    ROW(REHEARSAL,      VIRTUAL, GIVEN,    CAPTURED,  ALL,     ALL,     true,  true,  false, false),
    ROW(FILE_REHEARSAL, VIRTUAL, SOURCES,  CAPTURED,  ALL,     ALL,     true,  true,  false, false),
    ROW(SAMPLE,         VIRTUAL, SOURCES,  CAPTURED,  ALL,     DOUBTS,  true,  true,  false, false),
    ROW(PROFILE,        MACHINE, SOURCES,  CAPTURED,  ALL,     DOUBTS,  true,  false, false, false),
    ROW(TRIAL,          MACHINE, GIVEN,    CAPTURED,  ALL,     NOTHING, true,  true,  true,  false),
    ROW(PREVIEW,        MACHINE, GIVEN,    CAPTURED,  ALL,     NOTHING, true,  true,  false, false),
    ROW(CURRENT_ROWS,   VIRTUAL, GIVEN,    CAPTURED,  ALL,     NOTHING, true,  true,  false, true),
    ROW(FORK,           MACHINE, RECORDED, FRAMED,    NOTHING, ALL,     false, false, false, false),
};
/* clang-format on */

const char *const mode_names[] = {"live",           "once",   "test",    "live_test", "rehearsal",
                                  "file_rehearsal", "sample", "profile", "trial",     "preview",
                                  "current_rows",   "fork",   NULL};
const char *const mode_clock_names[] = {"machine", "virtual", "manual", NULL};
