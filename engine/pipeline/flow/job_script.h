/*
 * What a source or an output needs to run the job's script in a Lua state of its own
 * (script/guest.h). All is borrowed from the job.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct job_script {
    const struct embedded_module *modules;
    const struct source_text *source;
    uint64_t memory_max;
    int64_t deadline_ms;
    bool jit_off;
};
