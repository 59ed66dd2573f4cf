#include "pipeline/source/source.h"

#include <string.h>

#include "base/check.h"
#include "pipeline/state/meta.h"

static const struct source_epoch_ops *epoch_ops(const struct source *s)
{
    static const struct source_epoch_ops none = {0};
    return s->ops->epoch == NULL ? &none : s->ops->epoch;
}

void source_set_wakeup(struct source *s, struct source_wakeup wakeup)
{
    if (epoch_ops(s)->set_wakeup != NULL) {
        epoch_ops(s)->set_wakeup(s, wakeup);
    }
}

void source_set_clock(struct source *s, struct source_clock clock)
{
    if (epoch_ops(s)->set_clock != NULL) {
        epoch_ops(s)->set_clock(s, clock);
    }
}

bool source_confirm(struct source *s, int64_t age_ms_max)
{
    return epoch_ops(s)->confirm == NULL || epoch_ops(s)->confirm(s, age_ms_max);
}

int source_poll(struct source *s, int64_t now_ms, struct error *e)
{
    if (epoch_ops(s)->poll == NULL) {
        return 0;
    }
    int rc = epoch_ops(s)->poll(s, now_ms, e);
    if (rc != 0) {
        outage_note(&s->outage, "%s", e == NULL ? "it cannot be read" : e->message);
    } else if (s->ops != &source_received) { /* only the receiver can end its outage */
        outage_end(&s->outage);
    }
    return rc;
}

void source_mark(struct source *s)
{
    if (epoch_ops(s)->mark != NULL) {
        epoch_ops(s)->mark(s);
    }
}

enum source_progress source_progress(struct source *s)
{
    return epoch_ops(s)->progress == NULL ? SOURCE_AT_END : epoch_ops(s)->progress(s);
}

enum source_hearing source_hearing(const struct source *s)
{
    return epoch_ops(s)->hearing == NULL ? SOURCE_LOOKS : epoch_ops(s)->hearing(s);
}

bool source_is_full(const struct source *s)
{
    return epoch_ops(s)->is_full != NULL && epoch_ops(s)->is_full(s);
}

bool source_find_outage(const struct source *s, struct outage *found)
{
    return outage_read(&s->outage, found) ||
           (s->ops->find_outage != NULL && s->ops->find_outage(s, found));
}

bool source_is_waiting(const struct source *s)
{
    return epoch_ops(s)->is_waiting != NULL && epoch_ops(s)->is_waiting(s);
}

bool source_has_ended(const struct source *s)
{
    return epoch_ops(s)->has_ended != NULL && epoch_ops(s)->has_ended(s);
}

bool sources_have_ended(struct source *const *sources, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (!source_has_ended(sources[i])) {
            return false;
        }
    }
    return true;
}

bool source_leave_out(struct source *const *sources, const struct source_block *block,
                      struct error *why)
{
    struct source *s = sources[block->source];
    return epoch_ops(s)->leave_out != NULL && epoch_ops(s)->leave_out(s, block, why);
}

int source_prepare(struct source *s, struct error *e)
{
    return epoch_ops(s)->prepare == NULL ? 0 : epoch_ops(s)->prepare(s, e);
}

bool source_wants_commit(const struct source *s)
{
    return epoch_ops(s)->wants_commit != NULL && epoch_ops(s)->wants_commit(s);
}

bool source_is_idle(const struct source *s)
{
    return epoch_ops(s)->is_idle == NULL || epoch_ops(s)->is_idle(s);
}

#define NUMBERS_MAX 8

int position_load(struct store *store, enum meta_kind kind, uint16_t source, uint64_t *numbers,
                  uint32_t count, struct error *e)
{
    struct store_key key = meta_key_numbered(kind, source);
    OWNED_BUFFER value = {.max = 4096};
    memset(numbers, 0, count * sizeof *numbers);
    int rc = store_get(store, STORE_META, store_key_slice(&key), &value, e);
    if (rc == MILL_ELIMIT || (rc == 0 && value.size != count * sizeof *numbers)) {
        rc = error_set(e, MILL_ECORRUPT, "the record META %s/%u of a source's position is damaged",
                       meta_declarations[kind].name, source);
    }
    for (uint32_t i = 0; i < count && rc == 0; i++) {
        numbers[i] = bytes_get_u64(value.data + i * sizeof *numbers);
    }
    return rc == 0 ? 1 : rc == MILL_ENOENT ? 0 : rc;
}

void position_save(struct store_batch *batch, enum meta_kind kind, uint16_t source,
                   const uint64_t *numbers, uint32_t count)
{
    struct store_key key = meta_key_numbered(kind, source);
    char value[NUMBERS_MAX * sizeof *numbers];
    check(count <= NUMBERS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        bytes_put_u64(value + i * sizeof *numbers, numbers[i]);
    }
    meta_put(batch, key, (struct slice){value, count * sizeof *numbers});
}
