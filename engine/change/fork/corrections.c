#include "change/fork/corrections.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/disk.h"
#include "change/fork/correction.h"
#include "change/fork/draft_file.h"
#include "change/fork/earlier_rows.h"
#include "pipeline/output/output.h"
#include "pipeline/output/remote_notes.h"

#define CHUNK_BYTES ((size_t)256 * 1024)
#define NO_OUTPUT   UINT32_MAX

/* An output of any script, old or new, as its row_view identifies it. */
struct writer {
    uint64_t place;
    uint64_t meaning;
};

/* What is written so far for a compared output. */
struct draft {
    struct corrector *corrector;
    struct draft_file rows;  /* all zero in a preview */
    struct draft_file extra; /* likewise, and in a repair */
};

struct corrections {
    struct comparison *comparison;
    const struct span *span;
    struct corrections_options options;
    const struct comparison_result *compared;
    struct corrections_result result;
    uint64_t *withdrawn; /* row counts, by compared output; NULL: no row was withdrawn */

    struct draft *drafts;
    uint32_t draft_count;
    uint64_t basis; /* basis_of when the drafts began */
    struct draft_file list;

    bool has_looked_back;
    bool trusts_earlier;
    struct earlier_reach reach;
    char *why_unknown; /* why look_back has failed; or NULL */
    struct writer *writers;
    uint32_t writer_count;
    uint32_t writer_capacity;
    /* For each output of the earlier script: the index of a compared output, or NO_OUTPUT. */
    uint32_t *earlier_outputs;
    struct buffer key;
};

struct corrections *corrections_create(struct comparison *comparison, const struct span *span,
                                       const struct corrections_options *options)
{
    struct corrections *c = memory_zero(1, sizeof *c);
    *c = (struct corrections){
        .comparison = comparison,
        .span = span,
        .options = *options,
        .has_looked_back = span->is_from_start,
        .reach = {span->is_from_start, INT64_MAX},
        .key.max = ROW_VIEW_BYTES_MAX,
    };
    return c;
}

static void clear_result(struct corrections_result *r)
{
    for (uint32_t i = 0; i < r->output_count; i++) {
        memory_free(r->outputs[i].path);
        memory_free(r->outputs[i].extra_path);
    }
    memory_free(r->outputs);
    texts_clear(&r->lines);
    texts_clear(&r->revised);
    *r = (struct corrections_result){0};
}

static void forget_drafts(struct corrections *c)
{
    for (uint32_t i = 0; i < c->draft_count; i++) {
        corrector_destroy(c->drafts[i].corrector);
        draft_file_deinit(&c->drafts[i].rows);
        draft_file_deinit(&c->drafts[i].extra);
    }
    memory_free(c->drafts);
    c->drafts = NULL;
    c->draft_count = 0;
    draft_file_deinit(&c->list);
}

void corrections_destroy(struct corrections *c)
{
    if (c == NULL) {
        return;
    }
    clear_result(&c->result);
    forget_drafts(c);
    memory_free(c->withdrawn);
    memory_free(c->why_unknown);
    memory_free(c->writers);
    memory_free(c->earlier_outputs);
    buffer_deinit(&c->key);
    memory_free(c);
}

/* --- outputs that share a table. What another output wrote under a key is not known --- */

static void note_writer(struct corrections *c, const struct row_view *v)
{
    for (const struct writer *w = c->writers; w < c->writers + c->writer_count; w++) {
        if (w->place == v->place && w->meaning == v->meaning) {
            return;
        }
    }
    c->writers = memory_room(c->writers, c->writer_count, &c->writer_capacity, sizeof *c->writers);
    c->writers[c->writer_count++] = (struct writer){v->place, v->meaning};
}

static bool is_shared(const struct corrections *c, const struct row_view *v)
{
    bool has_other = false;
    for (uint32_t i = 0; i < c->writer_count; i++) {
        const struct writer *w = &c->writers[i];
        has_other = has_other || (w->place == v->place && w->meaning != v->meaning);
    }
    return has_other;
}

static bool was_used(const struct corrections *c, const struct row_view *v)
{
    return remote_notes_was_used(&disk_real, c->span->data, v->output.target);
}

/* --- the rows before the span --- */

