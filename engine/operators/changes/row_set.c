#include "operators/changes/row_set.h"

#include "base/check.h"
#include "base/limits.h"

#define HEAD_BYTES_WANTED 256 /* a head takes more rows than are wanted while it is smaller */

int row_set_damaged(struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "a group of changing rows in the data directory is damaged");
}

/* --- reading --- */

bool row_head_next(struct row_head *head, struct row *row)
{
    if (head->count == 0) {
        return false;
    }
    head->count--;
    row->name = reader_string(&head->rows);
    row->value = reader_string(&head->rows);
    return !head->rows.failed;
}

bool row_head_read(struct slice set, struct row_head *head)
{
    *head = (struct row_head){.count = 0};
    reader_init(&head->rows, set.size == 0 ? "" : set.data, set.size);
    if (set.size > 0) {
        head->count = reader_u32(&head->rows);
        head->others = reader_u64(&head->rows);
    }
    return !head->rows.failed;
}

uint64_t row_set_size(struct slice set)
{
    struct row_head head;
    return row_head_read(set, &head) ? head.count + head.others : 0;
}

/* A decimal has a mark where the double of its value has the remainder 0 (data/key.h). */
static uint16_t remainder_of(struct slice name)
{
    uint16_t remainder = (uint16_t)~bytes_get_u16(name.data + KEY_NUMBER_BYTES - sizeof remainder);
    return remainder == UINT16_MAX ? 0 : remainder;
}

/* The inverted digits of a decimal or a long integer; empty for other numbers. */
static struct slice digits_of(struct slice name)
{
    const uint8_t *bytes = (const uint8_t *)name.data;
    size_t end = KEY_NUMBER_BYTES;
    if (bytes[end - 2] != 0 || bytes[end - 1] > 1) {
        return (struct slice){"", 0};
    }
    while (end < name.size && bytes[end] != 0 && bytes[end] != UINT8_MAX) {
        end++;
    }
    return (struct slice){name.data + KEY_NUMBER_BYTES, end - KEY_NUMBER_BYTES};
}

static bool have_same_digits(struct slice name, struct slice other)
{
    struct slice a = digits_of(name);
    struct slice b = digits_of(other);
    return a.size == 0 || b.size == 0 || slice_equal(a, b);
}

bool row_is_tied(struct slice name, struct slice other)
{
    static const char finish[] = {(char)0xFF, (char)0xFE}; /* of an inverted string */
    if (name.size > 0 && (uint8_t)name.data[0] == ROW_SCORE_BY_KEY) {
        const char *end = memmem(name.data, name.size, finish, sizeof finish);
        size_t size = end == NULL ? name.size : (size_t)(end - name.data) + sizeof finish;
        return other.size >= size && memcmp(name.data, other.data, size) == 0;
    }
    return name.size >= KEY_NUMBER_BYTES && other.size >= KEY_NUMBER_BYTES &&
           memcmp(name.data, other.data, KEY_NUMBER_BYTES - sizeof(uint16_t)) == 0 &&
           remainder_of(name) == remainder_of(other) && have_same_digits(name, other);
}

int row_cursor_open(struct row_cursor *c, const struct row_place *place, struct slice set,
                    struct slice from, struct error *e)
{
    *c = (struct row_cursor){.place = *place, .from = from, .last = {"", 0}};
    return row_head_read(set, &c->head) ? 0 : row_set_damaged(e);
}

void row_cursor_close(struct row_cursor *c)
{
    state_cursor_close(&c->others);
}

/* @param bytes  gets the item's name */
static struct key_item entry_of(const struct row_place *p, struct slice name, struct buffer *bytes)
{
    bytes->max = SIZE_MAX / 2;
    buffer_clear(bytes);
    (void)!buffer_append(bytes, p->group.rest.data, p->group.rest.size);
    (void)!buffer_append(bytes, p->tag.data, p->tag.size);
    (void)!buffer_append(bytes, name.data, name.size);
    return key_item_named(p->group, buffer_slice(bytes));
}

static void open_others(struct row_cursor *c)
{
    OWNED_BUFFER name = {0};
    struct slice first = slice_compare(c->from, c->last) > 0 ? c->from : c->last;
    struct state_range others = state_names(entry_of(&c->place, first, &name));
    check(c->place.tag.size > 0);
    others.last.size -= first.size;
    state_cursor_open(&c->others, c->place.at, others);
    c->reads_others = true;
}

