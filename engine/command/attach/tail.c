#include "command/attach/tail.h"

#include <inttypes.h>
#include <poll.h>

#include <lauxlib.h>

#include "base/log.h"
#include "base/text.h"
#include "change/fork/fork.h"
#include "command/attach/interrupt.h"
#include "command/outcome.h"
#include "job/past/journal.h"
#include "job/past/script.h"
#include "pipeline/script/values.h"
#include "runtime/run/log_writer.h"

#define TAKE_INDEX     3          /* of the function, on Lua's stack */
#define CHANGES_ENDING "-changes" /* compile/steps.lua */

/* Batches are named by their index in the journal. */
struct tail {
    lua_State *L;
    const char *data;
    struct fork_options options;
    bool is_for_one_script;
    bool has_enough;
    uint64_t shown_from;
    uint64_t shown_number; /* of the last batch whose rows were shown; 0: none */
    struct span span;
    struct journal_reader journal; /* at the first batch that no fork was given */

    struct fork *fork; /* NULL: the next batch needs a new one */
    uint64_t script;   /* that the last fork ran */
    uint32_t output;
    bool has_changes;
};

/* --- frames --- */

static void take_script(struct tail *t, const struct fork_script *script)
{
    t->output = script->output_count - 1;
    t->has_changes = text_ends_with(script->outputs[t->output].identity, CHANGES_ENDING);
    if (t->has_changes && t->span.first.index >= t->shown_from) {
        log_warn("tail: the changes of batch %" PRIu64 " are not shown, because it follows a "
                 "reload or an edit; state() has the current rows",
                 t->span.first.number);
    }
}

static int give_rows(struct tail *t, struct slice rows, struct error *e)
{
    lua_pushvalue(t->L, TAKE_INDEX);
    lua_pushlstring(t->L, rows.data, rows.size);
    int rc = lua_pcall(t->L, 1, 1, 0) == 0
                 ? 0
                 : error_set(e, MILL_EFAILED, "%s", lua_tostring(t->L, -1));
    t->has_enough = lua_toboolean(t->L, -1) == 0;
    lua_pop(t->L, 1);
    return rc;
}

static int take_frame(struct tail *t, const struct fork_frame *frame, struct error *e)
{
    const struct span *s = &t->span;
    uint64_t index = frame->batch.index;
    if (frame->kind == FORK_PROGRESS) {
        interrupt_show_progress(
            "catching up with the job",
            (int)((index - s->checkpoint) * 100 / (s->first.index - s->checkpoint)));
        return 0;
    }
    log_clear_status();
    /* In its first batch, a new reader of changes gets all current rows. */
    bool is_shown = index >= t->shown_from && !(t->has_changes && index == s->first.index);
    if (frame->kind == FORK_SCRIPT) {
        take_script(t, frame->script);
    } else if (frame->kind == FORK_NOTE) {
        log_warn("%.*s", (int)frame->bytes.size, frame->bytes.data);
    } else if (frame->kind == FORK_END && is_shown) {
        t->shown_number = frame->batch.number;
    }
    bool has_rows = frame->kind == FORK_ROWS && frame->output == t->output && is_shown;
    return has_rows ? give_rows(t, frame->bytes, e) : 0;
}

static int run_to(struct tail *t, uint64_t index, struct error *e)
{
    struct fork_frame frame = {.kind = FORK_NOTE};
    int rc = fork_run_to(t->fork, index, e);
    while (rc == 0 && frame.kind != FORK_REACHED && !t->has_enough) {
        if (fork_is_ready(t->fork, INTERRUPT_WAIT_MS)) {
            rc = fork_next(t->fork, &frame, e);
            rc = rc == 0 ? take_frame(t, &frame, e) : rc;
        }
        rc = rc == 0 ? interrupt_check(e) : rc;
    }
    return rc;
}

/* --- a fork for each script --- */

static void end_fork(struct tail *t)
{
    fork_close(t->fork);
    t->fork = NULL;
}

static int begin_fork(struct tail *t, const struct past_batch *b, struct error *e)
{
    struct past_script script;
    span_close(&t->span);
    int rc = span_open(&t->span, t->data, (struct since){SINCE_INDEX, (int64_t)b->index}, e);
    rc = rc == 0 ? past_script_read(t->span.folder, b->script, &script, e) : rc;
    if (rc == 0) {
        struct fork_options options = t->options;
        options.text = &script.text;
        t->script = b->script;
        rc = fork_start(&t->fork, &t->span, &options, e);
        past_script_deinit(&script);
    }
    return rc;
}

static bool has_section(const struct past_batch *b, enum past_section_kind kind)
{
    struct past_section section;
    for (size_t at = 0; past_next_section(b, &at, &section);) {
        if (section.kind == kind) {
            return true;
        }
    }
    return false;
}