static void take_script(void *context, const struct fork_script *script)
{
    struct corrections *c = context;
    c->earlier_outputs =
        memory_grow(c->earlier_outputs, (script->output_count + 1) * sizeof *c->earlier_outputs);
    for (uint32_t i = 0; i < script->output_count; i++) {
        struct row_view *v = row_view_create(&script->outputs[i].graph);
        note_writer(c, v);
        c->earlier_outputs[i] = NO_OUTPUT;
        for (uint32_t k = 0; k < c->compared->output_count && row_view_has_keys(v); k++) {
            const struct compared_output *o = &c->compared->outputs[k];
            if (o->after != NULL && o->view->meaning == v->meaning) {
                c->earlier_outputs[i] = k;
            }
        }
        row_view_destroy(v);
    }
}

static int take_rows(void *context, const struct fork_frame *frame, struct error *e)
{
    struct corrections *c = context;
    uint32_t index = c->earlier_outputs[frame->output];
    if (index == NO_OUTPUT) {
        return 0;
    }
    struct row_view *v = c->compared->outputs[index].view;
    struct difference_row row = {.batch = frame->batch.number, .time_ms = frame->batch.time_ms};
    int rc = 0;
    for (struct slice rest = frame->bytes; rc == 0 && row_view_next(v, &rest, &row.bytes);) {
        for (int is_outer = 0; is_outer < 2 && rc == 0; is_outer++) {
            buffer_clear(&c->key);
            if (!(is_outer ? row_view_outer_key : row_view_key)(v, row.bytes, &c->key)) {
                break;
            }
            struct difference_name name = {buffer_slice(&c->key), true, v->merges};
            rc = difference_add(c->compared->rows, COMPARED_FIRST_OUTPUT + index,
                                DIFFERENCE_EARLIER, &name, &row, e);
        }
    }
    return rc;
}

/*
 * Read the rows before the span. If that past cannot be run again, the repair goes on, and lists
 * more keys.
 */
static int look_back(struct corrections *c, struct error *e)
{
    struct earlier_reader reader = {
        take_script, take_rows, c, c->options.has_consent, c->options.rebuild, c->options.watcher};
    int rc = earlier_rows_read(c->span, &reader, &c->reach, e);
    c->has_looked_back = true;
    c->trusts_earlier = rc == 0;
    if (rc != MILL_EREFUSED && rc != MILL_ESCRIPT && rc != MILL_EFAILED) {
        return rc;
    }
    c->reach = (struct earlier_reach){false, INT64_MAX};
    c->why_unknown = memory_text(e->message);
    error_clear(e);
    return 0;
}

/* --- --resend --- */

/*
 * Return whether a word of --resend names this output. "to_http alerts" is also named by either of
 * its two words, and by its target.
 */
static bool is_called(const struct compared_output *o, const char *word)
{
    const char *blank = strchr(o->name, ' ');
    bool is_first = text_starts_with(o->name, word) && o->name + strlen(word) == blank;
    return o->after != NULL && o->view->effect == ROW_ACTS &&
           (strcmp(word, o->name) == 0 || is_first || strcmp(word, o->view->output.kind) == 0 ||
            (*word != '\0' && strcmp(word, o->view->output.target) == 0) ||
            (blank != NULL && strcmp(word, blank + 1) == 0));
}

static bool resends(const struct corrections *c, const struct compared_output *o)
{
    const struct texts *words = c->options.resend;
    bool is_named = false;
    for (uint32_t i = 0; words != NULL && i < words->count; i++) {
        is_named = is_named || is_called(o, words->items[i]);
    }
    return is_named;
}

static int check_word(const struct corrections *c, const char *word, struct error *e)
{
    uint32_t count = 0;
    OWNED char *names = NULL;
    for (uint32_t i = 0; i < c->compared->output_count; i++) {
        const struct compared_output *o = &c->compared->outputs[i];
        count += is_called(o, word);
        if (is_called(o, o->name)) {
            OWNED char *before = names;
            OWNED char *name = text_shell_word(o->name);
            names = before == NULL ? memory_text(name) : text_format("%s, %s", before, name);
        }
    }
    if (count == 1) {
        return 0;
    }
    return names == NULL
               ? error_set(e, MILL_EINVAL,
                           "--resend %s: the script has no webhook and no for_each_batch; other "
                           "outputs are corrected without it",
                           word)
               : error_set(e, MILL_EINVAL, "--resend %s: %s; name one of %s", word,
                           count == 0 ? "no webhook has that name" : "several have that name",
                           names);
}

