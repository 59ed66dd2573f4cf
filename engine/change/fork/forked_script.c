#include "change/fork/forked_script.h"

#include <lua.h>

#include "change/fork/forked_scope.h"
#include "job/start/start.h"
#include "pipeline/script/story/story_log.h"
#include "pipeline/script/values.h"
#include "runtime/run/launch.h"

/* --- loading --- */

/* Push the arguments of tidemill.tools.successor.prepare. */
static int push_arguments(lua_State *L, const struct forked_loading *how, struct error *e)
{
    if (how->request.size == 0) {
        lua_newtable(L);
        values_set_flag(L, "stored", true);
    } else if (values_push_msgpack(L, how->request, NULL) != 0 || !lua_istable(L, -1)) {
        return error_set(e, MILL_EINVAL, "the request is not a map");
    }
    lua_newtable(L);
    values_set_flag(L, "is_again", how->request.size == 0);
    values_set_flag(L, "has_consent", how->has_consent);
    values_set_text(L, "job_path", how->job_path);
    lua_setfield(L, -2, "fork");
    source_text_push(L, how->text);
    return 0;
}

static bool is_refused(struct script_state *lua)
{
    return lua->L != NULL &&
           script_push(lua, "tidemill.tools.successor", "is_refused", NULL) == 0 &&
           script_call(lua, 0, 1, NULL) == 0 && lua_toboolean(lua->L, -1);
}

/*
 * Use one worker, so that a key's events are in order, and Lua loops, since native loops report no
 * events.
 */
static void prepare_for_story(struct graph *g)
{
    g->options.workers = 1;
    for (uint32_t i = 0; i < g->segment_count; i++) {
        g->segments[i].is_native = false;
    }
}

int forked_script_load(struct forked_script **result, const struct forked_loading *how,
                       struct error *e)
{
    struct forked_script *s = memory_zero(1, sizeof *s);
    *result = s;
    s->options.modules = how->modules;
    int rc = candidate_open(&s->candidate, &s->options, e);
    lua_State *L = s->candidate.lua.L;
    rc = rc == 0 ? push_arguments(L, how, e) : rc;
    rc = rc == 0 ? candidate_load(&s->candidate, &s->options, e) : rc;
    if (rc != 0) {
        e->code = is_refused(&s->candidate.lua) ? MILL_EREFUSED : rc;
        return e->code;
    }
    s->doubt = memory_text(values_text(L, -1, "doubt").data);
    if (story_log_is_open()) {
        prepare_for_story(&launch_check(L, -2)->graph);
    }
    if (how->request.size == 0) { /* the script's file may have moved since */
        struct source_text *text = &launch_check(L, -2)->source;
        memory_free(text->canonical);
        text->canonical = memory_text(how->text->canonical);
    }
    return 0;
}

/* --- opening --- */

/* Return the name that --reset-time was given; NULL: the section is something else. */
static const char *name_of_reset(const struct past_section *section)
{
    const char *option = override_option(OVERRIDE_RESET_TIME);
    size_t size = strlen(option) + 1;
    struct slice bytes = section->bytes;
    bool is_reset = section->kind == PAST_OVERRIDE && bytes.size > size &&
                    memcmp(bytes.data, option, size) == 0 && bytes.data[bytes.size - 1] == '\0';
    return is_reset ? bytes.data + size : NULL;
}

bool forked_script_has_reset(const struct past_batch *b)
{
    struct past_section section;
    for (size_t at = 0; b->is_first_of_script && past_next_section(b, &at, &section);) {
        if (name_of_reset(&section) != NULL) {
            return true;
        }
    }
    return false;
}

static void add_override(struct overrides *list, struct override c)
{
    list->items = memory_grow(list->items, (list->count + 1) * sizeof *list->items);
    list->items[list->count++] = c;
}

/*
 * Add the batch's recorded --reset-time to the script's overrides. Other overrides need no
 * repeating: the recorded identities and input show their effect.
 */
static void collect_overrides(struct forked_script *s, const struct past_batch *b)
{
    const struct overrides *given = s->options.overrides;
    for (uint32_t i = 0; i < given->count; i++) {
        add_override(&s->overrides, given->items[i]);
    }
    struct past_section section;
    for (size_t at = 0; past_next_section(b, &at, &section);) {
        char *name = memory_text(name_of_reset(&section));
        if (name != NULL) {
            texts_add(&s->names, name);
            add_override(&s->overrides, (struct override){OVERRIDE_RESET_TIME, name, true});
        }
    }
    s->options.overrides = &s->overrides;
}

static int set_options(struct forked_script *s, const struct forked_opening *how, struct error *e)
{
    const struct past_script *ran = how->first.script;
    struct job_options *o = &s->options;
    collect_overrides(s, how->first.batch);
    o->mode = modes[MODE_FORK];
    o->mode.is_bounded = ran->once;
    o->mode.clock = ran->virtual_clock ? MODE_CLOCK_VIRTUAL : MODE_CLOCK_MACHINE;
    o->recorded = how->sources;
    o->is_as_recorded = !s->is_new;
    o->known = s->is_new ? how->known : &s->known;
    o->members = s->is_new && how->rebuild != NULL ? &how->rebuild->members : NULL;
    o->keep_open = ran->keep_open;
    o->jit_off = ran->jit_off;
    OWNED_BUFFER bytes = {.max = PAST_RECORD_BYTES_MAX};
    int rc = identity_set_encode(&ran->identities, &bytes);
    return rc == 0 ? identity_set_decode(buffer_slice(&bytes), &s->known, e) : rc;
}

int forked_script_open(struct forked_script *s, const struct forked_opening *how, struct error *e)
{
    struct forked_script *before = how->before;
    int rc = set_options(s, how, e);
    rc = rc == 0 ? job_open(&s->job, how->data, &s->options, e) : rc;
    if (rc == 0 && how->rebuild != NULL) {
        forked_scope_apply(&how->rebuild->scope, &s->job);
    }
    rc = rc == 0 ? driver_prepare(&s->driver, &s->job, &clock_machine, how->callbacks, e) : rc;
    rc = rc == 0 ? driver_take_over(&s->driver, before == NULL ? NULL : &before->driver, e) : rc;
    s->driver.commit.ratio.on_probation = false; /* the user must see the failed records */
    s->driver.commit.times.is_reloaded = !how->first.batch->is_first_of_run;
    return rc;
}

void forked_script_destroy(struct forked_script *s)
{
    if (s == NULL) {
        return;
    }
    driver_close(&s->driver);
    job_close(&s->job);
    candidate_close(&s->candidate);
    identity_set_deinit(&s->known);
    texts_clear(&s->names);
    memory_free(s->overrides.items);
    memory_free(s->doubt);
    memory_free(s);
}
