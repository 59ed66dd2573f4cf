/*
 * Tumbling and sliding windows that store each of a key's values by itself: list() and distinct().
 *
 *     shuffles of all workers ─merge by pane, key, element─┬─► state delta: panes that are needed
 *     panes in the store that close ───────────────────────┴─► closing ─► windows ─► segments
 *
 * For list(), each value is an element, and its place identifies it. For distinct(), each different
 * value is an element. A batch writes its elements and reads no stored elements, so the cost of a
 * window does not depend on the number of batches. A list is in the Lua heap only when its window
 * closes.
 *
 * The items of a pane and key, in AREA_ELEMENT, have these names and values:
 *
 *     distinct    the encoded value                 -> nothing
 *     list        epoch u64, number of the part u32 -> [place, u32 size, value as msgpack]...
 *
 * With a row for each batch, a large set also has the number of its values (element_counts.h). In
 * `closing` that is an element without bytes, and only the values that are new follow it.
 *
 * The values of a list have versions (pipeline/state/value_version.h). They are changed when their
 * window closes, and not before. Values that older versions of this program stored are read too
 * (element_old.h).
 *
 * Late records correct windows as in windows.c, and a refresh works as it does there.
 *
 * Rows are in the same order as those of windows.c.
 */
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "operators/windows/element_counts.h"
#include "operators/windows/element_old.h"
#include "operators/windows/fill_store.h"
#include "operators/windows/idle_keys.h"
#include "operators/windows/late_panes.h"
#include "operators/windows/new_elements.h"
#include "operators/windows/panes.h"
#include "operators/windows/unchanged.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/key.h"
#include "pipeline/flow/merge.h"
#include "pipeline/stage/join_watch.h"
#include "pipeline/stage/migration.h"
#include "pipeline/stage/shard.h"
#include "pipeline/stage/stage_chunk.h"
#include "pipeline/state/value_version.h"

#define CLOSING_BYTES_MAX ((size_t)(8 * MIB)) /* in memory; then runs on disk */
#define PART_BYTES        (64 * KIB)          /* of list() in the store; one value may be larger */
#define KEY_BYTES_MAX     (ELEMENT_KEY_BYTES_MAX + KIB)

struct element_run {
    struct stage_chunk *c;
    const struct window_shape *shape;
    struct window_ends ends; /* of the windows that the current elements are added to */
    bool are_stored;         /* the current elements come from the store */
    int64_t needed_from;     /* panes from here on are kept */
    bool is_list;            /* else distinct() */
    bool is_single;          /* a list whose values are groups of their own */
    bool updates;            /* a row in each epoch in which a window changed, not when it closes */
    bool keeps_time;         /* results of running() have the time of their key */
    struct mill_shuffle closing;
    struct mill_shuffle *windows; /* gets the elements of windows: `closing`, or of `unchanged` */
    struct unchanged unchanged;
    struct buffer owner;  /* of the current elements: time, key group, and the key as an element */
    struct key_item home; /* the same as an item without a name */
    struct buffer home_key;
    struct buffer key;  /* for a new entry */
    struct buffer part; /* of list(), on its way to the store */
    uint32_t part_number;
    struct idle_keys idle;
    struct idle_key old; /* of the owner, if it has records */
    uint64_t last_ms;    /* of the owner's records */
    struct corrections corrections;
    struct late_panes late;
    struct element_counts counts;
    bool is_counted;         /* the store has the number of the owner's elements */
    struct new_elements new; /* finds the new elements of a counted owner */
};

/* Inputs of `closing`. A key's time comes before its elements, as the entry's `order`. */
enum { INPUT_TIME, INPUT_ELEMENT = UNCHANGED_FIRST_INPUT };

static const struct mill_cell one = {.kind = MILL_NUMBER, .len = 1, .num = 1};

static bool gives_unchanged(const struct element_run *w)
{
    return w->windows != &w->closing;
}

static void append(struct buffer *b, const void *bytes, size_t size)
{
    int rc = buffer_append(b, bytes, size);
    check(rc == 0);
}

/* --- the owner of elements --- */

static struct slice owner_key(const struct element_run *w)
{
    return (struct slice){w->owner.data + PANE_HEADER_BYTES, w->owner.size - PANE_HEADER_BYTES};
}

static bool is_owner(const struct element_run *w, const struct shuffle_entry *entry)
{
    return w->owner.size > 0 && entry->key_size >= w->owner.size &&
           memcmp(entry->key, w->owner.data, w->owner.size) == 0;
}

