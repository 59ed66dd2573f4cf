#include "command/past_history.h"

#include <lauxlib.h>

#include "base/log.h"
#include "change/fork/fork.h"
#include "change/fork/timeline.h"
#include "command/outcome.h"
#include "pipeline/data/pack.h"
#include "pipeline/script/values.h"

#define ANSWER_BYTES_MAX ((size_t)256 << 20)

static int push_answer(lua_State *L, int rc, const struct buffer *answer, struct error *e)
{
    if (rc == 0 && (answer->failed || values_push_msgpack(L, buffer_slice(answer), NULL) != 0)) {
        rc = error_set(e, MILL_ELIMIT, "the job's history is too long to be listed");
    }
    return rc == 0 ? 1 : outcome_push_failure(L, rc, e);
}

static void begin_answer(struct buffer *answer, const struct span *span, uint32_t more)
{
    pack_map(answer, 2 + more);
    pack_number(answer, "batch", (double)span->first.number);
    pack_number(answer, "time", (double)span->first.time_ms);
}

int past_history_list(lua_State *L)
{
    struct error e = {0};
    struct span span;
    int rc = span_open(&span, luaL_checkstring(L, 1), (struct since){SINCE_ALL, 0}, &e);
    OWNED_BUFFER answer = {.max = ANSWER_BYTES_MAX};
    if (rc == 0) {
        begin_answer(&answer, &span, span.gone == NULL ? 2 : 3);
        if (span.gone != NULL) {
            pack_text(&answer, "gone", span.gone);
        }
        pack_flag(&answer, "is_whole", span.is_from_start);
        pack_name(&answer, "entries");
        rc = timeline_write(&span, &answer, &e);
    }
    span_close(&span);
    return push_answer(L, rc, &answer, &e);
}

static int run_again(const struct span *span, bool has_consent, struct buffer *answer,
                     struct error *e)
{
    struct fork *f = NULL;
    struct fork_options options = {.name = "check", .has_consent = has_consent};
    struct fork_frame frame = {.kind = FORK_NOTE};
    uint64_t batches = 0;
    uint64_t records = 0;
    uint64_t rows = 0;
    int rc = fork_start(&f, span, &options, e);
    rc = rc == 0 ? fork_run_to(f, span->last.index, e) : rc;
    while (rc == 0 && frame.kind != FORK_REACHED && (rc = fork_next(f, &frame, e)) == 0) {
        batches += frame.kind == FORK_END ? 1 : 0;
        records += frame.kind == FORK_END ? frame.records : 0;
        rows += frame.kind == FORK_ROWS ? frame.row_count : 0;
        if (frame.kind == FORK_NOTE) {
            log_warn("%.*s", (int)frame.bytes.size, frame.bytes.data);
        }
    }
    fork_close(f);
    begin_answer(answer, span, 3);
    pack_number(answer, "batches", (double)batches);
    pack_number(answer, "records", (double)records);
    pack_number(answer, "rows", (double)rows);
    return rc;
}

int past_history_check(lua_State *L)
{
    struct error e = {0};
    struct span span = {.data = NULL};
    struct since since;
    const char *data = luaL_checkstring(L, 1);
    int rc = since_parse(luaL_optstring(L, 2, NULL), &since, &e);
    OWNED_BUFFER answer = {.max = KIB};
    rc = rc == 0 ? span_open(&span, data, since, &e) : rc;
    span_warn_of_gone(&span);
    rc = rc == 0 ? run_again(&span, lua_toboolean(L, 3), &answer, &e) : rc;
    span_close(&span);
    return push_answer(L, rc, &answer, &e);
}
