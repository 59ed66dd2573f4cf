#include "observe/inspect/state.h"

#include <math.h>

#include "pipeline/data/cell.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/key_value.h"
#include "pipeline/data/pack.h"
#include "pipeline/stage/state_view.h"

#define LIMIT_DEFAULT 10
#define LIMIT_MAX     10000

int state_look_open(struct state_look *l, struct store *store, const struct identity_set *members,
                    struct slice name, struct error *e)
{
    *l = (struct state_look){.subject.store = NULL};
    const struct identity *member = state_form_find(members, name, e);
    if (member == NULL) {
        return MILL_EINVAL;
    }
    if (store == NULL) {
        return error_set(e, MILL_ENOSPC, "the data directory is closed until the disk has room");
    }
    int rc = state_subject_init(&l->subject, store, member, e);
    l->subject.is_brief = l->subject.is_raw = true;
    key_reader_init(&l->reader, store, member->number, l->subject.form->areas);
    state_shown_init(&l->shown);
    if (l->subject.form->has_raw) { /* all records of a hot key may exceed the memory */
        l->shown.value.max = LIMIT_CONTROL_ANSWER_BYTES;
    }
    return rc;
}

void state_look_close(struct state_look *l)
{
    state_subject_deinit(&l->subject);
    key_reader_deinit(&l->reader);
    state_shown_deinit(&l->shown);
}

int state_look_show(struct state_look *l, const struct key_state *k, struct error *e)
{
    bool has_none = l->subject.form->has_values && key_state_in(k, AREA_VALUE).count == 0;
    return has_none ? 0 : state_subject_show(&l->subject, k, &l->shown, e);
}

/* --- a list of states --- */

struct list {
    struct state_look look;
    struct buffer states;
    uint32_t count;
    bool has_held; /* the list includes keys that have only held records */
};

static int add_state(struct list *l, const struct key_state *k, struct error *e)
{
    struct state_shown *shown = &l->look.shown;
    int rc = l->has_held ? state_subject_show(&l->look.subject, k, shown, e)
                         : state_look_show(&l->look, k, e);
    if (rc != 1) {
        return rc;
    }
    bool has_more = shown->more_count > 0;
    OWNED_BUFFER text = {.max = (size_t)LIMIT_KEY_BYTES_MAX * 8};
    (void)!json_add_key(&text, k->key.data, k->key.size);
    bool has_shard = l->look.reader.skipped_shards != 0;
    bool is_raw = l->look.subject.is_raw && l->look.subject.form->has_raw;
    pack_map(&l->states, 1u + (shown->value.size > 0) + has_more + has_shard + is_raw);
    if (is_raw) {
        pack_flag(&l->states, "is_raw", true);
    }
    if (has_shard) {
        pack_number(&l->states, "shard", shard_of_group(k->group));
    }
    pack_slice(&l->states, "key", buffer_slice(&text));
    if (shown->value.size > 0) {
        pack_copy(&l->states, "value", buffer_slice(&shown->value));
    }
    if (has_more) {
        pack_name(&l->states, "more");
        pack_map(&l->states, shown->more_count);
        (void)!buffer_append(&l->states, shown->more.data, shown->more.size);
    }
    l->count++;
    return 0;
}

uint32_t inspect_state_limit(struct slice request)
{
    double limit = pack_find_number(request, "limit", LIMIT_DEFAULT);
    return limit >= 0 ? (uint32_t)fmin(limit, LIMIT_MAX) : LIMIT_DEFAULT;
}

/*
 * Add the state of `key`, or the states that follow `after`, or else the operator's first states.
 */
static int add_states(struct list *l, struct slice request, struct error *e)
{
    struct slice one = cell_find(request, "key");
    struct slice given = one.size > 0 ? one : cell_find(request, "after");
    uint32_t count_max = inspect_state_limit(request);
    OWNED_BUFFER key = {.max = LIMIT_KEY_BYTES_MAX};
    struct key_state k;
    int rc = 0;
    if (given.size > 0) {
        if (!key_of_msgpack(given, &key) || key.failed) {
            return error_set(e, MILL_EINVAL,
                             "this is not a key; a key is text, a number, true, false or a list");
        }
        k = key_state_of(buffer_slice(&key));
        rc = (one.size > 0 ? key_reader_find : key_reader_advance)(&l->look.reader, &k, e);
    }
    if (one.size > 0) {
        return rc == 0 ? add_state(l, &k, e) : rc;
    }
    while (rc == 0 && l->count < count_max && !l->states.failed &&
           (rc = key_reader_next(&l->look.reader, &k, e)) == 1) {
        rc = add_state(l, &k, e);
    }
    return rc;
}

static void add_operators(const struct identity_set *members, struct buffer *into)
{
    struct error e;
    const struct identity *meant = state_form_find(members, (struct slice){"", 0}, &e);
    OWNED_BUFFER list = {.max = into->max};
    uint32_t count = 0;
    for (uint32_t k = 0; k < members->count; k++) {
        const struct identity *i = &members->items[k];
        if (state_form_is_listed(i)) {
            pack_map(&list, 2);
            pack_text(&list, "operator", i->identity);
            pack_flag(&list, "is_default", i == meant);
            count++;
        }
    }
    state_form_add_list(&list, count, into);
}

static int answer(struct store *store, const struct identity_set *members, uint32_t shards,
                  struct slice request, struct buffer *into, struct error *e)
{
    if (pack_has(request, "operators")) {
        add_operators(members, into);
        return 0;
    }
    struct list l = {.states.max = into->max, .has_held = pack_has(request, "held")};
    int rc = state_look_open(&l.look, store, members, pack_find_text(request, "operator", ""), e);
    l.look.subject.is_raw = !pack_has(request, "readable");
    l.look.reader.skipped_shards = SHARDS_ALL & ~shards;
    rc = rc == 0 ? add_states(&l, request, e) : rc;
    if (rc == 0) {
        state_form_add_list(&l.states, l.count, into);
    }
    state_look_close(&l.look);
    buffer_deinit(&l.states);
    return rc;
}

int inspect_state(const struct job *job, uint32_t shards, struct slice request, struct buffer *into,
                  struct error *e)
{
    return answer(job->data->store, &job->identities, shards, request, into, e);
}

int inspect_state_stored(const struct data_folder *d, struct slice request, struct buffer *into,
                         struct error *e)
{
    OWNED_IDENTITIES members = {0};
    if (state_view_is_of_cluster(d->store)) {
        return error_set(e, MILL_ENOENT,
                         "no job runs in %s, and its copy of the cluster's state may be old; "
                         "ask an instance that runs, or start one",
                         d->path);
    }
    int rc = state_subject_identities(d->store, &members, e);
    return rc == 0 ? answer(d->store, &members, SHARDS_ALL, request, into, e) : rc;
}
