#include "change/fork/forked_story.h"

#include "pipeline/script/story/story_events.h"
#include "pipeline/script/story/story_log.h"
#include "pipeline/stage/state_form.h"
#include "pipeline/stage/state_view.h"

/* What the parent knows of a key in an operator. */
struct told_state {
    uint16_t number; /* of the operator, in the store */
    uint32_t key;
    struct buffer value; /* JSON; empty: the key has no state */
};

static int send_event(void *context, struct slice members, struct error *e)
{
    return forked_send(context, (struct wire_head){.kind = FORK_TRACE}, members, e);
}

static struct buffer *find_told(struct forked_story *s, uint16_t number, uint32_t key)
{
    for (uint32_t i = 0; i < s->state_count; i++) {
        if (s->states[i].number == number && s->states[i].key == key) {
            return &s->states[i].value;
        }
    }
    s->states = memory_grow(s->states, (s->state_count + 1) * sizeof *s->states);
    s->states[s->state_count] = (struct told_state){number, key, {.max = STORY_EVENT_BYTES_MAX}};
    return &s->states[s->state_count++].value;
}

static void add_value(struct buffer *b, const char *name, struct slice json)
{
    if (json.size > 0) {
        (void)!buffer_printf(b, ",\"%s\":", name);
        (void)!buffer_append(b, json.data, json.size);
    }
}

static int send_state(struct forked_story *s, struct forked_out *out, const struct job *job,
                      const struct identity *member, uint32_t key, struct error *e)
{
    const struct graph *g = job->graph;
    struct buffer *told = find_told(s, member->number, key);
    struct state_view *view = state_view_open(job->data->store, member);
    struct state_entry entry;
    int rc = state_view_find(view, story_log_key(key), &entry, e);
    struct slice now = rc == 1 ? entry.value : (struct slice){NULL, 0};
    if (rc >= 0 && !slice_equal(now, buffer_slice(told))) {
        OWNED_BUFFER b = {.max = STORY_EVENT_BYTES_MAX};
        story_event_begin(&b, s->has_begun ? "state" : "start",
                          graph_json_label(&g->operators[g->stages[member->index].operator_id]),
                          story_log_key(key));
        mill_json_end(&b);
        add_value(&b, "before", buffer_slice(told));
        add_value(&b, "after", now);
        buffer_clear(told);
        (void)!buffer_append(told, now.data, now.size);
        rc = b.failed ? error_set(e, MILL_ELIMIT, "the state of the key is too large to be shown")
                      : send_event(out, buffer_slice(&b), e);
    }
    state_view_close(view);
    return rc < 0 ? rc : 0;
}

static int send_states(struct forked_story *s, struct forked_out *out, const struct job *job,
                       struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < job->identities.count; i++) {
        const struct identity *member = &job->identities.items[i];
        bool is_shown = state_form_is_listed(member) && !state_view_is_cache(member);
        for (uint32_t key = 0; rc == 0 && is_shown && story_log_key(key).size > 0; key++) {
            rc = send_state(s, out, job, member, key, e);
        }
    }
    return rc;
}

int forked_story_begin(struct forked_story *s, struct forked_out *out, const struct job *job,
                       struct error *e)
{
    if (!story_log_is_open()) {
        return 0;
    }
    int rc = s->has_begun ? 0 : send_states(s, out, job, e);
    s->has_begun = true;
    story_log_begin();
    return rc;
}

int forked_story_end(struct forked_story *s, struct forked_out *out, const struct job *job,
                     struct error *e)
{
    int rc = s->has_begun ? story_log_read(send_event, out, e) : 0;
    return rc == 0 && s->has_begun ? send_states(s, out, job, e) : rc;
}
