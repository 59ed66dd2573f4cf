#include "formats/protobuf/protobuf_json.h"

#include <stdlib.h>

#include "base/check.h"
#include "formats/protobuf/protobuf_scalar.h"
#include "pipeline/data/json/json.h"

/*
 * A message has a *table* on the stack: a link for each field, and then one for each oneof. The
 * links of its items follow. Links know each other by index, since the stack moves when it grows.
 */
struct pb_link {
    uint32_t next; /* the next item of the field; in a table, its first. 0: there is none */
    union {
        uint32_t offset; /* of an item, in j->message */
        uint32_t last;   /* of a field in a table: its last item */
        uint32_t chosen; /* of a oneof: the link of the field that came last */
    };
};

/* Of a map. */
struct pb_entry {
    struct slice text; /* a key that is a string */
    uint64_t number;   /* any other key */
    uint32_t item;
};

void pb_json_deinit(struct pb_json *j)
{
    memory_free(j->links);
    memory_free(j->entries);
}

/* --- chains --- */

static uint32_t push_link(struct pb_json *j, uint32_t offset)
{
    if (j->link_count == j->link_capacity) {
        j->links = memory_room(j->links, j->link_count, &j->link_capacity, sizeof *j->links);
    }
    j->links[j->link_count] = (struct pb_link){.offset = offset};
    return j->link_count++;
}

static struct pb_item item_at(const struct pb_json *j, uint32_t link)
{
    struct pb_item item;
    const char *start = j->message.data;
    const char *end = pb_read_item(start + j->links[link].offset, start + j->message.size, &item);
    check(end != NULL);
    return item;
}

static void link_items(struct pb_json *j, const struct pb_type *t, uint32_t table,
                       struct slice bytes)
{
    struct pb_item item;
    for (const char *at = bytes.data; pb_take_item(&bytes, &item); at = bytes.data) {
        const struct pb_field *f = pb_field_numbered(t, item.number);
        if (f == NULL) {
            continue;
        }
        uint32_t link = push_link(j, (uint32_t)(at - j->message.data));
        uint32_t field = table + f->index;
        struct pb_link *oneof = &j->links[table + t->field_count + f->oneof - 1];
        if (f->oneof != 0 && oneof->chosen != field) {
            j->links[oneof->chosen] = (struct pb_link){0};
            oneof->chosen = field;
        }
        uint32_t last = j->links[field].last;
        j->links[last != 0 ? last : field].next = link;
        j->links[field].last = link;
    }
}

/* Merge the items of a chain, from `first` to `last`, as one message. @return its table */
static uint32_t push_table(struct pb_json *j, const struct pb_type *t, uint32_t first,
                           uint32_t last)
{
    uint32_t table = j->link_count;
    for (uint32_t i = 0; i < t->field_count + t->oneof_count; i++) {
        push_link(j, 0);
    }
    for (uint32_t link = first; link != 0 && link <= last; link = j->links[link].next) {
        link_items(j, t, table, pb_bytes(item_at(j, link).value));
    }
    return table;
}

static struct pb_value scalar_at(const struct pb_json *j, const struct pb_field *f, uint32_t link)
{
    return link == 0 ? f->absent : item_at(j, link).value;
}

/* --- values --- */

static int add_record(struct pb_json *j, const struct pb_type *t, uint32_t table);

static PB_INLINE void add_char(struct pb_json *j, char c)
{
    (void)!buffer_append_byte(j->into, (uint8_t)c);
}

static PB_INLINE void add_key(struct pb_json *j, const struct pb_field *f)
{
    struct buffer *b = j->into;
    if (f->key.size <= PB_KEY_BYTES && b->size + PB_KEY_BYTES <= b->capacity &&
        b->capacity <= b->max) {
        memcpy(b->data + b->size, f->key.data, PB_KEY_BYTES);
        b->size += f->key.size;
    } else {
        (void)!buffer_append(b, f->key.data, f->key.size);
    }
}

/* Each member and element is followed by a comma, and the bracket replaces the last one. */
static int close_with(struct pb_json *j, char bracket)
{
    j->into->size -= j->into->size > 0 && j->into->data[j->into->size - 1] == ',';
    add_char(j, bracket);
    return j->into->failed ? error_set(&j->error, MILL_EINVAL,
                                       ": with its names and defaults, the message is larger than "
                                       "%zu MiB",
                                       j->into->max >> 20)
                           : 0;
}

