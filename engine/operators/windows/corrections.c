#include "operators/windows/corrections.h"

#include "base/min_max.h"
#include "pipeline/script/dead_letter.h"
#include "pipeline/stage/types/state_note.h"

static const struct note_type note_type = {NOTE_OF_KEPT, .numbers = 2, .has_byte = true};

void corrections_write(const struct corrections *k)
{
    bool is_same = k->has_note && k->note.gone_ms == k->next.gone_ms &&
                   k->note.given_ms == k->next.given_ms && k->note.has_ended == k->next.has_ended;
    if (k->is_on && !is_same) {
        state_note_write(STATE_OF(&k->task), &note_type, &k->next);
    } else if (!k->is_on && k->has_note) {
        state_note_remove(STATE_OF(&k->task), &note_type);
    }
}

/* --- the times of an epoch --- */

static int64_t expired_at(const struct corrections *k, int64_t earned_ms)
{
    int64_t until_ms = window_kept_after(&k->stage->window, earned_ms, k->stage->correct_ms);
    return max_i64(k->gone_ms, until_ms);
}

int corrections_read(struct corrections *k, const struct graph_stage *stage,
                     const struct stage_task *t, struct error *e)
{
    *k = (struct corrections){
        .stage = stage,
        .task = *t,
        .is_on = stage->correct_ms > 0,
        .note = {t->before_ms, WATERMARK_NONE, false},
        .updates = settings_flag(&stage->settings, "updates"),
        .expired_before_ms = t->before_ms,
        .expired_ms = t->final_ms,
    };
    int rc =
        graph_stage_has_ends(stage) ? state_note_read(STATE_OF(t), &note_type, &k->note, e) : 0;
    k->has_note = rc == 1;
    k->gone_ms = t->before_ms < k->note.gone_ms ? t->before_ms : k->note.gone_ms;
    k->next = k->note;
    k->next.has_ended = t->watermark_ms == WATERMARK_END;
    if (k->note.has_ended && k->next.has_ended) {
        k->task.before_ms = max_i64(t->before_ms, k->note.given_ms);
    }
    if (k->is_on) {
        k->expired_before_ms = expired_at(k, t->earned_before_ms);
        k->expired_ms = max_i64(k->expired_before_ms, expired_at(k, t->earned_ms));
        k->next.gone_ms = k->expired_ms;
    }
    return rc < 0 ? rc : 0;
}

int64_t corrections_gone_until(const struct graph_stage *stage, const struct stage_task *t)
{
    struct corrections k;
    (void)corrections_read(&k, stage, t, NULL); /* the stage's run hits the same error */
    return k.gone_ms == WATERMARK_NONE ? k.gone_ms : window_time(&stage->window, k.gone_ms);
}

bool corrections_can_give_all(const struct graph_stage *stage)
{
    return stage->correct_ms > 0 || settings_flag(&stage->settings, "updates");
}

bool corrections_are_idle(const struct graph_stage *stage, const struct stage_task *t,
                          bool (*is_idle)(const struct corrections *k))
{
    struct stage_task own = *t;
    FOR_EACH_SHARD (shard, ~t->ignored_shards) {
        struct corrections k;
        own.shard = shard;
        own.ignored_shards = ~(1u << shard);
        if (corrections_read(&k, stage, &own, NULL) != 0 || k.has_note != k.is_on ||
            t->before_ms < k.note.gone_ms || !is_idle(&k)) {
            return false;
        }
    }
    return true;
}

/* --- results --- */

void corrections_note_result(struct corrections *k, struct stage_chunk *c, struct mill_group *g,
                             int64_t end_ms, enum window_result result)
{
    if (!k->is_on) {
        return;
    }
    g->left = result;
    g->row = result == RESULT_WITHDRAWN ? MILL_ROW_GONE : 0;
    k->next.given_ms = max_i64(k->next.given_ms, end_ms);
    bool is_update = k->updates && end_ms > k->task.before_ms;
    c->h->counts.heads[c->task->stage].corrections += result != RESULT_FIRST && !is_update;
}

int corrections_refuse(struct stage_chunk *c, struct slice key, struct error *e)
{
    return dead_letter_of_key(c->h, c->task->stage, key,
                              "late: records of this key came for a window that had closed before "
                              "correct_for was set or raised",
                              e);
}
