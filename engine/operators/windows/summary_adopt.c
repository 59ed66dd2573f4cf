#include "operators/windows/summary_adopt.h"

#include "base/error.h"
#include "base/memory.h"
#include "pipeline/data/aggregate/exact_sum.h"
#include "pipeline/data/order.h"

/* Finds the same aggregate in another schema. @return its index, or schema->count */
static uint32_t find_aggregate(const struct summary_schema *schema,
                               const struct summary_aggregate *aggregate)
{
    uint32_t i = 0;
    while (i < schema->count && (schema->parts[i].kind != aggregate->kind ||
                                 !slice_equal(schema->parts[i].name, aggregate->name))) {
        i++;
    }
    return i;
}

static uint64_t move_bits(uint64_t bits, const struct summary_schema *from,
                          const struct summary_schema *to, const uint32_t *found)
{
    uint64_t moved = 0;
    for (uint32_t i = 0; i < to->count; i++) {
        bool is_set = to->parts[i].kind == SUMMARY_DISTINCT && found[i] < from->count &&
                      (bits >> from->parts[found[i]].bit & 1) != 0;
        moved |= (uint64_t)is_set << to->parts[i].bit;
    }
    return moved;
}

static bool move_set(struct slice set, const struct summary_schema *from,
                     const struct summary_schema *to, const uint32_t *found, struct buffer *into)
{
    struct element *list = NULL;
    uint32_t count = 0;
    uint32_t capacity = 0;
    struct element element;
    struct reader in = reader_of(set);
    while (element_set_next(&in, from->width, &element)) {
        element.bits = move_bits(element.bits, from, to, found);
        if (element.bits != 0) {
            list = memory_room(list, count, &capacity, sizeof *list);
            list[count++] = element;
        }
    }
    element_set_add(list, count, to->width, into);
    memory_free(list);
    return !in.failed;
}

static bool read_stored(const struct summary_schema *schema, struct slice bytes, struct summary *s)
{
    bool is_sound = summary_read(schema, bytes, s);
    for (uint32_t i = 0; i < schema->count && is_sound; i++) {
        enum summary_kind kind = schema->parts[i].kind;
        double count = s->columns[i].count;
        if (summary_has_bytes(kind, &s->columns[i])) {
            struct slice entry = s->entries[i].value;
            struct mill_cell number = summary_number(kind, &s->columns[i], entry);
            is_sound = summary_is_sum(kind) ? exact_sum_is_sound(&number)
                                            : order_of_msgpack(entry).kind == MILL_PACKED;
        } else if (summary_has_sketch(kind) && count != 0) {
            is_sound = sketch_is_sound(summary_sketch_of(kind), s->entries[i].value, count);
        }
    }
    return is_sound;
}

static int adopt_form(const struct summary_schema *schema, struct slice bytes, struct buffer *into)
{
    struct summary_aggregate aggregates[LIMIT_AGGREGATES_MAX];
    struct summary_schema own;
    OWNED struct summary *before = memory_zero(1, sizeof *before);
    OWNED struct summary *after = memory_zero(1, sizeof *after);
    if (!summary_read_schema(summary_schema_of(bytes), aggregates, &own) ||
        !read_stored(&own, bytes, before)) {
        return MILL_ECORRUPT;
    }
    uint32_t found[LIMIT_AGGREGATES_MAX];
    for (uint32_t i = 0; i < schema->count; i++) {
        found[i] = find_aggregate(&own, &schema->parts[i]);
        if (found[i] < own.count) {
            after->columns[i] = before->columns[found[i]];
            after->entries[i] = before->entries[found[i]];
        }
    }
    OWNED_BUFFER set = {.max = SIZE_MAX / 2};
    if (!move_set(before->set, &own, schema, found, &set)) {
        return MILL_ECORRUPT;
    }
    after->set = buffer_slice(&set);
    summary_write(schema, after, into);
    return into->failed ? MILL_ELIMIT : 0;
}

int summary_adopt(const struct summary_schema *schema, struct slice *bytes, struct buffer *into)
{
    struct summary read;
    if (slice_equal(summary_schema_of(*bytes), schema->bytes)) {
        return read_stored(schema, *bytes, &read) ? 0 : MILL_ECORRUPT;
    }
    buffer_clear(into);
    int rc = adopt_form(schema, *bytes, into);
    *bytes = buffer_slice(into);
    return rc;
}
