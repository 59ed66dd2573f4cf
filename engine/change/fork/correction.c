#include "change/fork/correction.h"

#include <inttypes.h>

#include "base/hash.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/keyset.h"

#define OUTER_KEYS_BYTES_MAX (256 * MIB)

/* What is known of the rows that share a row_view_outer_key. */
struct outer_key {
    uint64_t sent_hash; /* of the correction's last such row, with its framing */
    uint64_t place;     /* of the new script's last such row */
    char *row;          /* the row at `place`; NULL: no row was found */
    size_t size;
};

struct corrector {
    const struct correction_input *in;
    struct correction_counts given;
    struct correction_counts taken_back;
    struct correction_counts *counts; /* points to `given` or `taken_back` */
    bool has_run;
    struct buffer rows;
    struct buffer text;
    struct keyset outer_names; /* the outer keys for which the correction has rows */
    struct outer_key *outer_keys;
    uint32_t outer_capacity;
    uint32_t outer_found; /* the number of outer keys whose last rows were looked for */
};

static bool takes_back(const struct corrector *m)
{
    return m->counts == &m->taken_back;
}

static int give(const struct corrector *m, const struct correction_sink *sink,
                const struct buffer *bytes, struct error *e)
{
    check(!bytes->failed);
    if (sink->write != NULL && takes_back(m)) {
        sink->take_back(sink->context, buffer_slice(bytes));
        return 0;
    }
    return sink->write == NULL ? 0 : sink->write(sink->context, buffer_slice(bytes), e);
}

/* --- the list --- */

static int list(struct corrector *m, const char *problem, const struct difference_row *row,
                bool has_key, struct error *e)
{
    const struct correction_input *in = m->in;
    if (in->list.write == NULL) {
        return 0;
    }
    buffer_clear(&m->text);
    json_add_text(&m->text, "{\"output\":");
    mill_json_string(&m->text, in->name, strlen(in->name));
    json_make_utf8(&m->text, 0);
    (void)!buffer_printf(&m->text, ",\"problem\":\"%s\",\"batch\":%" PRIu64, problem, row->batch);
    if (has_key) {
        json_add_text(&m->text, ",\"key\":");
        row_view_key_json(in->view, row->bytes, &m->text);
    }
    json_add_text(&m->text, ",\"row\":");
    row_view_json(in->view, row->bytes, &m->text);
    json_add_text(&m->text, "}\n");
    return give(m, &in->list, &m->text, e);
}

/* --- keys that a compacted topic does not tell apart --- */

/* Return the number of the row's outer key; 0: the row has no such key, or the key is unknown. */
static uint32_t find_outer(struct corrector *m, struct slice row, bool adds)
{
    buffer_clear(&m->text);
    if (!row_view_outer_key(m->in->view, row, &m->text)) {
        return 0;
    }
    uint64_t hash = hash_tagged(0, m->text.data, m->text.size);
    return adds ? keyset_add(&m->outer_names, hash, 0, m->text.data, m->text.size)
                : keyset_find(&m->outer_names, hash, 0, m->text.data, m->text.size);
}

static int note_outer(struct corrector *m, struct slice row, struct error *e)
{
    uint32_t known = m->outer_names.count;
    uint32_t number = find_outer(m, row, true);
    if (number == 0) {
        return m->text.size == 0
                   ? 0
                   : error_set(
                         e, MILL_ELIMIT,
                         "%s: the keys to correct take more than 256 MiB; give a later --since",
                         m->in->name);
    }
    m->outer_keys = memory_room(m->outer_keys, known, &m->outer_capacity, sizeof *m->outer_keys);
    if (number > known) {
        m->outer_keys[number - 1] = (struct outer_key){0};
    }
    m->outer_keys[number - 1].sent_hash = hash_bytes(m->rows.data, m->rows.size);
    return 0;
}