int row_cursor_next(struct row_cursor *c, struct error *e)
{
    while (row_head_next(&c->head, &c->row)) {
        c->last = c->row.name;
        if (slice_compare(c->row.name, c->from) >= 0) {
            return 1;
        }
    }
    if (c->head.rows.failed) {
        return row_set_damaged(e);
    }
    if (c->head.others == 0) {
        return 0;
    }
    if (!c->reads_others) {
        open_others(c);
    }
    size_t skipped = c->place.group.rest.size + c->place.tag.size;
    int rc = state_cursor_next(&c->others, e);
    c->head.others = rc == 1 ? c->head.others - 1 : 0;
    c->is_entry = true;
    if (rc == 1) {
        c->row = (struct row){slice_after(c->others.item.rest, skipped), c->others.item.value};
    }
    return rc;
}

/* --- writing --- */

/* A walk over the store costs as much as many KiB, so a small set is all in its head. A large one
 * needs the walk anyway, and each change writes the head again, so that keeps one row. In between a
 * set stays as it is. Its size is guessed by the first row, which is in every head. */
struct row_wants row_wants_for_walks(struct slice set)
{
    struct row_wants wants = {.count = 1, .bytes = KIB};
    struct row_head head;
    struct row first;
    if (!row_head_read(set, &head) || head.others == 0 || !row_head_next(&head, &first)) {
        return wants;
    }
    size_t row_bytes = 2 * sizeof(uint32_t) + first.name.size + first.value.size;
    uint64_t bytes = row_set_size(set) * row_bytes;
    wants.bytes = bytes > 2 * KIB ? 1 : KIB;
    wants.takes_back = bytes <= KIB;
    return wants;
}

/* @param value  data NULL: remove the entry */
static void write_entry(struct row_writer *w, struct slice name, struct slice value)
{
    const struct row_place *p = &w->old.place;
    if (p->at == NULL || p->is_leaving) {
        return;
    }
    if (value.data == NULL) {
        state_remove(p->at, entry_of(p, name, &w->key));
    } else {
        state_put(p->at, entry_of(p, name, &w->key), value);
    }
}

static void remove_entry(struct row_writer *w, struct slice name)
{
    w->others -= w->others > 0 ? 1 : 0;
    write_entry(w, name, (struct slice){NULL, 0});
}

static bool lacks_rows(const struct row_writer *w)
{
    return w->fills && (w->count < w->wants.count || w->is_tied) &&
           w->head.size < LIMIT_STATE_VALUE_BYTES_MAX;
}

static size_t bytes_wanted(const struct row_writer *w)
{
    return w->wants.bytes > 0 ? w->wants.bytes : HEAD_BYTES_WANTED;
}

static bool has_room(const struct row_writer *w)
{
    return lacks_rows(w) || (w->fills && w->head.size < bytes_wanted(w));
}

/* Put a row that is no entry into the head, or make it an entry. */
static void place(struct row_writer *w, struct row row)
{
    if (!has_room(w)) {
        w->fills = false;
        if (!w->wants.drops_others) {
            w->others++;
            write_entry(w, row.name, row.value);
        }
        return;
    }
    if (++w->count == w->wants.count) {
        w->tie_at = w->head.size + sizeof(uint32_t);
        w->tie_size = row.name.size;
    }
    (void)!bytes_add_string(&w->head, row.name.data, row.name.size);
    (void)!bytes_add_string(&w->head, row.value.data, row.value.size);
    w->is_tied = w->wants.has_ties && w->count >= w->wants.count &&
                 row_is_tied((struct slice){w->head.data + w->tie_at, w->tie_size}, row.name);
}

/* Read the next old row if it is in the head, or if the head is to get it.
 * @return 1, 0, or an error */
static int read_old(struct row_writer *w, struct error *e)
{
    bool walks = w->old.is_entry || w->wants.takes_back;
    bool is_wanted = w->old.head.count > 0 || lacks_rows(w) || (walks && has_room(w));
    int rc = w->has_old ? 1 : is_wanted ? row_cursor_next(&w->old, e) : 0;
    w->has_old = rc == 1;
    return rc;
}

/* Copy in one piece the rows of the old head that stay in the head, up to a name. */
static void copy_old(struct row_writer *w, const struct slice *until)
{
    struct row_head *old = &w->old.head;
    struct row_head ahead = *old;
    const uint8_t *from = old->rows.at;
    for (struct row row; w->head.size + (size_t)(old->rows.at - from) < bytes_wanted(w) &&
                         row_head_next(&ahead, &row) &&
                         (until == NULL || slice_compare(row.name, *until) < 0);) {
        old->rows.at = ahead.rows.at;
        old->count--;
        w->old.last = row.name;
        w->count++;
    }
    (void)!buffer_append(&w->head, from, (size_t)(old->rows.at - from));
}