static int add_single(struct pb_json *j, const struct pb_field *f, uint32_t first, uint32_t last)
{
    if (!pb_is_message(f)) {
        pb_scalar_add_json(f, scalar_at(j, f, last), j->into);
        return 0;
    }
    const struct pb_type *t = f->type;
    uint32_t table = push_table(j, t, first, last);
    int rc = 0;
    if (t->form == PB_AS_WRAPPED) {
        rc = add_single(j, &t->fields[0], 0, j->links[table].last);
    } else if (t->form == PB_AS_TIMESTAMP || t->form == PB_AS_DURATION) {
        uint32_t seconds = j->links[table].last;
        uint32_t nanos = j->links[table + 1].last;
        pb_time_add_json(
            (struct pb_time){seconds == 0 ? 0 : (int64_t)item_at(j, seconds).value.bits,
                             nanos == 0 ? 0 : (int32_t)item_at(j, nanos).value.bits},
            j->into);
    } else {
        rc = add_record(j, t, table);
    }
    j->link_count = table;
    return rc;
}

static void add_packed(struct pb_json *j, const struct pb_field *f, struct slice bytes)
{
    const char *end = bytes.data + bytes.size;
    for (const char *at = bytes.data; at < end;) {
        struct pb_value v;
        at = pb_read_value(at, end, f->wire, &v);
        check(at != NULL);
        pb_scalar_add_json(f, v, j->into);
        add_char(j, ',');
    }
}

static int add_list(struct pb_json *j, const struct pb_field *f, uint32_t first)
{
    int rc = 0;
    add_char(j, '[');
    for (uint32_t link = first; link != 0 && rc == 0; link = j->links[link].next) {
        struct pb_item item = item_at(j, link);
        if (item.wire != f->wire) {
            add_packed(j, f, pb_bytes(item.value));
        } else {
            rc = add_single(j, f, link, link);
            add_char(j, ',');
        }
    }
    return rc == 0 ? close_with(j, ']') : rc;
}

/* --- maps --- */

static int compare_keys(const struct pb_entry *a, const struct pb_entry *b)
{
    return a->number != b->number ? (a->number < b->number ? -1 : 1)
                                  : slice_compare(a->text, b->text);
}

static int compare_entries(const void *left, const void *right)
{
    const struct pb_entry *a = left;
    const struct pb_entry *b = right;
    int order = compare_keys(a, b);
    return order != 0 ? order : (a->item > b->item) - (a->item < b->item);
}

/* Keys are compared as cells, because different bits may mean one key. */
static void push_entry(struct pb_json *j, const struct pb_type *t, uint32_t link)
{
    uint32_t table = push_table(j, t, link, link);
    struct mill_cell key = pb_scalar_cell(t->fields, scalar_at(j, t->fields, j->links[table].last));
    struct pb_entry entry = {.text = {"", 0}, .item = link};
    if (key.kind == MILL_STRING) {
        entry.text = (struct slice){key.ptr, key.len};
    } else {
        entry.number = key.kind == MILL_BOOLEAN  ? key.len
                       : key.kind == MILL_NUMBER ? (uint64_t)(int64_t)key.num
                                                 : key.u64;
    }
    j->link_count = table;
    j->entries = memory_room(j->entries, j->entry_count, &j->entry_capacity, sizeof entry);
    j->entries[j->entry_count++] = entry;
}

static int add_entry(struct pb_json *j, const struct pb_type *t, uint32_t link)
{
    uint32_t table = push_table(j, t, link, link);
    bool has_quotes = t->fields[0].kind == PB_STRING;
    json_add_text(j->into, has_quotes ? "" : "\"");
    pb_scalar_add_json(t->fields, scalar_at(j, t->fields, j->links[table].last), j->into);
    json_add_text(j->into, has_quotes ? ":" : "\":");
    int rc = add_single(j, &t->fields[1], j->links[table + 1].next, j->links[table + 1].last);
    add_char(j, ',');
    j->link_count = table;
    return rc;
}

/* The last entry of a key counts. */
static int add_map(struct pb_json *j, const struct pb_type *t, uint32_t first)
{
    uint32_t from = j->entry_count;
    for (uint32_t link = first; link != 0; link = j->links[link].next) {
        push_entry(j, t, link);
    }
    uint32_t to = j->entry_count;
    if (to - from > 1) {
        qsort(j->entries + from, to - from, sizeof *j->entries, compare_entries);
    }
    int rc = 0;
    add_char(j, '{');
    for (uint32_t i = from; i < to && rc == 0; i++) {
        if (i + 1 == to || compare_keys(&j->entries[i], &j->entries[i + 1]) != 0) {
            rc = add_entry(j, t, j->entries[i].item);
        }
    }
    j->entry_count = from;
    return rc == 0 ? close_with(j, '}') : rc;
}

/* --- messages --- */

