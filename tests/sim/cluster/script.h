/*
 * The versions of a job that a seed deploys.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "instance.h"

struct script {
    uint32_t number; /**< from 1, in the order of their making */
    uint32_t batch_ms;
    uint32_t batch_kib; /**< if it is small, epochs take parts of transactions */
    uint32_t workers;
    bool is_standby;
    bool has_windows;
    bool has_files;
    uint32_t form; /**< of its state */
    uint32_t name; /**< of its state */
    uint32_t was;  /**< its name before; or 0 */
    enum { FAILS_NOWHERE, FAILS_BEFORE_SHUFFLE, FAILS_IN_STATE } fails_at;
    uint32_t fails_from; /**< an event's id */
};

/** Set the text of all versions, and take it over. */
void script_use(char *text);
/** The first one, by chance. */
const struct script *script_create(void);
/** A new one that does the same as another, and does not fail. */
struct script *script_copy(const struct script *s);
/** @return NULL: there is none */
const struct script *script_numbered(uint32_t number);

/** Replace an instance's file. */
void instance_deploy(const struct instance *i, const struct script *s);
/** @return what it runs; NULL: it takes no command now */
const struct script *instance_script(const struct instance *i);
/** For instance.on_reload. */
void script_count_reload(const struct instance_reload *r);
