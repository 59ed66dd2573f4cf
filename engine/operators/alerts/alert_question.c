#include "operators/alerts/alert_question.h"

#include <string.h>

#include "base/unicode.h"
#include "observe/inspect/question.h"
#include "observe/inspect/state.h"
#include "operators/alerts/alert_store.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/pack.h"
#include "pipeline/data/sort.h"
#include "pipeline/stage/state_form.h"
#include "pipeline/stage/state_view.h"

#define TEXT_BYTES_MAX  (64 * KIB)
#define PAGE_KEYS       20
#define PAGE_TEXT_BYTES 300
#define JSON_BYTES_MAX  (8 * (size_t)LIMIT_STATE_VALUE_BYTES_MAX)

/* Where to look, and for what. */
struct query {
    struct store *store;
    const struct identity_set *identities;
    uint32_t shards;
    struct slice name; /* of an alert; empty: all alerts */
    uint32_t limit;
    size_t text_bytes;
};

struct listed {
    char *key;
    char *value;
    const char *status;
    int64_t since_ms;
    bool is_cut;
};

struct list {
    const struct query *query;
    struct listed *items;
    uint32_t count;
    uint32_t capacity;
    struct buffer json;
};

/* --- the keys of one alert --- */

static int by_since(const void *left, const void *right)
{
    const struct listed *a = left;
    const struct listed *b = right;
    return a->since_ms != b->since_ms ? (a->since_ms < b->since_ms ? -1 : 1)
                                      : strcmp(a->key, b->key);
}

static void keep_first(struct list *l, uint32_t count)
{
    sort_array(l->items, l->count, sizeof *l->items, by_since);
    for (; l->count > count; l->count--) {
        memory_free(l->items[l->count - 1].key);
        memory_free(l->items[l->count - 1].value);
    }
}

/* Return a copy of l->json, cut to the limit between two characters, and clear the buffer. */
static char *take_text(struct list *l, bool *is_cut)
{
    json_make_utf8(&l->json, 0);
    size_t size = utf8_cut(buffer_slice(&l->json), l->query->text_bytes);
    *is_cut = *is_cut || size < l->json.size || l->json.failed;
    char *text = memory_copy(size == 0 ? "" : l->json.data, size);
    buffer_clear(&l->json);
    return text;
}

/* A key of the shard's list must have a value, so a missing one is damage too. */
static int add_key(struct list *l, const struct state_place *at, struct slice key, struct error *e)
{
    OWNED_BUFFER value = {.max = ALERT_STATE_BYTES_MAX};
    struct alert_state s;
    int rc = state_get(at, key_item_at(AREA_VALUE, 0, key), &value, e);
    rc = rc >= 0 ? alert_state_read(buffer_slice(&value), &s, e) : rc;
    if (rc != 0) {
        return rc;
    }
    struct listed one = {.status = alert_status_name(s.key.status),
                         .since_ms = (int64_t)s.key.since_ms + s.offset_ms};
    size_t used = 0;
    (void)!json_add_key(&l->json, key.data, key.size);
    one.key = take_text(l, &one.is_cut);
    one.is_cut |= cell_msgpack_to_json(s.key.latest.value, &used, &l->json) != 0;
    one.value = take_text(l, &one.is_cut);
    l->items = memory_room(l->items, l->count, &l->capacity, sizeof *l->items);
    l->items[l->count++] = one;
    if (l->count > 2 * l->query->limit) {
        keep_first(l, l->query->limit);
    }
    return 0;
}

static int pack_keys(const struct query *q, uint16_t number, struct buffer *into, struct error *e)
{
    struct list l = {.query = q, .json.max = JSON_BYTES_MAX};
    int rc = 0;
    FOR_EACH_SHARD (shard, q->shards) {
        struct state_place at = {q->store, number, .shard = shard};
        OWNED_CURSOR keys;
        state_cursor_open(&keys, &at, state_area(AREA_INDEX));
        for (uint32_t n = 0; n < q->limit && rc == 0 && (rc = state_cursor_next(&keys, e)) == 1;
             n++) {
            rc = add_key(&l, &at, keys.item.key, e);
        }
    }
    keep_first(&l, q->limit);
    pack_array(into, l.count);
    for (uint32_t i = 0; i < l.count; i++) {
        pack_map(into, 5);
        pack_text(into, "key", l.items[i].key);
        pack_text(into, "status", l.items[i].status);
        pack_number(into, "since", (double)l.items[i].since_ms);
        pack_text(into, "value", l.items[i].value);
        pack_flag(into, "is_cut", l.items[i].is_cut);
    }
    keep_first(&l, 0);
    memory_free(l.items);
    buffer_deinit(&l.json);
    return rc;
}

/* --- all alerts --- */

static bool is_alert(const struct identity *i)
{
    return i->category == IDENTITY_STATE && i->is_present && strcmp(i->kind, "alert") == 0;
}

static bool is_wanted(const struct query *q, const struct identity *i)
{
    return q->store != NULL && is_alert(i) && (q->name.size == 0 || slice_is(q->name, i->identity));
}