static int note_reload(struct tail *t, const struct past_batch *b, struct error *e)
{
    end_fork(t);
    if (t->is_for_one_script) {
        return error_set(e, MILL_EREFUSED,
                         "the job was reloaded; to follow a step across reloads, give it a name "
                         "with :named(\"x\")");
    }
    log_info("tail: the job runs another script from batch %" PRIu64 " on", b->number);
    return 0;
}

static int take_batch(struct tail *t, const struct past_batch *b, struct error *e)
{
    bool is_new = b->index >= t->shown_from;
    if (has_section(b, PAST_REPAIR) || has_section(b, PAST_REBUILD)) {
        if (is_new) {
            log_warn("tail: the job was repaired or rebuilt in batch %" PRIu64
                     "; the corrected rows are not shown",
                     b->number);
        }
        end_fork(t);
        return 0;
    }
    if (b->is_note) {
        return 0; /* the fork passes it on its way to the next batch */
    }
    /* A fork does not repeat options such as --drop-state for its own script. The next fork runs
     * this batch as it was recorded, and so has the job's states again. */
    bool has_overrides = b->is_first_of_script && has_section(b, PAST_OVERRIDE);
    int rc = t->script != 0 && b->script != t->script ? note_reload(t, b, e) : 0;
    rc = rc == 0 && t->fork == NULL ? begin_fork(t, b, e) : rc;
    if (rc == 0 && has_overrides && is_new) {
        log_warn("tail: the rows of batch %" PRIu64 " are computed without the options of its "
                 "reload, so they may differ from the job's",
                 b->number);
    }
    rc = rc == 0 ? run_to(t, b->index, e) : rc;
    if (has_overrides) {
        end_fork(t);
    }
    return rc;
}

/* --- following --- */

static int take_next(struct tail *t, struct error *e)
{
    const struct past_batch *b = NULL;
    int rc = journal_next(&t->journal, &b, e);
    if (rc == 0 || rc == MILL_ENOENT || rc == MILL_ECORRUPT) { /* a repair replaces the files */
        uint64_t index = t->journal.next;
        journal_reader_close(&t->journal);
        journal_reader_open(&t->journal, t->data, index);
        rc = journal_next(&t->journal, &b, e);
    }
    if (rc == 0 || rc == MILL_ENOENT) {
        return error_set(e, MILL_EREFUSED, "the job has dropped the batches that were to follow");
    }
    return rc == 1 ? take_batch(t, b, e) : rc;
}

/* The first fork begins one batch early: that checks the step's name at once, and lets a reader of
 * changes learn the current rows. */
static int follow(struct tail *t, struct error *e)
{
    t->shown_from = t->span.last.index + 1;
    journal_reader_open(&t->journal, t->data, t->span.last.index);
    int rc = take_next(t, e);
    if (rc == 0) {
        log_info("tail: waiting for new rows; Ctrl-C stops");
    }
    while (rc == 0 && !t->has_enough) {
        if (t->journal.next <= t->span.last.index) {
            rc = take_next(t, e);
        } else if (t->span.is_running) {
            (void)poll(NULL, 0, INTERRUPT_WAIT_MS);
            rc = interrupt_check(e);
            rc = rc == 0 ? span_follow(&t->span, e) : rc;
        } else {
            break;
        }
    }
    end_fork(t);
    journal_reader_close(&t->journal);
    return rc;
}

int tail_from_lua(lua_State *L)
{
    struct error e = {0};
    struct tail t = {.L = L, .data = luaL_checkstring(L, 1), .options.name = "tail"};
    luaL_checktype(L, TAKE_INDEX, LUA_TFUNCTION);
    lua_getfield(L, 2, "request");
    t.options.request.data = luaL_checklstring(L, -1, &t.options.request.size);
    t.options.has_consent = values_flag(L, 2, "run_unsafe");
    t.is_for_one_script = values_flag(L, 2, "is_for_one_script");

    struct sigaction before = interrupt_begin();
    int rc = span_open(&t.span, t.data, (struct since){SINCE_NOW, 0}, &e);
    rc = rc == 0 ? follow(&t, &e) : rc;
    span_close(&t.span);
    bool is_stopped = interrupt_check(&e) != 0;
    interrupt_end(&before);
    if (rc == 0 || is_stopped) {
        lua_pushstring(L, is_stopped ? "stopped" : t.has_enough ? "enough" : "ended");
        return 1;
    }
    if (t.shown_number > 0) {
        error_prefix(&e, "the rows end at batch %" PRIu64 ": ", t.shown_number);
    }
    return outcome_push_failure(L, rc, &e);
}