static void keep_as_last(struct outer_key *k, const struct difference_row *row)
{
    memory_free(k->row);
    k->row = memory_copy(row->bytes.data, row->bytes.size);
    k->size = row->bytes.size;
    k->place = row->place;
}

static int offer_after(void *context, const struct difference_entry *entry, struct error *e)
{
    (void)e;
    struct corrector *m = context;
    uint32_t number =
        entry->has_key && entry->after.exists ? find_outer(m, entry->after.bytes, false) : 0;
    struct outer_key *k = number == 0 ? NULL : &m->outer_keys[number - 1];
    if (k != NULL && (k->row == NULL || entry->after.place > k->place)) {
        keep_as_last(k, &entry->after);
    }
    return 0;
}

static int offer_earlier(void *context, const struct difference_entry *entry, struct error *e)
{
    (void)e;
    keep_as_last(context, &entry->earlier);
    return 0;
}

static int find_last_rows(struct corrector *m, struct error *e)
{
    const struct correction_input *in = m->in;
    bool has_new = m->outer_found < m->outer_names.count;
    m->outer_found = m->outer_names.count;
    return m->outer_found == 0 ? 0
                               : (has_new ? difference_each_key : difference_each_changed)(
                                     in->difference, in->number, offer_after, m, e);
}

/*
 * Send each outer key's last row again where needed: the correction of an older window must not be
 * the last row of its key.
 */
static int end_outer_keys(struct corrector *m, struct error *e)
{
    const struct correction_input *in = m->in;
    int rc = 0;
    for (uint32_t i = 0; i < m->outer_names.count && rc >= 0; i++) {
        struct outer_key *k = &m->outer_keys[i];
        const struct keyset_key *tagged = &m->outer_names.keys[i + 1];
        if (k->row == NULL && in->trusts_earlier) {
            rc = difference_find(in->difference, in->number,
                                 (struct slice){tagged->bytes + 1, tagged->size - 1}, offer_earlier,
                                 k, e);
        }
        if (rc < 0 || k->row == NULL) {
            continue;
        }
        buffer_clear(&m->rows);
        row_view_frame(in->view, (struct slice){k->row, k->size}, &m->rows);
        if (hash_bytes(m->rows.data, m->rows.size) != k->sent_hash) {
            m->counts->rows++;
            rc = give(m, &in->rows, &m->rows, e);
        }
    }
    return rc < 0 ? rc : 0;
}

/* --- keys --- */

static struct row_repair repair_of(const struct correction_input *in,
                                   const struct difference_entry *entry)
{
    struct row_repair r = {.right = entry->after.bytes, .knows_all = in->knows_all};
    int64_t start_ms = 0;
    if (entry->sent > 0) { /* else the target has the earlier row */
        r.sent = entry->before.bytes;
        r.is_partly_sent = entry->unsent > 0;
        r.earlier = in->trusts_earlier ? entry->earlier.bytes : r.earlier;
        r.knows_all = r.knows_all ||
                      (row_view_window(in->view, r.sent, &start_ms) && start_ms > in->newest_ms);
    }
    return r;
}

static int correct_key(struct corrector *m, const struct difference_entry *entry, struct error *e)
{
    const struct correction_input *in = m->in;
    struct correction_counts *counts = m->counts;
    struct row_repair r = repair_of(in, entry);
    bool is_as_earlier = r.right.size == 0 && entry->unsent == 0 && !in->is_reshaped &&
                         slice_equal(r.earlier, r.sent);
    if (is_as_earlier) {
        return 0;
    }
    buffer_clear(&m->rows);
    bool is_right = in->is_removed ? entry->sent == 0 : row_view_repair(in->view, &r, &m->rows);
    int rc = is_right ? 0 : list(m, "stale", &entry->before, true, e);
    counts->stale += !is_right;
    if (rc != 0 || m->rows.size == 0) {
        return rc;
    }
    struct slice wanted = r.right.size > 0 ? r.right : r.earlier;
    *(wanted.size == 0 || row_view_deletes(in->view, wanted) ? &counts->deleted_keys
      : r.right.size > 0                                     ? &counts->right_keys
                                                             : &counts->earlier_keys) += 1;
    if (takes_back(m)) { /* the key's next row replaces these */
        return 0;
    }
    for (struct slice rest = buffer_slice(&m->rows), row; row_view_next(in->view, &rest, &row);) {
        counts->rows++;
    }
    rc = note_outer(m, r.right.size > 0 ? r.right : r.sent, e);
    return rc == 0 ? give(m, &in->rows, &m->rows, e) : rc;
}

