#include "pipeline/source/recorded_source.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/log.h"
#include "pipeline/source/reader.h"
#include "pipeline/source/source_past.h"

#define NAMES 64 /* how many names of partitions are remembered for messages */

/* A block that a worker has. */
struct out_block {
    uint32_t index; /* in the section */
    void *input;
};

struct recorded_source {
    struct source base;
    struct source_ops ops;
    struct source_report_ops report;
    const struct source_past_ops *kind;
    struct source_finder *finder;
    const char *label;

    struct buffer fed;
    struct section section;
    uint32_t handed;
    struct out_block *out;
    uint32_t out_count;
    uint32_t out_capacity;
    struct error changed; /* set if a block's bytes have changed; else code 0 */

    struct {
        uint64_t partition;
        char *text;
    } names[NAMES];
};

static struct recorded_source *of(struct source *s)
{
    return (struct recorded_source *)s;
}

/* --- finders --- */

static struct source_finder *create_finder(const struct source_past_ops *kind,
                                           const struct source_recorded *where, struct arena *arena)
{
    struct source_finder *f = memory_zero(1, kind->size);
    *f = (struct source_finder){.where = where, .arena = arena};
    return f;
}

static void destroy_finder(const struct source_past_ops *kind, struct source_finder *f)
{
    if (f != NULL && kind->close != NULL) {
        kind->close(f);
    }
    memory_free(f);
}

/* --- blocks in which no record began --- */

/* The input of such a block is not needed: it may be a file that failed to unpack. */
static bool is_empty(const struct source_past_ops *kind, const struct recorded_block *b)
{
    return kind->cuts_bytes && b->next <= b->block.start;
}

static void begin_empty(struct source_reader *r, const struct source_block *block)
{
    (void)r;
    (void)block;
}

static int next_empty(struct source_reader *r, struct source_piece *piece, struct error *e)
{
    (void)r;
    (void)piece;
    (void)e;
    return 0;
}

static struct source_done done_empty(struct source_reader *r)
{
    (void)r;
    return (struct source_done){.next = 0};
}

static const struct source_reader_ops empty_reader = {.size = sizeof(struct source_reader),
                                                      .begin = begin_empty,
                                                      .next = next_empty,
                                                      .done = done_empty};

/* --- a batch --- */

static void give_back(struct recorded_source *s, uint32_t at)
{
    if (s->kind->give_back != NULL && s->out[at].input != NULL) {
        s->kind->give_back(s->finder, s->out[at].input);
    }
    s->out[at] = s->out[--s->out_count];
}

static void abandon(struct source *base)
{
    struct recorded_source *s = of(base);
    while (s->out_count > 0) {
        give_back(s, 0);
    }
    s->handed = 0;
}

/* Joins the blocks for a script that finds other record borders. Batches still end where they did,
 * so a record with lines in two batches becomes two records. */
static void cut_anew(struct recorded_source *s)
{
    section_join_blocks(&s->section);
    if (graph_joins_lines(s->finder->graph)) {
        log_warn_once(
            s->label,
            "fork: %s: its lines were joined differently when they were read; a record that has "
            "lines in two batches counts as two",
            s->label);
    }
}

int source_feed(struct source *base, struct slice section, struct error *e)
{
    struct recorded_source *s = of(base);
    check(base->fed.data != NULL);
    abandon(base);
    error_clear(&s->changed);
    buffer_trim(&s->fed, LIMIT_CHUNK_BYTES);
    int rc = buffer_append(&s->fed, section.data, section.size);
    check(rc == 0);
    base->fed = section.size > 0 ? buffer_slice(&s->fed) : (struct slice){"", 0};
    rc = section_decode(&s->section, section, e);
    if (rc != 0 || s->section.block_count == 0) {
        return rc;
    }
    if (s->section.letter != s->kind->letter) {
        s->section.block_count = 0;
        return section_fail(e);
    }
    s->finder->reads_otherwise =
        s->kind->cuts_bytes && s->section.reading != section_reading(s->finder->graph);
    if (s->finder->reads_otherwise) {
        check(!s->section.blocks[0].is_earlier); /* it was cut for another script */
        cut_anew(s);
    }
    return 0;
}

