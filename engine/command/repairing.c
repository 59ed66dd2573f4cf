#include "command/repairing.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include <lauxlib.h>

#include "base/log.h"
#include "base/memory.h"
#include "change/fork/reach.h"
#include "change/fork/repair/repair.h"
#include "command/comparing.h"
#include "command/outcome.h"
#include "job/past/repaired.h"
#include "pipeline/script/values.h"
#include "runtime/run/launch.h"
#include "runtime/run/log_writer.h"

#define ANSWER_BYTES 64
#define EDITS_NAMED  5

/* --- what a person sees --- */

static void say_corrections(const struct texts *lines)
{
    for (uint32_t i = 0; i < lines->count; i++) {
        log_info("%s", lines->items[i]);
    }
}

static int say_partial(const struct repair *r, struct error *e)
{
    const struct comparison_result *compared = NULL;
    int rc = comparison_result(r->comparison, &compared, e);
    for (uint32_t i = 0; rc == 0 && i < compared->script->empty_count; i++) {
        const struct fork_empty *empty = &compared->script->empties[i];
        char time[REACH_TIME_BYTES];
        if (empty->has_windows && !r->span.is_from_start) {
            log_warn("%s: windows that began before batch %" PRIu64
                     " (%s) are partial, because they lack the records before it. For complete "
                     "windows, repair with an earlier --since",
                     empty->label, r->span.first.number, reach_time(r->span.first.time_ms, time));
        }
    }
    return rc;
}

void repairing_say_edits(const struct repair *r)
{
    const char *fate = r->options.skips_edits
                           ? "the edit is left out"
                           : "the edit is repeated with the same values, even if they were "
                             "computed from wrong state. To leave edits out, add --skip-edits";
    for (uint32_t i = 0; i < r->edits.count && i < EDITS_NAMED; i++) {
        log_warn("state was edited %s: %s", r->edits.items[i], fate);
    }
    if (r->edits.count > EDITS_NAMED) {
        log_warn("the same holds for the later edits, which `tidemill history` lists");
    }
}

static void say_reach(const struct repair *r)
{
    char time[REACH_TIME_BYTES];
    const struct span *s = &r->span;
    span_warn_of_gone(s);
    if (r->options.since.kind == SINCE_ALL && !s->is_from_start && s->gone == NULL) {
        log_info("--since all is batch %" PRIu64 " (%s): earlier ones are no longer kept",
                 s->first.number, reach_time(s->first.time_ms, time));
    }
}

static int ask_person(const struct repair *r, struct error *e)
{
    if (!isatty(STDIN_FILENO)) {
        return error_set(e, MILL_EINVAL,
                         "nothing was changed, because there is no terminal to ask on; add --yes "
                         "to repair the job");
    }
    OWNED char *question = text_format(
        "Go on as if this script had run since batch %" PRIu64 "? [y/N] ", r->span.first.number);
    char answer[ANSWER_BYTES] = {0};
    (void)!write(STDERR_FILENO, question, strlen(question));
    int rc = comparing_check(e);
    if (rc == 0 && read(STDIN_FILENO, answer, sizeof answer - 1) <= 0) {
        (void)!write(STDERR_FILENO, "\n", 1);
    }
    answer[strcspn(answer, " \r\n")] = '\0';
    rc = rc == 0 ? comparing_check(e) : rc;
    bool agrees = strcasecmp(answer, "y") == 0 || strcasecmp(answer, "yes") == 0;
    return rc != 0 || agrees ? rc : error_set(e, MILL_ESTOPPED, "nothing was changed");
}

void repairing_say_listed(const struct repair *r)
{
    uint64_t listed = r->corrected->listed;
    if (listed > 0) {
        OWNED char *path = repaired_list_path(r->options.data, r->batch);
        log_warn("%" PRIu64 " %s not be corrected, and %s listed in %s", listed,
                 listed == 1 ? "row could" : "rows could", listed == 1 ? "is" : "are", path);
    }
}

static void say_done(const struct repair *r)
{
    say_corrections(&r->corrected->revised);
    log_info("repaired in batch %" PRIu64 ", as if the script had run since batch %" PRIu64,
             r->batch, r->span.first.number);
    repairing_say_listed(r);
}

static int run(lua_State *L, struct repair *r, struct error *e)
{
    int rc = comparing_print(r->comparison, false, false, e);
    rc = rc == 0 ? repair_judge(r, e) : rc;
    rc = rc == 0 ? say_partial(r, e) : rc;
    if (rc == 0) {
        say_reach(r);
        repairing_say_edits(r);
        say_corrections(&r->corrected->lines);
    }
    if (rc != 0 || values_flag(L, 1, "check")) {
        return rc;
    }
    rc = values_flag(L, 1, "yes") ? 0 : ask_person(r, e);
    rc = rc == 0 ? repair_take_over(r, e) : rc;
    log_clear_status();
    if (rc == 0) {
        say_done(r);
    }
    return rc;
}

int repairing_from_lua(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TTABLE);
    lua_settop(L, 1);
    lua_getfield(L, 1, "version");
    struct error e = {0};
    struct texts resend = {0};
    OWNED_SOURCE_TEXT version = {0};
    if (lua_istable(L, 2)) {
        launch_read_source(L, &version);
    }
    lua_getfield(L, 1, "resend");
    values_add_texts(L, -1, &resend);
    lua_pop(L, 1);
    struct repair_options options = {
        .data = values_text(L, 1, "data").data,
        .modules = launch_modules(L),
        .request = values_text(L, 1, "request"),
        .text = lua_istable(L, 2) ? &version : NULL,
        .choices = values_text(L, 1, "choices"),
        .resend = &resend,
        .is_undo = values_flag(L, 1, "is_undo"),
        .skips_edits = values_flag(L, 1, "skips_edits"),
        .has_consent = values_flag(L, 1, "consent"),
    };
    int rc = since_parse(values_text(L, 1, "since").data, &options.since, &e);
    if (rc == 0) {
        struct repair r;
        options.watcher = comparing_begin(values_flag(L, 1, "shows_status"));
        rc = repair_open(&r, &options, &e);
        rc = rc == 0 ? run(L, &r, &e) : rc;
        log_clear_status();
        repair_close(&r);
        comparing_end();
    }
    texts_clear(&resend);
    return outcome_push(L, rc, &e);
}
