#include "command/rebuilding.h"

#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <lauxlib.h>

#include "base/log.h"
#include "change/fork/reach.h"
#include "change/fork/repair/repair.h"
#include "change/reload/review.h"
#include "command/comparing.h"
#include "command/outcome.h"
#include "command/repairing.h"
#include "job/past/repaired.h"
#include "job/start/data_open.h"
#include "job/start/versions.h"
#include "pipeline/data/pack.h"
#include "pipeline/script/values.h"
#include "runtime/run/launch.h"
#include "runtime/run/log_writer.h"

static int say_result(const struct repair *r, struct error *e)
{
    const struct comparison_result *compared = NULL;
    int rc = comparison_result(r->comparison, &compared, e);
    if (rc != 0) {
        return rc;
    }
    const struct compared_rejects *failed = &compared->rejects[COMPARED_FAILED];
    for (uint32_t i = 0; i < compared->notes.count; i++) {
        log_warn("%s", compared->notes.items[i]);
    }
    if (failed->after > failed->before) {
        log_warn("%" PRIu64 " records fail with the new script, and %" PRIu64 " did before",
                 failed->after, failed->before);
    }
    repairing_say_edits(r);
    for (uint32_t i = 0; i < r->corrected->lines.count; i++) {
        log_info("%s", r->corrected->lines.items[i]);
    }
    return 0;
}

/* Nobody is asked, so a mistake in a function must not leave a state empty. */
static int judge(const struct repair *r, struct error *e)
{
    const struct comparison_result *compared = NULL;
    int rc = comparison_result(r->comparison, &compared, e);
    const struct compared_rejects *failed = &compared->rejects[COMPARED_FAILED];
    if (rc == 0 && failed->after > failed->before && compared->record_count > 0 &&
        failed->after >= compared->record_count) {
        return error_set(e, MILL_EREFUSED,
                         "with this script all %" PRIu64 " records fail; fix the script. "
                         "`tidemill diff` shows why they fail",
                         compared->record_count);
    }
    return rc == 0 ? repair_judge(r, e) : rc;
}

static int run(struct repair *r, bool is_check, struct error *e)
{
    char time[REACH_TIME_BYTES];
    int rc = judge(r, e);
    rc = rc == 0 && !is_check ? repair_take_over(r, e) : rc;
    log_clear_status();
    rc = rc == 0 ? say_result(r, e) : rc;
    reach_time(r->span.first.time_ms, time);
    if (rc == 0 && is_check) {
        log_info("a rebuild would begin with batch %" PRIu64 " (%s)", r->span.first.number, time);
    } else if (rc == 0) {
        log_info("rebuilt in batch %" PRIu64 ", from batch %" PRIu64 " (%s) on", r->batch,
                 r->span.first.number, time);
        repairing_say_listed(r);
    }
    return rc;
}

int rebuilding_from_lua(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TTABLE);
    struct error e = {0};
    struct rebuild_plan plan;
    OWNED_BUFFER request = {.max = KIB};
    pack_map(&request, 1);
    pack_flag(&request, "stored", true);
    if (values_flag(L, 1,
                    "is_of_job")) { /* else it would keep the job's next start from rebuilding */
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    }
    int rc = rebuild_plan_decode(values_text(L, 1, "plan"), &plan, &e);
    struct repair_options options = {
        .data = values_text(L, 1, "data").data,
        .modules = launch_modules(L),
        .request = buffer_slice(&request),
        .text = &plan.script,
        .choices = values_text(L, 1, "choices"),
        .rebuild = &plan,
        .is_undo = plan.scope.goes_back,
        .skips_edits = values_flag(L, 1, "skips_edits"),
        .has_consent = values_flag(L, 1, "consent"),
    };
    if (rc == 0) {
        struct repair r;
        int here = open(".", O_PATH | O_CLOEXEC); /* a stopped job takes over in its own folder */
        options.watcher = comparing_begin(values_flag(L, 1, "shows_status"));
        rc = repair_open(&r, &options, &e);
        rc = rc == 0 ? run(&r, values_flag(L, 1, "check"), &e) : rc;
        log_clear_status();
        repair_close(&r);
        comparing_end();
        (void)!fchdir(here);
        close(here);
    }
    (void)outcome_push(L, rc, &e);
    lua_pushstring(L, plan.way_on);
    rebuild_plan_deinit(&plan);
    return 3;
}

/* --- a job that does not run --- */

static int review(struct review *x, struct data_folder *d, struct job_options *o,
                  struct slice request, struct error *e)
{
    struct candidate candidate = {0};
    OWNED_SOURCE_TEXT ran = {0};
    struct trials trials;
    int rc = versions_get(d, 1, &ran, e);
    if (rc != 0) {
        return rc;
    }
    trials_init(&trials);
    rc = candidate_open(&candidate, o, e);
    rc = rc == 0 ? candidate_push_request(&candidate, request, &ran, e) : rc;
    rc = rc == 0 ? candidate_load(&candidate, o, e) : rc;
    rc = rc == 0 ? review_stored(x, &trials, d, o, e) : rc;
    candidate_close(&candidate);
    pthread_mutex_destroy(&trials.lock);
    return rc;
}

int rebuilding_review_from_lua(lua_State *L)
{
    struct slice request = {NULL, 0};
    const char *data = luaL_checkstring(L, 1);
    request.data = luaL_checklstring(L, 2, &request.size);
    struct review x = {.is_asked = true};
    struct job_options options = {.modules = launch_modules(L)};
    struct data_folder d;
    struct error e = {0};
    int rc = data_folder_open_existing(&d, data, &e);
    if (rc == 0) {
        rc = repaired_finish(&d, NULL, &e);
        rc = rc == 0 ? review(&x, &d, &options, request, &e) : rc;
        data_folder_close(&d);
    }
    lua_pushboolean(L, false);
    if (x.plan.size > 0) {
        lua_pushlstring(L, x.plan.data, x.plan.size);
    }
    buffer_deinit(&x.plan);
    return rc == 0 ? 1 : outcome_push_failure(L, rc, &e);
}
