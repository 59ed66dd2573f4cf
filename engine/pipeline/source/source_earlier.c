#include "pipeline/source/source_earlier.h"

#include "pipeline/source/earlier_kind.h"
#include "pipeline/source/recorded_source.h"

int source_earlier_open(struct source *s, struct store *store, struct source_earlier **result,
                        struct error *e)
{
    const struct source_past_ops *kind = NULL;
    struct source_finder *finder = recorded_source_finder(s, &kind);
    struct source_earlier *x = *result = memory_zero(1, kind->earlier->size);
    *x = (struct source_earlier){.kind = kind, .finder = finder, .is_first = true};
    x->section.letter = kind->letter;
    x->section.reading = section_reading(finder->graph);
    return kind->earlier->open(x, store, s->store_id, e);
}

const char *source_earlier_missing(const struct source_earlier *x)
{
    return x->missing;
}

bool source_earlier_has_gap(const struct source_earlier *x)
{
    return x->has_gap;
}

int source_earlier_next(struct source_earlier *x, uint64_t bytes_max, struct buffer *section,
                        struct error *e)
{
    const struct source_earlier_ops *ops = x->kind->earlier;
    section_clear_blocks(&x->section);
    x->room = bytes_max > 0 ? bytes_max : 1;
    int rc = ops->fill == NULL ? 0 : ops->fill(x, e);
    x->is_first = false;
    if (rc != 0 || x->section.block_count == 0) {
        return rc;
    }
    return section_encode(&x->section, section) == 0
               ? 1
               : error_set(e, MILL_ELIMIT, "the list of what a batch reads again is too long");
}

void source_earlier_close(struct source_earlier *x)
{
    if (x == NULL) {
        return;
    }
    if (x->kind->earlier->close != NULL) {
        x->kind->earlier->close(x);
    }
    section_deinit(&x->section);
    memory_free(x->missing);
    memory_free(x);
}