/* Empty blocks count as one byte, so that their batch runs. */
static int plan(struct source *base, uint64_t bytes_max, uint64_t *bytes, struct error *e)
{
    (void)bytes_max;
    (void)e;
    const struct section *section = &of(base)->section;
    *bytes = 0;
    for (uint32_t i = 0; i < section->block_count; i++) {
        *bytes += section->blocks[i].block.bytes;
    }
    *bytes += *bytes == 0 && section->block_count > 0;
    return 0;
}

static bool is_drained(const struct source *base)
{
    (void)base;
    return true;
}

static int prepare(struct source *base, struct error *e)
{
    const struct error *changed = &of(base)->changed;
    return changed->code == 0 ? 0 : error_set(e, changed->code, "%s", changed->message);
}

static void remember_name(struct recorded_source *s, const struct source_block *block)
{
    size_t at = block->partition % NAMES;
    if (s->names[at].text == NULL || strcmp(s->names[at].text, block->partition_name) != 0) {
        memory_free(s->names[at].text);
        s->names[at].text = memory_text(block->partition_name);
    }
    s->names[at].partition = block->partition;
}

static int next_block(struct source *base, struct source_block *block, struct error *e)
{
    struct recorded_source *s = of(base);
    int rc = prepare(base, e);
    if (rc != 0 || s->handed == s->section.block_count) {
        return rc;
    }
    const struct recorded_block *b = &s->section.blocks[s->handed];
    *block = b->block;
    block->source = base->index;
    block->order = SOURCE_ORDER(base->index, b->block.order);
    block->graph = s->finder->graph;
    block->is_summed = block->is_summed && !s->finder->reads_otherwise;
    block->reader = &empty_reader;
    rc = is_empty(s->kind, b) ? 0 : s->kind->take(s->finder, b, block, e);
    if (rc != 0) {
        return rc;
    }
    remember_name(s, block);
    s->out = memory_room(s->out, s->out_count, &s->out_capacity, sizeof *s->out);
    s->out[s->out_count++] = (struct out_block){s->handed++, block->input};
    return 1;
}

static void block_done(struct source *base, const struct source_block *block,
                       const struct source_done *done)
{
    struct recorded_source *s = of(base);
    uint32_t at = 0;
    while (SOURCE_ORDER(base->index, s->section.blocks[s->out[at].index].block.order) !=
           block->order) {
        at++;
        check(at < s->out_count);
    }
    const struct recorded_block *b = &s->section.blocks[s->out[at].index];
    bool is_same = done->next == b->next && (!block->is_summed || done->sum == b->sum);
    if (!is_same && !b->is_earlier && !s->finder->reads_otherwise && !is_empty(s->kind, b)) {
        error_set(&s->changed, MILL_ENOENT,
                  "%s was changed after the job had read it, between bytes %" PRIu64
                  " and %" PRIu64,
                  block->partition_name, block->start, b->next > 0 ? b->next : block->end);
    }
    give_back(s, at);
}

static int commit_into(struct source *base, struct store_batch *batch, struct error *e)
{
    (void)batch;
    return prepare(base, e);
}

static void committed(struct source *base)
{
    (void)source_feed(base, (struct slice){"", 0}, NULL);
}

static void each_partition(const struct source *base, source_partition_fn fn, void *context)
{
    section_each_partition(&((const struct recorded_source *)base)->section, fn, context);
}

/* --- for people --- */

static uint64_t find_line(struct source *base, const struct reason_location *at, uint64_t bytes_max)
{
    return of(base)->kind->find_line(of(base)->finder, at, bytes_max);
}

static char *name_partition(struct source *base, uint64_t partition)
{
    const struct recorded_source *s = of(base);
    bool is_known = s->names[partition % NAMES].partition == partition;
    return is_known ? memory_text(s->names[partition % NAMES].text) : NULL;
}