/* --- drafts --- */

static int write_to(void *file, struct slice bytes, struct error *e)
{
    return draft_file_write(file, bytes, e);
}

static void take_back_from(void *file, struct slice bytes)
{
    draft_file_take_back(file, bytes);
}

static struct correction_sink sink_of(struct draft_file *f)
{
    return (struct correction_sink){f->path == NULL ? NULL : write_to, f, take_back_from};
}

/*
 * Return a number that changes whenever the drafts must begin again, because their rules have
 * changed. For example, a draft may delete a key whose wrong row turns out never to have been sent.
 */
static uint64_t basis_of(const struct corrections *c)
{
    uint64_t sum = c->compared->output_count + c->writer_count + (c->withdrawn != NULL);
    for (uint32_t i = 0; i < c->compared->output_count; i++) {
        const struct compared_output *o = &c->compared->outputs[i];
        sum += (uint64_t)o->is_reshaped + was_used(c, o->view);
    }
    return sum;
}

/* @param folder  NULL: only count */
static void begin_drafts(struct corrections *c, const char *folder, const char *list)
{
    forget_drafts(c);
    c->basis = basis_of(c);
    c->draft_count = c->compared->output_count;
    c->drafts = memory_zero(c->draft_count + 1, sizeof *c->drafts);
    for (uint32_t i = 0; i < c->draft_count; i++) {
        c->drafts[i].corrector = corrector_create();
        if (folder != NULL) {
            OWNED char *path = text_format("%s/%" PRIu32 ".rows", folder, i);
            draft_file_init(&c->drafts[i].rows, path, c->compared->outputs[i].view->framing);
        }
        if (folder != NULL && c->options.rebuild.size > 0) {
            OWNED char *path = text_format("%s/%" PRIu32 ".extra", folder, i);
            draft_file_init(&c->drafts[i].extra, path, c->compared->outputs[i].view->framing);
        }
    }
    if (folder != NULL) {
        draft_file_init(&c->list, list, ROWS_LINES);
    }
}

/* --- all outputs --- */

static struct correction_input input_of(const struct corrections *c, uint32_t index)
{
    const struct compared_output *o = &c->compared->outputs[index];
    bool is_alone = !is_shared(c, o->view);
    return (struct correction_input){
        .difference = c->compared->rows,
        .number = COMPARED_FIRST_OUTPUT + index,
        .view = o->view,
        .name = o->name,
        .is_removed = o->after == NULL,
        /* If only the latest rows are compared, an earlier rebuild may have written the same keys.
         */
        .is_reshaped = o->after != NULL && (o->is_reshaped || o->after->graph.rows_from_ms != 0),
        .is_stopped = !c->span->is_running,
        .resends = resends(c, o),
        .trusts_earlier = is_alone && c->trusts_earlier,
        .knows_all = is_alone && c->reach.is_whole && !was_used(c, o->view),
        .newest_ms = is_alone ? c->reach.newest_ms : INT64_MAX,
    };
}

/* Explain why something stays wrong. @return NULL: no reason is needed. @owns the caller */
static char *reason_of(const struct corrections *c, const struct compared_output *o,
                       const struct correction_counts *counts)
{
    if (o->after == NULL) {
        return memory_text(o->is_changed ? "the new script has another key or form there"
                                         : "the new script does not write there");
    }
    if (counts->missing > 0 && c->options.rebuild.size > 0) {
        return memory_text("a rebuild sends it nothing");
    }
    if (counts->missing > 0) {
        OWNED char *word = text_shell_word(o->name);
        return text_format("to send what is missing, add --resend %s", word);
    }
    if (counts->stale == 0) {
        return NULL;
    }
    if (is_shared(c, o->view)) {
        return memory_text("another output has written there too");
    }
    if (was_used(c, o->view)) {
        return memory_text("there were rows before the job wrote its first");
    }
    return c->why_unknown != NULL
               ? text_format("the past before --since cannot be run again: %s", c->why_unknown)
               : memory_text("the kept past does not show which rows it had before");
}

