#include "change/reload/repair/store_graft.h"

#include "pipeline/flow/watermark.h"
#include "pipeline/stage/state_form.h"
#include "pipeline/state/epoch_record.h"
#include "pipeline/state/keys.h"
#include "pipeline/state/meta.h"

struct graft {
    struct store *to;
    struct store *from;
    struct store_batch *batch;
};

static int copy_range(struct graft *g, enum store_family f, struct slice from, struct slice to,
                      struct error *e)
{
    OWNED_ITERATOR *i = store_iterate(g->from, f, from, to);
    struct slice key;
    struct slice value;
    int rc = 0;
    while (rc == 0 && (rc = store_next(i, &key, &value, e)) == 1) {
        store_batch_put(g->batch, f, key, value);
        rc = 0;
        if (store_batch_bytes(g->batch) >= STORE_STEP_BYTES) {
            rc = store_write(g->to, g->batch, false, e);
            store_batch_clear(g->batch);
        }
    }
    return rc;
}

static int copy_state(struct graft *g, uint16_t number, struct error *e)
{
    int rc = 0;
    for (int k = 0; k < 4 && rc == 0; k++) {
        char from[sizeof number];
        char to[sizeof number];
        uint16_t prefix = (uint16_t)(k % 2 == 0 ? number : number | STORE_DEADLINE_OPERATOR);
        bytes_put_u16(from, prefix);
        bytes_put_u16(to, (uint16_t)(prefix + 1));
        rc = copy_range(g, k < 2 ? STORE_STATE : STORE_PARTS, (struct slice){from, sizeof from},
                        (struct slice){to, sizeof to}, e);
    }
    return rc;
}

static int replace_numbered(struct graft *g, enum meta_kind kind, uint16_t number, struct error *e)
{
    struct store_key from = meta_key_numbered(kind, number);
    struct store_key to = meta_key_numbered(kind, (uint16_t)(number + 1));
    store_batch_remove_range(g->batch, STORE_META, store_key_slice(&from), store_key_slice(&to));
    return copy_range(g, STORE_META, store_key_slice(&from), store_key_slice(&to), e);
}

static int read_watermark(struct store *store, uint16_t event, int64_t *ms, struct error *e)
{
    OWNED_WATERMARK w = watermark_with((struct watermark_options){0});
    int rc = watermark_load(&w, store, event, e);
    *ms = w.now_ms;
    return rc;
}

/* A watermark that follows the job's is ahead of it if the end of the input has closed longer
 * windows. */
static int copy_watermark(struct graft *g, const struct rebuild_scope *scope,
                          const struct rebuild_event *event, struct error *e)
{
    int64_t job_ms = 0;
    int64_t fork_ms = 0;
    int rc = read_watermark(g->to, event->number, &job_ms, e);
    rc = rc == 0 ? read_watermark(g->from, event->number, &fork_ms, e) : rc;
    if (rc != 0 || (rebuild_follows(scope, event) && fork_ms <= job_ms)) {
        return rc;
    }
    for (enum meta_kind kind = 0; kind < META_UNDECLARED && rc == 0; kind++) {
        if (meta_declarations[kind].rebuild == META_OF_FORK) {
            rc = replace_numbered(g, kind, event->number, e);
        }
    }
    return rc;
}

static int take_histories(struct store *fork, struct rebuild_plan *plan, struct error *e)
{
    OWNED_IDENTITIES built = {0};
    int rc = state_subject_identities(fork, &built, e);
    for (uint32_t k = 0; k < plan->members.count && rc == 0; k++) {
        struct identity *i = &plan->members.items[k];
        const struct identity *b = identity_numbered(&built, IDENTITY_STATE, i->number);
        i->history.since = b != NULL ? b->history.since : i->history.since;
    }
    return rc;
}

static int read_last_number(struct store *fork, uint64_t *number, struct error *e)
{
    struct epoch_record last;
    int rc = epoch_record_load(fork, &last, e);
    *number = last.number;
    epoch_record_deinit(&last);
    return rc;
}

int store_graft(struct store *store, const char *fork, struct rebuild_plan *plan,
                uint64_t *last_number, struct error *e)
{
    const struct rebuild_scope *s = &plan->scope;
    OWNED_BATCH *batch = store_batch_create();
    struct graft g = {store, NULL, batch};
    int rc = store_open_rocksdb(fork, false, &g.from, e);
    if (rc != 0) {
        return rc;
    }
    for (uint32_t i = 0; i < s->state_count && rc == 0; i++) {
        rc = s->states[i].is_built ? copy_state(&g, s->states[i].number, e) : 0;
    }
    for (uint32_t i = 0; i < s->event_count && rc == 0; i++) {
        rc = s->events[i].runs ? copy_watermark(&g, s, &s->events[i], e) : 0;
    }
    rc = rc == 0 ? take_histories(g.from, plan, e) : rc;
    rc = rc == 0 ? read_last_number(g.from, last_number, e) : rc;
    store_close(g.from);
    return rc == 0 ? store_write(store, batch, true, e) : rc;
}