static void set_home(struct element_run *w)
{
    w->home = (struct key_item){buffer_slice(&w->home_key), pane_header_group(w->owner.data),
                                AREA_ELEMENT, pane_header_time(w->owner.data), .rest = {"", 0}};
}

/* @param of  has the owner's time and key */
static void set_owner(struct element_run *w, const struct key_item *of)
{
    if (w->owner.size > 0 && w->home.time_ms == of->time_ms && slice_equal(w->home.key, of->key)) {
        return;
    }
    char header[PANE_HEADER_BYTES];
    pane_header_put(header, of->time_ms, of->group);
    buffer_clear(&w->owner);
    append(&w->owner, header, sizeof header);
    key_add_as_element(&w->owner, of->key);
    buffer_clear(&w->home_key);
    append(&w->home_key, of->key.data, of->key.size);
    set_home(w);
}

static void set_owner_of_entry(struct element_run *w, const struct shuffle_entry *entry)
{
    struct slice rest = {entry->key + PANE_HEADER_BYTES, entry->key_size - PANE_HEADER_BYTES};
    size_t size = key_element_size(rest);
    buffer_clear(&w->owner);
    append(&w->owner, entry->key, PANE_HEADER_BYTES + size);
    buffer_clear(&w->home_key);
    int rc = key_of_element(owner_key(w), &w->home_key);
    check(size > 0 && rc == 0);
    set_home(w);
}

/* --- what an element adds to windows that close --- */

/* @param entry  gets its key here */
static int add_closing(struct element_run *w, int64_t end_ms, struct slice element,
                       struct shuffle_entry *entry, struct error *e)
{
    char header[PANE_HEADER_BYTES];
    pane_header_put(header, (uint64_t)end_ms, w->home.group);
    buffer_clear(&w->key);
    append(&w->key, header, sizeof header);
    append(&w->key, owner_key(w).data, owner_key(w).size);
    append(&w->key, element.data, element.size);
    entry->key = w->key.data;
    entry->key_size = (uint32_t)w->key.size;
    entry->key_group = first_group_of_shard(w->c->task->shard);
    return shuffle_put(w->windows, entry, e);
}

static int contribute(struct element_run *w, struct slice element, const struct mill_cell *value,
                      struct error *e)
{
    const struct window_shape *s = w->shape;
    int64_t pane_ms = (int64_t)w->home.time_ms;
    int64_t last = window_last(s, pane_ms);
    int rc = 0;
    for (int64_t start = window_first(s, pane_ms); start <= last && rc == 0; start += s->slide_ms) {
        if (window_ends_have(w->ends, s, start)) {
            struct shuffle_entry entry = {
                .input = INPUT_ELEMENT, .origin = w->are_stored, .cell = *value};
            rc = add_closing(w, start + s->size_ms, element, &entry, e);
        }
    }
    return rc;
}

/* --- the store --- */

static void put(const struct element_run *w, struct slice name, struct slice value)
{
    state_put(STATE_OF(w->c->task), key_item_named(w->home, name), value);
}

static void finish_part(struct element_run *w)
{
    if (w->part.size > 0) {
        char name[sizeof(uint64_t) + sizeof(uint32_t)];
        bytes_put_u64(name, w->c->h->epoch.number);
        bytes_put_u32(name + sizeof(uint64_t), w->part_number++);
        put(w, (struct slice){name, sizeof name}, buffer_slice(&w->part));
        buffer_clear(&w->part);
    }
}

static void keep(struct element_run *w, struct slice element, const struct mill_cell *value)
{
    if (!w->is_list) {
        put(w, element, STATE_EMPTY);
        return;
    }
    struct buffer *packed = &w->c->h->value;
    buffer_clear(packed);
    stage_chunk_add_version(w->c, packed, 0);
    bool is_value = cell_add_msgpack(value, packed);
    check(is_value && !packed->failed);
    append(&w->part, element.data, element.size);
    int rc = bytes_add_string(&w->part, packed->data, packed->size);
    check(rc == 0);
    if (w->part.size >= PART_BYTES) {
        finish_part(w);
    }
}

static bool is_needed(const struct element_run *w)
{
    return (int64_t)w->home.time_ms >= w->needed_from;
}

/* Store an element of the batch if its pane is needed, and add the element to its windows. */
static int add_element(struct element_run *w, struct slice element, const struct mill_cell *value,
                       struct error *e)
{
    if (is_needed(w)) {
        keep(w, element, value);
    }
    return contribute(w, element, value, e);
}

