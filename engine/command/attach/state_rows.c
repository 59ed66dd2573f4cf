#include "command/attach/state_rows.h"

#include "base/hash.h"
#include "base/limits.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_decimals.h"

#define WRITE_BYTES (64 * KIB)

struct writing {
    struct state_rows *rows;
    struct row_file *file;
    struct state_shown shown;
    struct buffer more; /* shown.more as a map */
    struct buffer lines;
};

static bool add_row(struct writing *w, struct slice key)
{
    size_t begin = w->lines.size;
    json_add_text(&w->lines, "{\"key\":");
    int rc = json_add_key(&w->lines, key.data, key.size);
    if (rc == 0 && w->shown.value.size > 0) {
        json_add_text(&w->lines, ",\"value\":");
        rc = json_add_with_marks(buffer_slice(&w->shown.value), &w->lines);
    }
    if (rc == 0 && w->rows->has_details && w->shown.more_count > 0) {
        size_t brace = w->lines.size;
        if (json_add_with_marks(buffer_slice(&w->more), &w->lines) != 0) {
            return false;
        }
        w->lines.data[brace] = ',';
    } else {
        json_add_text(&w->lines, "}");
    }
    (void)json_make_utf8_with_marks(&w->lines, begin);
    json_add_text(&w->lines, "\n");
    return rc == 0;
}

static int flush(struct writing *w, struct error *e)
{
    int rc = row_file_add(w->file, buffer_slice(&w->lines), e);
    buffer_clear(&w->lines);
    return rc;
}

/* Equal rows of a table without a key are stored once, with their number. */
static uint64_t count_copies(const struct writing *w)
{
    struct mill_cell copies = cell_of_msgpack(cell_find(buffer_slice(&w->more), "copies"));
    return copies.kind == MILL_NUMBER && !w->rows->has_details ? (uint64_t)copies.num : 1;
}

static int add_key(struct writing *w, const struct state_subject *s, const struct key_state *k,
                   struct error *e)
{
    int rc = state_subject_show(s, k, &w->shown, e);
    if (rc != 1) {
        return rc;
    }
    if (w->shown.value.size == 0 && !w->rows->has_details) {
        w->rows->only_held += key_state_in(k, AREA_HELD).count > 0;
        return 0;
    }
    buffer_clear(&w->more);
    mill_pack_map(&w->more, w->shown.more_count);
    (void)!buffer_append(&w->more, w->shown.more.data, w->shown.more.size);
    rc = 0;
    for (uint64_t left = count_copies(w); left > 0 && rc == 0; left--) {
        rc = add_row(w, k->key) ? 0 : state_form_damaged(s, e);
        rc = rc == 0 && w->lines.size >= WRITE_BYTES ? flush(w, e) : rc;
    }
    return rc;
}

int state_rows_write(struct state_rows *r, const struct state_subject *s, struct row_file *file,
                     struct error *e)
{
    struct writing w = {r, file, .more.max = SIZE_MAX / 2, .lines.max = SIZE_MAX / 2};
    struct key_reader reader;
    struct key_state k;
    int rc = 0;
    state_shown_init(&w.shown);
    key_reader_init(&reader, s->store, s->number, s->form->areas);
    while (rc == 0 && !atomic_load(&r->is_over) && (rc = key_reader_next(&reader, &k, e)) == 1) {
        atomic_store_explicit(&r->percent, (int)(k.group * 100u / KEY_GROUP_COUNT),
                              memory_order_relaxed);
        rc = add_key(&w, s, &k, e);
    }
    rc = rc == 0 ? flush(&w, e) : rc;
    key_reader_deinit(&reader);
    state_shown_deinit(&w.shown);
    buffer_deinit(&w.more);
    buffer_deinit(&w.lines);
    return rc;
}