/* Place the old rows before a name, as far as they are read. @param until  NULL: all */
static int pass_old(struct row_writer *w, const struct slice *until, struct error *e)
{
    int rc = 0;
    while ((rc = read_old(w, e)) == 1) {
        if (until != NULL && slice_compare(w->old.row.name, *until) >= 0) {
            return 0;
        }
        w->has_old = false;
        if (w->old.is_entry && !has_room(w)) {
            w->fills = false;
            return 0;
        }
        if (w->old.is_entry) {
            remove_entry(w, w->old.row.name);
        }
        place(w, w->old.row);
        if (w->fills && !w->wants.has_ties) {
            copy_old(w, until);
        }
    }
    return rc;
}

int row_writer_open(struct row_writer *w, const struct row_place *place, struct slice set,
                    struct row_wants wants, struct error *e)
{
    check(wants.count > 0);
    *w = (struct row_writer){
        .wants = wants, .fills = true, .head = w->head, .key = w->key, .found = w->found};
    w->head.max = w->found.max = SIZE_MAX / 2;
    buffer_clear(&w->head);
    int rc = row_cursor_open(&w->old, place, set, (struct slice){"", 0}, e);
    w->others = w->old.head.others;
    return rc;
}

/* The value of a counted row after a change; data NULL: none is left. */
static struct slice counted(struct slice old, int64_t delta, char bytes[sizeof(uint64_t)])
{
    int64_t count = delta + (old.size == sizeof(uint64_t) ? (int64_t)bytes_get_u64(old.data) : 0);
    bytes_put_u64(bytes, (uint64_t)count);
    return (struct slice){count > 0 ? bytes : NULL, sizeof(uint64_t)};
}

/* Change a row that is an entry if it exists. */
static int change_unread(struct row_writer *w, struct slice name, int64_t delta, struct slice value,
                         struct error *e)
{
    char bytes[sizeof(uint64_t)];
    bool was_there = delta <= 0;
    w->fills = false;
    if (w->wants.is_counted) {
        const struct row_place *p = &w->old.place;
        int rc = state_get(p->at, entry_of(p, name, &w->key), &w->found, e);
        if (rc < 0) {
            return rc;
        }
        was_there = rc == 1;
        value = counted(buffer_slice(&w->found), delta, bytes);
    }
    if (value.data != NULL) {
        w->others += was_there ? 0 : 1;
        write_entry(w, name, value);
    } else if (was_there) {
        remove_entry(w, name);
    }
    return 0;
}

int row_writer_change(struct row_writer *w, struct slice name, int64_t delta, struct slice value,
                      struct error *e)
{
    int rc = pass_old(w, &name, e);
    if (rc != 0) {
        return rc;
    }
    if (!w->has_old && w->old.head.others > 0) {
        return change_unread(w, name, delta, value, e);
    }
    char bytes[sizeof(uint64_t)];
    bool was_there = w->has_old && slice_equal(w->old.row.name, name);
    if (w->wants.is_counted) {
        value = counted(was_there ? w->old.row.value : (struct slice){"", 0}, delta, bytes);
    }
    w->has_old = w->has_old && !was_there;
    if (was_there && w->old.is_entry) {
        remove_entry(w, name);
    }
    if (value.data != NULL) {
        place(w, (struct row){name, value});
    }
    return 0;
}

int row_writer_release(struct row_writer *w, struct slice name, const struct row_change *c,
                       struct error *e)
{
    check(row_change_is_final(c) && !w->wants.is_counted);
    return c->delta > 0 ? 0 : row_writer_change(w, name, -1, (struct slice){NULL, 0}, e);
}

int row_writer_close(struct row_writer *w, int rc, struct buffer *into, struct error *e)
{
    rc = rc == 0 ? pass_old(w, NULL, e) : rc;
    row_cursor_close(&w->old);
    if (rc == 0 && w->count > 0) {
        (void)!bytes_add_u32(into, w->count);
        (void)!bytes_add_u64(into, w->others);
        (void)!buffer_append(into, w->head.data, w->head.size);
    }
    return rc;
}

void row_writer_deinit(struct row_writer *w)
{
    buffer_deinit(&w->head);
    buffer_deinit(&w->key);
    buffer_deinit(&w->found);
}
