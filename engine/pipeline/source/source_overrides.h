/*
 * Overrides (base/overrides.h) that are about some of a source's input, such as --skip-file.
 * They are applied once, before the first poll.
 *
 * @thread the coordinator's
 */
#pragma once

#include "base/buffer.h"
#include "base/overrides.h"
#include "pipeline/source/source.h"

/** @return 1: applied; 0: it changes nothing; MILL_ENOENT: it is not about this source */
static inline int source_apply_override(struct source *s, const struct override *c)
{
    return s->ops->apply_override == NULL ? MILL_ENOENT : s->ops->apply_override(s, c);
}

/** Add the names that an override may refer to, with override_add_name. */
static inline void source_add_override_names(struct source *s, struct buffer *names)
{
    if (s->ops->add_override_names != NULL) {
        s->ops->add_override_names(s, names);
    }
}