static int add_new(void *context, struct slice element, struct error *e)
{
    return add_element(context, element, &one, e);
}

/*
 * Add an element of an old value. A counted element needs its own entry, so later batches find it.
 */
static int contribute_old(void *context, struct slice element, const struct mill_cell *value,
                          struct error *e)
{
    struct element_run *w = context;
    struct mill_cell cell = *value;
    cell.known = w->is_list && w->c->stage->version != 1 ? 1 : 0;
    bool is_counted = w->updates && !w->is_list && !gives_unchanged(w);
    return is_counted ? add_element(w, element, &cell, e) : contribute(w, element, &cell, e);
}

static int contribute_part(struct element_run *w, struct slice value, struct error *e)
{
    struct reader in = reader_of(value);
    int rc = 0;
    while (reader_left(&in) > 0 && rc == 0) {
        struct slice place = reader_bytes(&in, ELEMENT_PLACE_BYTES);
        struct slice packed = reader_string(&in);
        uint16_t old = 0;
        rc = stage_chunk_take_version(w->c, &packed, &old, e);
        struct mill_cell cell = cell_of_msgpack(packed);
        cell.known = old;
        bool is_damaged = in.failed || packed.size == 0;
        rc = is_damaged ? shard_damaged_window(e) : rc == 0 ? contribute(w, place, &cell, e) : rc;
    }
    return rc;
}

/* An item is an element, their number, a part of a list, or a value of an older version. */
static int contribute_stored(void *context, const struct key_item *item, struct error *e)
{
    struct element_run *w = context;
    set_owner(w, item);
    if (item->area == AREA_PANE) {
        return element_old_each(w->is_list, item->value, contribute_old, w, e);
    }
    if (w->is_list) {
        return contribute_part(w, item->value, e);
    }
    return item->rest.size == 0 ? 0 : contribute(w, item->rest, &one, e);
}

/* Add the elements of the owner's value in the old format (element_old.h), if there is one. */
static int contribute_old_stored(struct element_run *w, struct error *e)
{
    OWNED_BUFFER value = {.max = LIMIT_STATE_VALUE_BYTES_MAX + KIB};
    struct key_item pane = w->home;
    pane.area = AREA_PANE;
    int rc = state_get(STATE_OF(w->c->task), pane, &value, e);
    return rc == 1 ? element_old_each(w->is_list, buffer_slice(&value), contribute_old, w, e) : rc;
}

/* Add all stored elements of the owner's pane and key. */
static int recall_owner(struct element_run *w, struct error *e)
{
    if ((int64_t)w->home.time_ms > w->c->task->stored_until_ms) {
        return 0;
    }
    w->are_stored = true;
    int rc = contribute_old_stored(w, e);
    rc = rc == 0 ? state_each(STATE_OF(w->c->task), state_names(w->home), contribute_stored, w, e)
                 : rc;
    arena_reset(&w->c->h->arena);
    w->are_stored = false;
    return rc;
}

/* As recall_owner, but add only the number of the elements if the store has that number. */
static int recall_or_count(struct element_run *w, struct error *e)
{
    uint64_t count = 0;
    int rc = element_counts_get(&w->counts, w->home, &count, e);
    if (rc != 0 || count == 0) {
        return rc == 0 ? recall_owner(w, e) : rc;
    }
    struct mill_cell cell = cell_number((double)count);
    w->is_counted = w->are_stored = true;
    rc = contribute(w, (struct slice){"", 0}, &cell, e);
    w->are_stored = false;
    return rc;
}

/* --- panes with records --- */

/* With correct_for: note a pane with late records. */
static int note_late(struct element_run *w, struct error *e)
{
    int64_t pane_ms = (int64_t)w->home.time_ms;
    if (pane_ms < window_needed_from(w->shape, w->corrections.expired_before_ms)) {
        return corrections_refuse(w->c, w->home.key, e);
    }
    return w->updates ? 0 : late_panes_add(&w->late, w->home.key, pane_ms, e);
}

static int note_time(struct element_run *w, struct error *e)
{
    uint64_t last_ms = idle_keys_time(&w->idle, &w->old, w->last_ms);
    idle_keys_put(&w->idle, w->home.key, &w->old, last_ms, STATE_EMPTY);
    if (!w->keeps_time) {
        return 0;
    }
    struct shuffle_entry time = {.input = INPUT_TIME, .order = last_ms, .cell = one};
    return add_closing(w, w->shape->size_ms, (struct slice){"", 0}, &time, e);
}