/* --- rows without a key --- */

static int add_rows(struct corrector *m, const struct difference_entry *entry, struct error *e)
{
    const struct correction_input *in = m->in;
    uint64_t count = entry->count;
    if (in->view->effect == ROW_ACTS && !in->resends && entry->unsent < count) {
        count = entry->unsent;
    }
    m->counts->rows += count;
    m->counts->added += count;
    m->counts->missing += entry->count - count;
    buffer_clear(&m->rows);
    row_view_frame(in->view, entry->after.bytes, &m->rows);
    int rc = 0;
    for (uint64_t i = 0; i < entry->count && rc == 0; i++) {
        rc = i < count ? give(m, &in->rows, &m->rows, e)
                       : list(m, "missing", &entry->after, false, e);
    }
    return rc;
}

/* --- the walks. Gone rows come first: they may hold a value of a unique column --- */

static bool is_left_alone(const struct corrector *m, const struct difference_entry *entry)
{
    return m->in->view->effect == ROW_SHOWS && !entry->has_key;
}

static int take_gone(void *context, const struct difference_entry *entry, struct error *e)
{
    struct corrector *m = context;
    if (entry->kind != DIFFERENCE_GONE || is_left_alone(m, entry)) {
        return 0;
    }
    if (entry->has_key) {
        return correct_key(m, entry, e);
    }
    int rc = 0;
    m->counts->extra += entry->count;
    buffer_clear(&m->rows);
    row_view_frame(m->in->view, entry->before.bytes, &m->rows);
    for (uint64_t i = 0; i < entry->count && rc == 0; i++) {
        rc = list(m, "extra", &entry->before, false, e);
        rc = rc == 0 ? give(m, &m->in->extra, &m->rows, e) : rc;
    }
    return rc;
}

static int take_same(void *context, const struct difference_entry *entry, struct error *e)
{
    bool was_left_out = entry->kind == DIFFERENCE_SAME && entry->unsent == 0;
    return was_left_out ? correct_key(context, entry, e) : 0;
}

/*
 * Correct an entry that the new script has. The job's own rows go out before all corrections. So a
 * key that has a correction needs another when the key changes, even if both scripts agree on the
 * key by now.
 */
static int take_right(void *context, const struct difference_entry *entry, struct error *e)
{
    struct corrector *m = context;
    bool is_needless = entry->kind == DIFFERENCE_SAME && entry->unsent == 0 &&
                       !entry->has_differed && !m->in->is_reshaped;
    if (entry->kind == DIFFERENCE_GONE || is_needless || m->in->is_removed ||
        is_left_alone(m, entry)) {
        return 0;
    }
    return entry->has_key ? correct_key(m, entry, e) : add_rows(m, entry, e);
}

static int take_any(void *context, const struct difference_entry *entry, struct error *e)
{
    return (entry->kind == DIFFERENCE_GONE ? take_gone : take_right)(context, entry, e);
}

static int walk_all(struct corrector *m, struct error *e)
{
    const struct correction_input *in = m->in;
    struct difference_counts all;
    int rc = difference_count(in->difference, in->number, &all, e);
    bool walks_twice = rc == 0 && all.gone > 0 && row_view_has_keys(in->view);
    rc = walks_twice ? difference_each(in->difference, in->number, take_gone, m, e) : rc;
    if (rc == 0 && in->is_reshaped) {
        rc = difference_each_key(in->difference, in->number, take_same, m, e);
    }
    difference_fn rest = walks_twice ? take_right : take_any;
    return rc == 0 ? difference_each(in->difference, in->number, rest, m, e) : rc;
}