static int pack_alert(const struct query *q, const struct identity *i, struct buffer *into,
                      struct error *e)
{
    struct alert_counts counts =
        alert_count(&(struct state_place){q->store, .operator_number = i->number}, q->shards);
    pack_map(into, 6);
    pack_text(into, "operator", i->identity);
    pack_text(into, "label", i->line);
    pack_number(into, "firing", (double)counts.firing);
    pack_number(into, "silent", (double)counts.silent);
    pack_number(into, "pending", (double)counts.pending);
    pack_name(into, "keys");
    return pack_keys(q, i->number, into, e);
}

/* Appends a complete msgpack list even if it fails. */
static int pack_alerts(const struct query *q, struct buffer *into, struct error *e)
{
    const struct identity_set *set = q->identities;
    size_t begin = into->size;
    int result = 0;
    for (uint32_t k = 0; k < set->count; k++) {
        int rc = is_wanted(q, &set->items[k]) ? pack_alert(q, &set->items[k], into, e) : 0;
        result = rc != 0 ? rc : result;
    }
    pack_array_from(into, begin);
    return result;
}

static struct query query_of_request(struct slice request)
{
    return (struct query){
        .shards = SHARDS_ALL,
        .name = pack_find_text(request, "operator", ""),
        .limit = inspect_state_limit(request),
        .text_bytes = TEXT_BYTES_MAX,
    };
}

/* In a cluster, the store also has old copies of other instances' keys. */
static void look_at_job(struct query *q, const struct job *job, uint32_t shards)
{
    q->store = job->data->store;
    q->identities = &job->identities;
    q->shards = shards;
}

static int pack_for_page(const struct job *job, uint32_t shards, struct buffer *into,
                         struct error *e)
{
    struct query q = {.limit = PAGE_KEYS, .text_bytes = PAGE_TEXT_BYTES};
    look_at_job(&q, job, shards);
    return pack_alerts(&q, into, e);
}

static bool is_other(const struct identity *i)
{
    return state_form_is_listed(i) && !is_alert(i);
}

static int pack_all(const struct query *q, struct buffer *into, struct error *e)
{
    const struct identity_set *set = q->identities;
    pack_map(into, 2);
    pack_name(into, "others");
    size_t begin = into->size;
    for (uint32_t k = 0; k < set->count; k++) {
        if (is_other(&set->items[k])) {
            pack_name(into, set->items[k].identity);
        }
    }
    pack_array_from(into, begin);
    pack_name(into, "alerts");
    return pack_alerts(q, into, e);
}

static int answer_running(const struct job *job, uint32_t shards, struct slice request,
                          struct buffer *into, struct error *e)
{
    struct query q = query_of_request(request);
    look_at_job(&q, job, shards);
    return pack_all(&q, into, e);
}

static int answer_stored(const struct data_folder *d, struct slice request, struct buffer *into,
                         struct error *e)
{
    OWNED_IDENTITIES set = {.count = 0};
    struct query q = query_of_request(request);
    q.store = d->store;
    q.identities = &set;
    int rc = state_subject_identities(d->store, &set, e);
    /* An instance that has stopped has no keys: others have taken them. */
    if (rc == 0 && state_view_is_of_cluster(d->store)) {
        q.store = NULL;
    }
    return rc == 0 ? pack_all(&q, into, e) : rc;
}

/* --- the answers of several instances --- */

static void merge_lists(const struct survey_answers *all, uint32_t limit, struct buffer *into)
{
    const struct survey_sum how = {"operator", (const char *const[]){"label", NULL},
                                   (const char *const[]){"firing", "silent", "pending", NULL}};
    survey_merge_sums_and_keys(all, &how, limit, into);
}

static void merge_answers(const struct survey_answers *all, uint32_t limit, struct buffer *into)
{
    struct survey_answers lists = survey_answers_field(all, "alerts");
    pack_map(into, 2);
    pack_copy(into, "others", cell_find(all->items[0].body, "others"));
    pack_name(into, "alerts");
    merge_lists(&lists, limit, into);
}

static void merge_for_page(const struct survey_answers *all, struct buffer *into)
{
    merge_lists(all, PAGE_KEYS, into);
}

const struct question_ops question_alerts = {
    .name = "alerts",
    .answer = answer_running,
    .answer_stored = answer_stored,
    .limit_of = inspect_state_limit,
    .merge = merge_answers,
    .pack_for_page = pack_for_page,
    .merge_for_page = merge_for_page,
};

/* --- for `stats` --- */

void alert_pack_figures(const struct state_place *at, uint32_t shards, struct buffer *into)
{
    struct alert_counts counts = alert_count(at, shards);
    pack_name(into, "alerts");
    pack_map(into, 6);
    pack_number(into, "pending", (double)counts.pending);
    pack_number(into, "firing", (double)counts.firing);
    pack_number(into, "silent", (double)counts.silent);
    pack_number(into, "firing_rows", (double)counts.firing_rows);
    pack_number(into, "silent_rows", (double)counts.silent_rows);
    pack_number(into, "resolved_rows", (double)counts.resolved_rows);
}