/* --- opening and closing --- */

static void close_source(struct source *base)
{
    struct recorded_source *s = of(base);
    abandon(base);
    destroy_finder(s->kind, s->finder);
    section_deinit(&s->section);
    buffer_deinit(&s->fed);
    for (size_t i = 0; i < NAMES; i++) {
        memory_free(s->names[i].text);
    }
    memory_free(s->out);
}

static const struct source_epoch_ops epoch_ops = {.prepare = prepare};

static const struct source_ops recorded_ops = {
    .plan = plan,
    .is_drained = is_drained,
    .next_block = next_block,
    .block_done = block_done,
    .commit_into = commit_into,
    .committed = committed,
    .abandon = abandon,
    .each_partition = each_partition,
    .close = close_source,
    .epoch = &epoch_ops,
};

int recorded_source_open(const struct source_ops *kind, const struct source_options *o,
                         struct source **result, struct error *e)
{
    struct recorded_source *s = memory_zero(1, sizeof *s);
    s->base =
        (struct source){.ops = &s->ops, .index = o->index, .store_id = o->store_id, .fed = {"", 0}};
    s->kind = kind->past;
    s->label = o->label;
    s->ops = recorded_ops;
    s->ops.rank_partition = kind->rank_partition;
    s->ops.report = &s->report;
    s->report = (struct source_report_ops){
        .find_line = s->kind->find_line == NULL ? NULL : find_line,
        .add_location = s->kind->add_location,
        .name_partition = kind->report->name_partition == NULL ? NULL : name_partition,
    };
    buffer_init(&s->fed, SIZE_MAX / 2);
    s->finder = create_finder(s->kind, o->recorded, &s->section.arena);
    s->finder->graph = o->graph;
    int rc = s->kind->open == NULL ? 0 : s->kind->open(s->finder, o, e);
    if (rc != 0) {
        source_close(&s->base);
        return rc;
    }
    *result = &s->base;
    return 0;
}

struct source_finder *recorded_source_finder(struct source *s, const struct source_past_ops **kind)
{
    check(s->fed.data != NULL);
    *kind = of(s)->kind;
    return of(s)->finder;
}

/* --- checking --- */

struct source_checker {
    const struct source_recorded *where;
    struct section section;
    struct source_finder *finders[]; /* indexed like source_kinds */
};

struct source_checker *source_checker_open(const struct source_recorded *where)
{
    size_t count = 0;
    while (source_kinds[count] != NULL) {
        count++;
    }
    struct source_checker *c = memory_zero(1, sizeof *c + count * sizeof(struct source_finder *));
    c->where = where;
    return c;
}

void source_checker_close(struct source_checker *c)
{
    if (c != NULL) {
        for (size_t i = 0; source_kinds[i] != NULL; i++) {
            destroy_finder(source_kinds[i]->past, c->finders[i]);
        }
        section_deinit(&c->section);
        memory_free(c);
    }
}

int source_check(struct source_checker *c, struct source *s, struct slice section, struct error *e)
{
    int rc = section_decode(&c->section, section, e);
    if (rc != 0 || c->section.block_count == 0) {
        return rc;
    }
    size_t k = 0;
    while (source_kinds[k] != NULL && source_kinds[k]->past->letter != c->section.letter) {
        k++;
    }
    if (source_kinds[k] == NULL || (s != NULL && of(s)->kind != source_kinds[k]->past)) {
        return section_fail(e);
    }
    const struct source_past_ops *kind = source_kinds[k]->past;
    if (s == NULL && c->finders[k] == NULL) {
        c->finders[k] = create_finder(kind, c->where, &c->section.arena);
    }
    for (uint32_t i = 0; i < c->section.block_count && rc == 0 && kind->find != NULL; i++) {
        const struct recorded_block *b = &c->section.blocks[i];
        rc = is_empty(kind, b) ? 0 : kind->find(s == NULL ? c->finders[k] : of(s)->finder, b, e);
    }
    return rc;
}
