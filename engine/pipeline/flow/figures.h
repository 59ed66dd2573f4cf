/*
 * The figures that only one kind of source or output has: counts and gauges by name, and a notice.
 * `stats` and /metrics show the figures; a notice is a trouble (inspect/troubles.h). All zero means
 * no figures. Each call takes a lock, so none is for a single record.
 *
 * @thread any
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define FIGURES_MAX          24
#define FIGURE_NAME_BYTES    48
#define FIGURES_NOTICE_BYTES 512

struct figure {
    char name[FIGURE_NAME_BYTES]; /**< of a-z, 0-9 and _ */
    double value;
    bool is_gauge;
};

struct figures {
    struct figure items[FIGURES_MAX];
    uint32_t count;
    char notice[FIGURES_NOTICE_BYTES];
};

/** Add to a count. @return false: there are too many names, or this one is too long */
bool figures_add(struct figures *f, const char *name, double more);
/** Set a gauge. @return as figures_add */
bool figures_set(struct figures *f, const char *name, double value);
/** Set what a person should know although the connector works. "" ends the notice. */
void figures_notice(struct figures *f, const char *text);

struct figures figures_read(const struct figures *f);