static int add_field(struct pb_json *j, const struct pb_field *f, struct pb_link chain)
{
    int rc = 0;
    if (f->is_repeated) {
        rc = pb_is_map(f) ? add_map(j, f->type, chain.next) : add_list(j, f, chain.next);
    } else if (f->is_required && chain.next == 0) {
        rc = error_set(&j->error, MILL_EINVAL, ": the required field is missing");
    } else {
        rc = add_single(j, f, chain.next, chain.last);
    }
    return rc == 0 ? 0 : pb_blame(&j->error, f->name);
}

static int add_record(struct pb_json *j, const struct pb_type *t, uint32_t table)
{
    int rc = 0;
    add_char(j, '{');
    for (uint32_t i = 0; i < t->field_count && rc == 0; i++) {
        const struct pb_field *f = &t->fields[i];
        if (j->links[table + i].next != 0 || f->has_default || f->is_repeated || f->is_required) {
            add_key(j, f);
            rc = add_field(j, f, j->links[table + i]);
            add_char(j, ',');
        }
    }
    return rc == 0 ? close_with(j, '}') : rc;
}

/* --- messages whose items are in order. These functions return false for any other --- */

static bool add_ordered(struct pb_json *j, const struct pb_type *t, struct slice bytes);

/* Append a value and its comma. */
static PB_INLINE bool add_ordered_value(struct pb_json *j, const struct pb_field *f,
                                        struct pb_item item)
{
    struct slice bytes = pb_bytes(item.value);
    if (item.wire != f->wire) {
        add_packed(j, f, bytes);
        return true;
    }
    if (!pb_is_message(f)) {
        pb_scalar_add_json(f, item.value, j->into);
    } else if (f->type->form == PB_AS_TIMESTAMP || f->type->form == PB_AS_DURATION) {
        pb_time_add_json(pb_time_of(bytes), j->into);
    } else if (f->type->form == PB_AS_WRAPPED) {
        pb_scalar_add_json(f->type->fields, pb_wrapped_value(f->type, bytes), j->into);
    } else if (f->type->form == PB_AS_MAP || !add_ordered(j, f->type, bytes)) {
        return false;
    }
    add_char(j, ',');
    return true;
}

/* End the list that is open, and append the absent fields up to `to`. */
static PB_INLINE bool skip_fields(struct pb_json *j, const struct pb_type *t,
                                  const struct pb_field *last, uint32_t to)
{
    if (last != NULL && last->is_repeated) {
        (void)close_with(j, ']');
        add_char(j, ',');
    }
    for (const struct pb_field *f = last != NULL ? last + 1 : t->fields; f < t->fields + to; f++) {
        if (f->has_default || f->is_repeated || f->is_required) {
            add_key(j, f);
            if (add_field(j, f, (struct pb_link){0}) != 0) {
                return false;
            }
            add_char(j, ',');
        }
    }
    return true;
}

static bool add_ordered(struct pb_json *j, const struct pb_type *t, struct slice bytes)
{
    const struct pb_field *last = NULL;
    uint64_t oneofs = 0; /* a bit for each that has a field */
    add_char(j, '{');
    for (struct pb_item item; pb_take_item(&bytes, &item);) {
        const struct pb_field *f = pb_field_numbered(t, item.number);
        if (f != NULL && (f != last || !f->is_repeated)) {
            uint64_t oneof = (uint64_t)(f->oneof != 0) << f->oneof % 64;
            if ((last != NULL && f <= last) || (oneofs & oneof) != 0 ||
                !skip_fields(j, t, last, f->index)) {
                return false;
            }
            oneofs |= oneof;
            last = f;
            add_key(j, f);
            if (f->is_repeated) {
                add_char(j, '[');
            }
        }
        if (f != NULL && !add_ordered_value(j, f, item)) {
            return false;
        }
    }
    return skip_fields(j, t, last, t->field_count) && close_with(j, '}') == 0;
}

static bool add_ordered_list(struct pb_json *j, const struct pb_field *f, struct slice bytes)
{
    if (!f->is_repeated || pb_is_map(f)) {
        return false;
    }
    add_char(j, '[');
    for (struct pb_item item; pb_take_item(&bytes, &item);) {
        if (item.number == f->number && !add_ordered_value(j, f, item)) {
            return false;
        }
    }
    return close_with(j, ']') == 0;
}

int pb_json_message(struct pb_json *j, const struct pb_type *t, struct slice message,
                    const struct pb_field *only, struct buffer *into)
{
    j->message = message;
    j->into = into;
    size_t size = into->size;
    if (only == NULL ? add_ordered(j, t, message) : add_ordered_list(j, only, message)) {
        return 0;
    }
    into->size = size;
    into->failed = false;
    j->link_count = 0;
    push_link(j, 0); /* the link 0 stands for none */
    uint32_t table = push_table(j, t, 0, 0);
    link_items(j, t, table, message);
    return only == NULL ? add_record(j, t, table)
                        : add_field(j, only, j->links[table + only->index]);
}