static int walk_changes(struct corrector *m, struct error *e)
{
    const struct correction_input *in = m->in;
    m->counts = &m->taken_back;
    int rc = difference_each_former(in->difference, in->number, take_any, m, e);
    m->counts = &m->given;
    rc = rc == 0 ? difference_each_changed(in->difference, in->number, take_gone, m, e) : rc;
    return rc == 0 ? difference_each_changed(in->difference, in->number, take_right, m, e) : rc;
}

struct corrector *corrector_create(void)
{
    struct corrector *m = memory_zero(1, sizeof *m);
    m->counts = &m->given;
    m->rows.max = m->text.max = 2 * ROW_VIEW_BYTES_MAX;
    keyset_init(&m->outer_names, INT32_MAX, OUTER_KEYS_BYTES_MAX);
    return m;
}

void corrector_destroy(struct corrector *m)
{
    if (m == NULL) {
        return;
    }
    for (uint32_t i = 0; i < m->outer_names.count; i++) {
        memory_free(m->outer_keys[i].row);
    }
    memory_free(m->outer_keys);
    keyset_deinit(&m->outer_names);
    buffer_deinit(&m->rows);
    buffer_deinit(&m->text);
    memory_free(m);
}

int corrector_run(struct corrector *m, const struct correction_input *in, bool is_last,
                  struct correction_counts *counts, struct error *e)
{
    *counts = (struct correction_counts){0};
    if (in->view->effect == ROW_SHOWS && (in->is_removed || in->is_stopped)) {
        return 0;
    }
    m->in = in;
    int rc = m->has_run ? walk_changes(m, e) : walk_all(m, e);
    m->has_run = true;
    rc = rc == 0 ? find_last_rows(m, e) : rc;
    rc = rc == 0 && is_last ? end_outer_keys(m, e) : rc;
    const struct correction_counts *a = &m->given;
    const struct correction_counts *b = &m->taken_back;
    *counts = (struct correction_counts){
        .rows = a->rows - b->rows,
        .right_keys = a->right_keys - b->right_keys,
        .earlier_keys = a->earlier_keys - b->earlier_keys,
        .deleted_keys = a->deleted_keys - b->deleted_keys,
        .added = a->added - b->added,
        .stale = a->stale - b->stale,
        .extra = a->extra - b->extra,
        .missing = a->missing - b->missing,
    };
    return rc;
}

/* --- in words --- */

char *correction_describe(const struct correction_counts *c)
{
    const struct {
        uint64_t count;
        const char *one;
        const char *many;
    } phrases[] = {
        {c->right_keys, "key gets its right row", "keys get their right rows"},
        {c->earlier_keys, "key gets its earlier row", "keys get their earlier rows"},
        {c->deleted_keys, "key is deleted", "keys are deleted"},
        {c->added, "row is sent", "rows are sent"},
        {c->missing, "missing row is not sent", "missing rows are not sent"},
        {c->stale, "wrong key stays", "wrong keys stay"},
        {c->extra, "wrong row stays", "wrong rows stay"},
    };
    OWNED_BUFFER text = {.max = 1024};
    for (size_t i = 0; i < sizeof phrases / sizeof *phrases; i++) {
        if (phrases[i].count > 0) {
            json_add_text(&text, text.size > 0 ? ", " : "");
            buffer_append_count(&text, phrases[i].count);
            (void)!buffer_printf(&text, " %s",
                                 phrases[i].count == 1 ? phrases[i].one : phrases[i].many);
        }
    }
    return text.size == 0 ? NULL : memory_copy(text.data, text.size);
}
