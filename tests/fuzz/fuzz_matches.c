/* Goal: any bytes are refused as the open matches of a key, or harmless. Those that are taken can
 * be read, go on with records and time-outs, and are taken again once they are stored.
 * The first byte picks the options, the second the steps that the records fit. */
#include "base/check.h"
#include "fuzz/fuzz.h"
#include "operators/match/matcher.h"
#include "pipeline/data/cell.h"

#define STEPS  4
#define LEGEND "a*b c*d "

static struct pattern pattern_of(uint8_t options)
{
    return (struct pattern){
        .step_count = STEPS,
        .least = {1, 1, 2, 1},
        .most = {UINT32_MAX, 1, 3, 1},
        .optional = 2,
        .choice = (enum match_choice)((options & 3) % 3),
        .next = options & 12,
        .never = options >> 1 & 8,
        .unread = options >> 5 & 5,
        .gives_partial = true,
        .within_ms = 12,
        .open_max = 50,
        .legend = {LEGEND, sizeof LEGEND - 1},
    };
}

/* Part n is the input from byte n on, so that any bytes are read as a part too. */
struct fake_store {
    struct match_store store;
    struct slice part;
};

static struct slice get_part(struct match_store *s, uint32_t number)
{
    struct slice part = ((struct fake_store *)s)->part;
    size_t skipped = number < part.size ? number : part.size;
    return (struct slice){part.data + skipped, part.size - skipped};
}

static void put_part(struct match_store *s, uint32_t number, struct slice part)
{
    (void)s;
    (void)number;
    check(part.size > 0);
}

static void remove_part(struct match_store *s, uint32_t number)
{
    (void)s;
    (void)number;
}

static void read_step(struct mill_match *m, uint32_t step)
{
    for (uint32_t i = 0; i < mill_match_count(m, step); i++) {
        check(mill_match_record(m, step, i)->kind != MILL_EMPTY);
    }
}

static void read_records(struct mill_match *m)
{
    for (uint32_t step = 0; step < STEPS; step++) {
        read_step(m, step);
    }
}

static void end_call(struct mill_match *m)
{
    for (uint32_t row = 0; row < mill_match_row_count(m); row++) {
        (void)mill_match_row(m, row);
        read_records(m);
    }
    matcher_settle(m);
}

static void give_record(struct mill_match *m, uint32_t fits)
{
    struct mill_cell record = cell_number(fits);
    uint32_t wanted = matcher_begin_record(m, &record, 100);
    while (mill_match_next(m, STEPS - 1)) {
        read_records(m);
    }
    (void)mill_match_apply(m, fits & wanted);
    end_call(m);
    matcher_own(m);
}

static void time_out(struct mill_match *m)
{
    while (matcher_has_deadline(m)) {
        uint32_t count = m->kept.open.count;
        matcher_begin_timer(m, matcher_deadline(m, false));
        end_call(m);
        check(m->kept.open.count < count);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 2) {
        return 0;
    }
    struct pattern pattern = pattern_of(data[0]);
    OWNED_BUFFER stored = {.max = LIMIT_STATE_VALUE_BYTES_MAX};
    (void)!bytes_add_string(&stored, pattern.legend.data, pattern.legend.size);
    (void)!buffer_append(&stored, data + 2, size - 2);
    OWNED char *exact = memory_copy(stored.data, stored.size);
    struct mill_match m;
    struct fake_store fake = {{get_part, put_part, remove_part}, {(const char *)data, size}};
    matcher_init(&m, &pattern, &fake.store);
    if (matcher_open(&m, (struct slice){exact, stored.size})) {
        give_record(&m, data[1] & 15);
        give_record(&m, data[1] >> 4);
        buffer_clear(&stored);
        matcher_close(&m, true, &stored);
        check(matcher_open(&m, buffer_slice(&stored)));
        time_out(&m);
    }
    matcher_deinit(&m);
    return 0;
}