static int finish_owner(struct element_run *w, struct error *e)
{
    int rc = w->owner.size > 0 ? note_time(w, e) : 0;
    rc = rc == 0 && w->is_counted ? new_elements_flush(&w->new, e) : rc;
    w->last_ms = 0;
    w->is_counted = false;
    finish_part(w);
    return rc;
}

static int begin_touched(struct element_run *w, const struct shuffle_entry *entry, struct error *e)
{
    int rc = finish_owner(w, e);
    set_owner_of_entry(w, entry);
    w->part_number = 0;
    rc = rc == 0 ? idle_keys_get(&w->idle, w->home.key, &w->old, e) : rc;
    rc = rc == 0 && w->corrections.is_on ? note_late(w, e) : rc;
    /* With a row for each change, a change needs all elements of the pane and key. */
    bool needs_all = w->updates && !w->old.is_expired;
    return rc == 0 && needs_all ? recall_or_count(w, e) : rc;
}

static int read_touched(void *context, struct merge *m, struct error *e)
{
    struct element_run *w = context;
    const struct shuffle_entry *entry = NULL;
    w->ends = (struct window_ends){w->corrections.expired_before_ms,
                                   w->updates ? WATERMARK_END : w->c->task->watermark_ms};
    int rc = merge_next(m, &entry, e);
    while (rc == 1) {
        rc = is_owner(w, entry) ? 0 : begin_touched(w, entry, e);
        struct slice element = {entry->key + w->owner.size, entry->key_size - w->owner.size};
        uint64_t time_ms = w->is_list ? bytes_get_u64(element.data) : entry->origin;
        w->last_ms = time_ms > w->last_ms ? time_ms : w->last_ms;
        if (rc == 0 && w->is_counted) {
            rc = new_elements_add(&w->new, key_item_named(w->home, element), e);
        } else if (rc == 0) {
            rc = add_element(w, element, &entry->cell, e);
        }
        rc = rc == 0 ? merge_next(m, &entry, e) : rc;
    }
    rc = rc == 0 ? finish_owner(w, e) : rc;
    buffer_clear(&w->owner);
    return rc;
}

/* --- panes in the store that close --- */

static int take_stored(void *context, const struct key_item *item, struct error *e)
{
    struct element_run *w = context;
    panes_close(&w->corrections, w->c, item, w->needed_from);
    return w->updates ? 0 : contribute_stored(w, item, e);
}

static int scan_closing(struct element_run *w, struct error *e)
{
    w->ends = (struct window_ends){w->corrections.task.before_ms, w->c->task->watermark_ms};
    w->are_stored = true;
    return panes_each_closing(&w->corrections, take_stored, w, e);
}

/* Add the stored elements to windows with late records. */
static int recall_run(void *context, const struct late_run *run, struct error *e)
{
    struct element_run *w = context;
    w->ends = late_run_ends(run, w->shape);
    int rc = 0;
    for (int64_t ms = run->panes_from_ms; ms < run->panes_to_ms && rc == 0;
         ms += w->shape->pane_ms) {
        struct key_item pane = key_item_at(AREA_PANE, (uint64_t)ms, run->key);
        set_owner(w, &pane);
        rc = recall_owner(w, e);
    }
    return rc;
}

/* Check that an item's values have the current format. All values of a part are of one epoch. */
static int check_version(void *context, const struct key_item *item, struct error *e)
{
    const struct element_run *w = context;
    (void)e;
    if (item->area == AREA_VALUE) {
        return 0; /* the time of a key */
    }
    struct reader in = reader_of(item->value);
    reader_bytes(&in, ELEMENT_PLACE_BYTES);
    struct slice first = reader_string(&in);
    uint16_t version = item->area == AREA_ELEMENT ? value_version_take(&first) : 1;
    return version == w->c->stage->version ? 0 : MIGRATION_WAITS;
}

/* --- windows --- */

static struct mill_group *begin_window(struct element_run *w, const struct shuffle_entry *entry)
{
    set_owner_of_entry(w, entry);
    struct slice key = w->home.key;
    struct mill_group *g = stage_chunk_add_group(w->c, key.data, (uint32_t)key.size);
    stage_chunk_set_window(w->c, g, (int64_t)pane_header_time(entry->key));
    return g;
}

