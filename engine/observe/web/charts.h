/*
 * The charts of a job. The publishing thread adds rows to a chart and then posts its JSON; the loop
 * only reads what was posted. So a large batch does not make the loop wait.
 *
 * A chart is known by its settings: it outlives a reload that does not change them. The threshold
 * does not count as a setting here, since only the page draws it.
 */
#pragma once

#include <pthread.h>

#include "pipeline/output/output.h"

struct charts_slot {
    struct arena arena;
    struct settings settings;
    struct chart *chart; /**< only the publishing thread uses it */
    struct buffer json;
    uint64_t version; /**< of the charts, when the JSON was posted; 0: the place is free */
};

struct charts {
    pthread_mutex_t lock;
    uint64_t version;
    struct charts_slot places[LIMIT_OUTPUTS_MAX];
};

void charts_init(struct charts *b);
void charts_deinit(struct charts *b);

/**
 * Add the rows of a manifest.
 * @return 0, or why they cannot be read.
 * @thread the publishing thread
 */
int charts_show(struct charts *b, const struct publication *p, struct error *e);

/**
 * Append a JSON list of the script's charts that changed since a version.
 * @param version  0 for all; gets the current version  @return whether any chart has changed
 */
bool charts_write(struct charts *b, const struct graph *g, uint64_t *version, struct buffer *into);

/** Forget the charts that a script does not have. Nothing may be publishing.
 *  @return whether there were any */
bool charts_prune(struct charts *b, const struct graph *g);

/** Append each chart's settings and rows. No rows may be added meanwhile. */
void charts_save(const struct charts *b, struct buffer *into);
void charts_restore(struct charts *b, struct reader *from);
