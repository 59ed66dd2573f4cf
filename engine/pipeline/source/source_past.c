/* The job's half of source_past.h. recorded_source.c has the fork's. */
#include "pipeline/source/source_past.h"

#include "base/check.h"
#include "pipeline/source/past_kind.h"

struct source_notes {
    struct section section;
    struct buffer details; /* of one block */
    bool has_places;       /* the section has this run's partitions */
};

void source_begin_run(struct source *s, bool is_noted)
{
    if (is_noted && s->notes == NULL) {
        s->notes = memory_zero(1, sizeof *s->notes);
        s->notes->section.letter = s->ops->past->letter;
        buffer_init(&s->notes->details, UINT32_MAX);
    }
    if (is_noted) {
        section_clear_blocks(&s->notes->section);
        s->notes->has_places = false;
    }
    s->is_noted = is_noted;
}

void source_block_done(struct source *s, const struct source_block *block,
                       const struct source_done *done)
{
    if (s->is_noted) {
        struct source_notes *n = s->notes;
        buffer_trim(&n->details, LIMIT_CHUNK_BYTES);
        s->ops->past->describe(s, block, done, &n->details);
        struct recorded_block b = {*block, done->next, done->sum,
                                   .details = buffer_slice(&n->details)};
        section_add_block(&n->section, &b);
        n->section.reading = block->graph == NULL ? 0 : section_reading(block->graph);
        n->has_places = false;
    }
    s->ops->block_done(s, block, done);
}

void source_end_run(struct source *s)
{
    if (!s->is_noted || s->notes->has_places) {
        return;
    }
    const struct source_past_ops *ops = s->ops->past;
    struct section *section = &s->notes->section;
    if (ops->each_moved == NULL || !ops->each_moved(s, section_move_partition, section)) {
        section->run_count = 0;
        s->ops->each_partition(s, section_add_partition, section);
    }
    s->notes->has_places = true;
}

/* Asks for all partitions, not only the moved ones: recording must never change what the job
 * does. */
void source_each_partition(struct source *s, source_partition_fn fn, void *context)
{
    if (!s->is_noted) {
        s->ops->each_partition(s, fn, context);
        return;
    }
    if (!s->notes->has_places) {
        s->notes->section.run_count = 0;
        s->ops->each_partition(s, section_add_partition, &s->notes->section);
        s->notes->has_places = true;
    }
    section_each_partition(&s->notes->section, fn, context);
}

int source_record(struct source *s, struct buffer *section)
{
    if (s->fed.data != NULL) {
        return buffer_append(section, s->fed.data, s->fed.size);
    }
    if (!s->is_noted) {
        return 0;
    }
    check(s->notes->has_places);
    return section_encode(&s->notes->section, section);
}

void source_close(struct source *s)
{
    if (s == NULL) {
        return;
    }
    if (s->notes != NULL) {
        section_deinit(&s->notes->section);
        buffer_deinit(&s->notes->details);
        memory_free(s->notes);
    }
    if (s->ops->close != NULL) {
        s->ops->close(s);
    }
    memory_free(s);
}