/* Whether the element differs from the previous element, which is in w->key. */
static bool is_new(struct element_run *w, const struct shuffle_entry *entry)
{
    bool is_same =
        entry->key_size == w->key.size && memcmp(entry->key, w->key.data, w->key.size) == 0;
    if (!is_same) {
        buffer_clear(&w->key);
        append(&w->key, entry->key, entry->key_size);
    }
    return !is_same;
}

/* Turn a window whose list is too large into a dead letter. The window gives no result. */
static int drop_window(struct element_run *w, const struct mill_group *g, struct error *e)
{
    char message[160];
    snprintf(message, sizeof message,
             "the window from %.0f to %.0f has more than 64 MiB of values, too many for a list; it "
             "gives no result",
             g->start_ms, g->end_ms);
    return stage_chunk_drop_last(w->c, message, e);
}

/* Store the count of a window's elements in its pane. */
static void keep_count(struct element_run *w, double count)
{
    struct key_item pane = w->home;
    pane.time_ms -= (uint64_t)w->shape->size_ms;
    if ((int64_t)pane.time_ms >= w->needed_from) {
        element_counts_put(&w->counts, pane, (uint64_t)count);
    }
}

static int note_result(struct element_run *w, struct mill_group *g, bool was_stored,
                       struct error *e)
{
    struct corrections *k = &w->corrections;
    int64_t end_ms = (int64_t)w->home.time_ms;
    corrections_note_result(k, w->c, g, end_ms, panes_result(k, end_ms, was_stored));
    if (w->updates && !w->is_list) {
        keep_count(w, w->c->h->chunk.cells[g->first].num);
    }
    return w->c->gives_all ? unchanged_leave_out(&w->unchanged, stage_group_key(g), end_ms, e) : 0;
}

static int read_window(void *context, struct merge *m, const struct shuffle_entry **entry,
                       struct error *e)
{
    struct element_run *w = context;
    static const struct mill_cell none = {.kind = MILL_NUMBER, .len = 1, .num = 0};
    struct mill_group *g = begin_window(w, *entry);
    size_t bytes = w->c->h->arena.bytes;
    bool fits = true;
    bool was_stored = false;
    buffer_clear(&w->key);
    if (!w->is_list) {
        stage_chunk_add_cell(w->c, &none, false);
    }
    int rc = 1;
    if ((*entry)->input == INPUT_TIME) {
        g->state.num = (double)(*entry)->order;
        rc = merge_next(m, entry, e);
    }
    while (rc == 1 && is_owner(w, *entry)) {
        was_stored = was_stored || (*entry)->origin == 1;
        if (!w->is_list) {
            double count = (*entry)->key_size == w->owner.size ? (*entry)->cell.num : 1;
            w->c->h->chunk.cells[g->first].num += is_new(w, *entry) ? count : 0;
        } else if (fits) {
            stage_chunk_add_cell(w->c, &(*entry)->cell, true);
            size_t cells = (w->c->cell_count - g->first) * sizeof(struct mill_cell);
            fits = w->c->h->arena.bytes - bytes + cells <= LIMIT_GROUP_BYTES_MAX;
        }
        rc = merge_next(m, entry, e);
    }
    g->count = w->c->cell_count - g->first;
    int ended = rc >= 0 && !gives_unchanged(w) ? note_result(w, g, was_stored, e) : 0;
    ended = rc >= 0 && ended == 0 && !fits ? drop_window(w, g, e) : ended;
    return ended != 0 ? ended : rc;
}

/* Read one value: window() gives the records of its batches again. */
static int read_single(void *context, struct merge *m, const struct shuffle_entry **entry,
                       struct error *e)
{
    struct element_run *w = context;
    struct mill_group *g = begin_window(w, *entry);
    stage_chunk_add_cell(w->c, &(*entry)->cell, true);
    g->count = 1;
    return merge_next(m, entry, e);
}

static int read_windows(void *context, struct merge *m, struct error *e)
{
    struct element_run *w = context;
    return stage_chunk_run_merged(w->c, m, w->is_single ? read_single : read_window, w, e);
}

static int give_unchanged(struct element_run *w, struct error *e)
{
    w->ends = panes_given_ends(&w->corrections);
    w->windows = &w->unchanged.parts;
    int rc = panes_each_given(&w->corrections, contribute_stored, w, e);
    return rc == 0 ? unchanged_give(&w->unchanged, &w->idle, read_window, w, e) : rc;
}

