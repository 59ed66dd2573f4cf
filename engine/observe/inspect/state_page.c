#include "observe/inspect/state_page.h"

#include "observe/inspect/state.h"
#include "observe/inspect/survey_message.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_decimals.h"
#include "pipeline/data/pack.h"
#include "pipeline/state/key_range.h"
#include "runtime/run/background.h"

#define PAGE_BYTES  MIB /* then a range ends early, and has a `next` */
#define WAITING_MAX (2 * LIMIT_DASHBOARD_CLIENTS)

/* A request. It borrows nothing from the script, which a reload may replace meanwhile. */
struct state_page {
    struct state_page *next;
    struct runner *runner;
    uint32_t shards;
    state_page_fn done;
    void *context;
    struct buffer request;

    struct state_look look;
    struct buffer states;
    uint32_t count;
    struct buffer page;
    struct error error;
};

uint32_t state_page_limit(struct slice request)
{
    double limit = survey_number(request, "limit");
    return limit >= 1 && limit <= LIMIT_STATE_RANGE_KEYS ? (uint32_t)limit : 1;
}

static struct slice field_of(const struct state_page *p, const char *name)
{
    return survey_text(buffer_slice(&p->request), name);
}

/* --- on a thread of the pool --- */

static void add_value(const struct buffer *packed, struct buffer *json)
{
    size_t from = json->size;
    json->failed |= json_add_with_marks(buffer_slice(packed), json) != 0;
    mill_json_drop_marks(json, from);
}

/* @return 1; 0 if the key has no state; or an error code */
static int write_shown(struct state_page *p, const struct key_state *k, struct buffer *json)
{
    struct state_shown *shown = &p->look.shown;
    int rc = state_look_show(&p->look, k, &p->error);
    if (rc != 1) {
        return rc;
    }
    json_add_text(json, "{\"key\":");
    (void)!json_add_key(json, k->key.data, k->key.size);
    json_add_text(json, ",\"value\":");
    if (shown->value.size == 0) {
        pack_nil(&shown->value);
    }
    add_value(&shown->value, json);
    OWNED_BUFFER more = {.max = shown->more.size + KIB};
    size_t brace = json->size;
    pack_map(&more, shown->more_count);
    (void)!buffer_append(&more, shown->more.data, shown->more.size);
    if (shown->more_count == 0) {
        json_add_text(json, "}");
    } else {
        add_value(&more, json);
    }
    if (json->failed) {
        return error_set(&p->error, MILL_EIO, "a state is too large, or changed while it was read");
    }
    json->data[brace] = shown->more_count > 0 ? ',' : '}';
    return 1;
}

/* @return as write_shown */
static int add_state(struct state_page *p, struct slice key)
{
    OWNED_BUFFER json = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    struct key_state k = key_state_of(key);
    int rc = key_reader_find(&p->look.reader, &k, &p->error);
    rc = rc == 0 ? write_shown(p, &k, &json) : rc;
    if (rc == 1) {
        pack_map(&p->states, 2);
        pack_slice(&p->states, "key", key);
        pack_slice(&p->states, "json", buffer_slice(&json));
        p->count++;
    }
    return rc;
}

static void end_page(struct state_page *p, struct slice next)
{
    pack_map(&p->page, 2);
    pack_name(&p->page, "states");
    state_form_add_list(&p->states, p->count, &p->page);
    pack_name(&p->page, "next");
    pack_map(&p->page, 1);
    pack_slice(&p->page, "key", next);
}

static int read_one(struct state_page *p)
{
    struct slice other = field_of(p, "other_key");
    int rc = add_state(p, field_of(p, "key"));
    rc = rc == 0 && other.size > 0 ? add_state(p, other) : rc;
    end_page(p, (struct slice){0});
    return rc;
}

/* Find the keys of a range. Most kinds of state are stored by time, and then all keys are read. */
static int find_keys(struct state_page *p, struct key_range *range)
{
    const struct state_subject *s = &p->look.subject;
    if (s->form->has_values) {
        return key_range_find(range, s->store, &p->error);
    }
    struct key_state k;
    int rc = 0;
    while ((rc = key_reader_next(&p->look.reader, &k, &p->error)) == 1) {
        key_range_offer(range, k.key);
    }
    return rc;
}

static int read_range(struct state_page *p)
{
    uint32_t limit = state_page_limit(buffer_slice(&p->request));
    struct key_range range = {.operator_number = p->look.subject.number,
                              .from = field_of(p, "from"),
                              .to = field_of(p, "to"),
                              .limit = limit + 1,
                              .skipped_shards = p->look.reader.skipped_shards};
    int rc = find_keys(p, &range);
    uint32_t at = 0;
    while (rc >= 0 && at < range.count && at < limit && p->states.size < PAGE_BYTES) {
        rc = add_state(p, buffer_slice(&range.keys[at++]));
    }
    end_page(p, at < range.count ? buffer_slice(&range.keys[at]) : (struct slice){0});
    key_range_deinit(&range);
    return rc;
}

static void on_work(void *context)
{
    struct state_page *p = context;
    int rc = field_of(p, "key").size > 0 ? read_one(p) : read_range(p);
    p->error.code = rc < 0 ? rc : 0;
}

/* --- one request after the other --- */

static int open_look(struct state_page *p)
{
    const struct script_run *now = p->runner->now;
    if (p->runner->ending.end != RUNNER_RUNS) {
        return error_set(&p->error, MILL_ESTOPPED, "the job has ended");
    }
    /* A job that waits for space must open its store again, which lookups would prevent. */
    bool waits = now->driver.status == DRIVER_WAITS_FOR_SPACE;
    int rc = state_look_open(&p->look, waits ? NULL : now->job.data->store, &now->job.identities,
                             field_of(p, "operator"), &p->error);
    p->look.reader.skipped_shards = SHARDS_ALL & ~p->shards;
    p->error.code = rc == MILL_EINVAL ? MILL_ENOENT : rc;
    return p->error.code;
}

static void finish_first(struct runner *r)
{
    struct state_page *p = r->pages;
    p->done(p->context, &p->page, p->error.code == 0 ? NULL : &p->error);
    r->pages = p->next;
    state_look_close(&p->look);
    buffer_deinit(&p->request);
    buffer_deinit(&p->states);
    buffer_deinit(&p->page);
    memory_free(p);
}

static void on_worked(void *context);

static void begin_next(struct runner *r)
{
    while (r->pages != NULL && open_look(r->pages) != 0) {
        finish_first(r);
    }
    if (r->pages != NULL) {
        r->data.has_lookup = true;
        background_run(&r->loop.uv, on_work, on_worked, r->pages);
    }
}

static void on_worked(void *context)
{
    struct runner *r = ((struct state_page *)context)->runner;
    r->data.has_lookup = false;
    finish_first(r);
    begin_next(r);
}

void state_page_begin(struct runner *r, struct slice request, uint32_t shards, state_page_fn done,
                      void *context)
{
    struct state_page **last = &r->pages;
    uint32_t waiting = 0;
    for (; *last != NULL; last = &(*last)->next) {
        waiting++;
    }
    if (waiting == WAITING_MAX) {
        struct error e;
        error_set(&e, MILL_EDOWN, "%u lookups wait already; try again", waiting);
        done(context, NULL, &e);
        return;
    }
    struct state_page *p = *last = memory_alloc(sizeof *p);
    *p = (struct state_page){NULL, r, shards, done, context, .request.max = request.size};
    p->states.max = p->page.max = LIMIT_CONTROL_ANSWER_BYTES;
    (void)!buffer_append(&p->request, request.data, request.size);
    if (waiting == 0) {
        begin_next(r);
    }
}