/*
 * Return whether wrong rows may still be in the backlog, which is known only once the job is held.
 */
static bool may_be_withdrawn(const struct corrections *c, const struct compared_output *o,
                             const struct correction_counts *counts)
{
    return c->list.path == NULL && c->options.rebuild.size == 0 && o->before != NULL &&
           counts->extra + counts->stale > 0 &&
           (o->view->effect == ROW_ACTS || output_ops_of(&o->view->output)->remote != NULL);
}

static void describe(struct corrections *c, uint32_t index, const struct correction_counts *counts)
{
    const struct compared_output *o = &c->compared->outputs[index];
    uint64_t withdrawn = c->withdrawn == NULL ? 0 : c->withdrawn[index];
    struct texts *lines = withdrawn > 0 ? &c->result.revised : &c->result.lines;
    if (withdrawn > 0) {
        texts_add(lines, text_format("%s: %" PRIu64 " %s withdrawn from its backlog", o->name,
                                     withdrawn, withdrawn == 1 ? "row is" : "rows are"));
    }
    OWNED char *what = correction_describe(counts);
    if (may_be_withdrawn(c, o, counts)) { /* `what` ends with the rows that stay */
        OWNED char *sure = what;
        what = text_format("%s, unless still in its backlog", sure);
    }
    if (what != NULL) {
        OWNED char *why = reason_of(c, o, counts);
        texts_add(lines, text_format("%s: %s%s%s", o->name, what, why == NULL ? "" : "; ",
                                     why == NULL ? "" : why));
    } else if (o->after != NULL && o->view->effect == ROW_SHOWS &&
               difference_size(&o->counts) > 0) {
        texts_add(lines, text_format("%s: shows what it has until newer rows replace it", o->name));
    } else if (c->options.rebuild.size > 0 && o->after != NULL && !o->after->graph.is_left_out) {
        texts_add(lines, text_format("%s: gets no correction", o->name));
    }
    if (o->after != NULL && o->after->graph.rows_from_ms != 0) {
        texts_add(lines, text_format("%s: its earlier rows stay as the old script wrote them; "
                                     "`tidemill reload --since WHEN` corrects those too",
                                     o->name));
    }
}

/* @param needs_earlier  out: set if a look back may help */
static int correct_output(struct corrections *c, uint32_t index, bool is_last, bool *needs_earlier,
                          struct error *e)
{
    const struct compared_output *o = &c->compared->outputs[index];
    struct draft *d = &c->drafts[index];
    const char *path = d->rows.path;
    struct correction_input in = input_of(c, index);
    struct correction_counts counts;
    in.rows = sink_of(&d->rows);
    in.list = sink_of(&c->list);
    in.extra = sink_of(&d->extra);
    int rc = corrector_run(d->corrector, &in, is_last, &counts, e);
    rc = rc == 0 && path != NULL ? draft_file_settle(&d->rows, false, e) : rc;
    if (rc == 0 && counts.rows > 0) {
        struct correction *own = &c->result.outputs[o->after - c->compared->script->outputs];
        own->row_count = counts.rows;
        own->path = path == NULL ? NULL : memory_text(path);
    }
    rc = rc == 0 && d->extra.path != NULL ? draft_file_settle(&d->extra, false, e) : rc;
    if (rc == 0 && counts.extra > 0 && o->after != NULL) {
        c->result.outputs[o->after - c->compared->script->outputs].extra_path =
            memory_text(d->extra.path);
    }
    c->result.listed += counts.stale + counts.extra + counts.missing;
    *needs_earlier =
        *needs_earlier || (counts.stale > 0 && !in.is_removed && !is_shared(c, o->view));
    describe(c, index, &counts);
    return rc;
}