/* Each value of a list with `has_sides` is a pair that begins with "left" or "right". */
static void watch_side(struct join_watch *w, const struct shuffle_entry *entry)
{
    static const char right[] = "\x92\xa5right";
    const struct mill_cell *value = &entry->cell;
    if (value->kind != MILL_PACKED || entry->key_size <= PANE_HEADER_BYTES) {
        return;
    }
    struct side_key k = {
        .key = {entry->key + PANE_HEADER_BYTES, entry->key_size - PANE_HEADER_BYTES},
        .window = (bytes_get_u64(entry->key) >> 16) + 1, /* the first pane is 0 */
        .is_right = value->len >= sizeof right && memcmp(value->ptr, right, sizeof right - 1) == 0,
    };
    join_watch_add(w, k);
}

static int run(struct stage_chunk *c, struct error *e)
{
    if (settings_flag(&c->stage->settings, "has_sides")) {
        join_watch_run(c, &(struct join_layout){.read_entry = watch_side, .in_lists = true});
    }
    struct element_run w = {
        .c = c,
        .shape = &c->stage->window,
        .is_list = settings_flag(&c->stage->settings, "is_list"),
        .is_single = settings_flag(&c->stage->settings, "is_single"),
        .updates = settings_flag(&c->stage->settings, "updates"),
        .keeps_time = settings_flag(&c->stage->settings, "keeps_time"),
        .counts = {c->task, -1, -1},
    };
    int rc = corrections_read(&w.corrections, c->stage, c->task, e);
    rc = rc == 0 ? fill_store_drop_unused(c->stage, c->task, e) : rc;
    rc = rc == 0 && !w.is_list ? element_counts_begin(&w.counts, c->task, w.updates, e) : rc;
    if (rc != 0) {
        return rc;
    }
    w.needed_from = window_needed_from(w.shape, w.corrections.expired_ms);
    late_panes_init(&w.late, &w.corrections, c->h->options.spill_folder);
    buffer_init(&w.owner, ELEMENT_KEY_BYTES_MAX);
    buffer_init(&w.home_key, ELEMENT_KEY_BYTES_MAX);
    buffer_init(&w.key, KEY_BYTES_MAX);
    buffer_init(&w.part, PART_BYTES + LIMIT_RECORD_BYTES_MAX + KIB);
    shuffle_init(&w.closing, c->h->options.spill_folder, CLOSING_BYTES_MAX);
    w.windows = &w.closing;
    unchanged_init(&w.unchanged, c, true);
    new_elements_init(&w.new, STATE_OF(c->task), add_new, &w);
    struct migration migration;
    rc = migration_begin(&migration, c, check_version, &w, e);
    migration_end(&migration);
    rc = rc == 0 ? idle_keys_begin(&w.idle, c, IDLE_ONLY_ELEMENTS, e) : rc;
    rc = rc == 0 ? shard_read(c->task, NULL, read_touched, &w, e) : rc;
    rc = rc == 0 ? scan_closing(&w, e) : rc;
    rc = rc == 0 ? late_panes_each(&w.late, recall_run, &w, e) : rc;
    rc = rc == 0 ? panes_expire(&w.corrections, e) : rc;
    rc = rc == 0 ? shard_read_own(c->task, &w.closing, read_windows, &w, e) : rc;
    rc = rc == 0 && c->gives_all ? give_unchanged(&w, e) : rc;
    rc = idle_keys_end(&w.idle, rc, e);
    corrections_write(&w.corrections);
    element_counts_end(&w.counts, w.needed_from);
    new_elements_deinit(&w.new);
    unchanged_deinit(&w.unchanged);
    late_panes_deinit(&w.late);
    shuffle_deinit(&w.closing);
    buffer_deinit(&w.owner);
    buffer_deinit(&w.home_key);
    buffer_deinit(&w.key);
    buffer_deinit(&w.part);
    return rc;
}

static bool is_idle(const struct graph_stage *stage, const struct stage_task *t)
{
    return panes_are_idle(stage, t) && idle_keys_none_due(stage, t);
}

static bool is_list(const struct graph_stage *stage)
{
    return settings_flag(&stage->settings, "is_list");
}

const struct stage_ops stage_elements = {
    .name = "elements",
    .migrates_lazily = is_list,
    .run = run,
    .can_give_all = corrections_can_give_all,
    .is_idle = is_idle,
    .has_expired = idle_keys_have_expired,
    .open_windows = panes_open_windows,
    .gone_until = corrections_gone_until,
};