static int correct_all(struct corrections *c, const char *folder, const char *list, bool is_last,
                       bool *needs_earlier, struct error *e)
{
    clear_result(&c->result);
    int rc = comparison_result(c->comparison, &c->compared, e);
    if (rc != 0 || c->compared->script == NULL) {
        return rc;
    }
    const struct fork_script *script = c->compared->script;
    c->result.outputs = memory_zero(script->output_count + 1, sizeof *c->result.outputs);
    c->result.output_count = script->output_count;
    for (uint32_t i = 0; i < script->output_count; i++) {
        c->result.outputs[i].number = script->outputs[i].number;
    }
    for (uint32_t i = 0; i < c->compared->output_count; i++) {
        note_writer(c, c->compared->outputs[i].view);
    }
    for (uint32_t i = 0; c->options.resend != NULL && i < c->options.resend->count && rc == 0;
         i++) {
        rc = check_word(c, c->options.resend->items[i], e);
    }
    if (folder == NULL || c->list.path == NULL || c->basis != basis_of(c)) {
        begin_drafts(c, folder, list);
    }
    for (uint32_t i = 0; i < c->draft_count && rc == 0; i++) {
        rc = correct_output(c, i, is_last, needs_earlier, e);
    }
    return rc == 0 && folder != NULL ? draft_file_settle(&c->list, true, e) : rc;
}

int corrections_preview(struct corrections *c, const struct corrections_result **result,
                        struct error *e)
{
    bool needs_earlier = false;
    int rc = correct_all(c, NULL, NULL, true, &needs_earlier, e);
    if (rc == 0 && needs_earlier && !c->has_looked_back) {
        rc = look_back(c, e);
        rc = rc == 0 ? correct_all(c, NULL, NULL, true, &needs_earlier, e) : rc;
    }
    *result = &c->result;
    return rc;
}

int corrections_draft(struct corrections *c, const char *folder, const char *list, struct error *e)
{
    int rc = correct_all(c, folder, list, false, &(bool){false}, e);
    return rc == 0 ? difference_mark(c->compared->rows, e) : rc;
}

int corrections_finish(struct corrections *c, const char *folder, const char *list,
                       const struct corrections_result **result, struct error *e)
{
    *result = &c->result;
    return correct_all(c, folder, list, true, &(bool){false}, e);
}

/* --- rows that were never sent --- */

static int unsend_file(struct corrections *c, uint32_t index, struct disk_file *file,
                       struct error *e)
{
    const struct row_view *v = c->compared->outputs[index].view;
    OWNED_BUFFER held = {.max = ROW_VIEW_BYTES_MAX};
    size_t size = CHUNK_BYTES;
    int rc = 0;
    for (uint64_t at = 0; rc == 0 && size > 0 && buffer_reserve(&held, CHUNK_BYTES) == 0;
         at += size) {
        size = CHUNK_BYTES;
        rc = disk_read_at(&disk_real, file, held.data + held.size, &size, at, e);
        held.size += rc == 0 ? size : 0;
        struct slice rest = buffer_slice(&held);
        for (struct slice row; row_view_next(v, &rest, &row);) {
            c->withdrawn[index]++;
        }
        struct slice whole = {held.data, held.size - rest.size};
        rc = rc == 0 ? comparison_unsend(c->comparison, index, whole, e) : rc;
        buffer_drop(&held, whole.size);
    }
    return rc != 0 || held.size == 0
               ? rc
               : error_set(e, MILL_ECORRUPT, "a row that waits for %s is damaged", v->output.label);
}

int corrections_withdraw(struct corrections *c, uint16_t number, const char *path, struct error *e)
{
    int rc = comparison_result(c->comparison, &c->compared, e);
    for (uint32_t i = 0; rc == 0 && i < c->compared->output_count; i++) {
        const struct compared_output *o = &c->compared->outputs[i];
        if (o->before == NULL || o->before->number != number) {
            continue;
        }
        if (c->withdrawn == NULL) {
            c->withdrawn = memory_zero(c->compared->output_count, sizeof *c->withdrawn);
        }
        struct disk_file file = {.fd = -1};
        rc = disk_open(&disk_real, path, DISK_READ, &file, e);
        rc = rc == 0 ? unsend_file(c, i, &file, e) : rc;
        disk_close(&disk_real, &file);
        return rc;
    }
    return rc != 0 ? rc
                   : error_set(e, MILL_ECORRUPT,
                               "rows wait for output %u, which the job's script does not have",
                               (unsigned)number);
}
