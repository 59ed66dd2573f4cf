#include "source/source.h"

#include <inttypes.h>
#include <string.h>

#include "base/check.h"
#include "base/text.h"
#include "state/keys.h"

void source_set_wakeup(struct source *s, struct source_wakeup wakeup)
{
    if (s->ops->set_wakeup != NULL) {
        s->ops->set_wakeup(s, wakeup);
    }
}

int source_poll(struct source *s, int64_t now_ms, struct error *e)
{
    return s->ops->poll == NULL ? 0 : s->ops->poll(s, now_ms, e);
}

bool source_is_waiting(const struct source *s)
{
    return s->ops->is_waiting != NULL && s->ops->is_waiting(s);
}

bool source_has_ended(const struct source *s)
{
    return s->ops->has_ended != NULL && s->ops->has_ended(s);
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
    return s->ops->leave_out != NULL && s->ops->leave_out(s, block, why);
}

int source_prepare(struct source *s, struct error *e)
{
    return s->ops->prepare == NULL ? 0 : s->ops->prepare(s, e);
}

bool source_wants_commit(const struct source *s)
{
    return s->ops->wants_commit != NULL && s->ops->wants_commit(s);
}

bool source_rests(const struct source *s)
{
    return s->ops->rests == NULL || s->ops->rests(s);
}

/* --- for people --- */

void source_count(const struct source *s, struct source_count *c)
{
    if (s->ops->count != NULL) {
        s->ops->count(s, c);
    }
}

struct source_count sources_count(struct source *const *sources, uint32_t count)
{
    struct source_count sum = {0};
    for (uint32_t i = 0; i < count; i++) {
        source_count(sources[i], &sum);
    }
    return sum;
}

void source_count_unread(struct source_count *c, const struct source_unread *partition)
{
    if ((partition->bytes > 0 || partition->lag > 0) && c->unread_count < c->unread_max) {
        c->unread[c->unread_count++] = *partition;
    }
}

uint64_t source_find_line(struct source *s, const struct reason_place *at, uint64_t bytes_max)
{
    return s->ops->find_line == NULL ? 0 : s->ops->find_line(s, at, bytes_max);
}

/* How the record begins, in quotes; or its offset, if that is not text. */
static void add_head(const struct reason_place *at, struct buffer *b)
{
    size_t size = at->head_size;
    while (size > 0 && !text_is_utf8(at->head, size) && size + 4 > at->head_size) {
        size--; /* the last character may be cut */
    }
    if (size == 0 || !text_is_utf8(at->head, size)) {
        (void)!buffer_printf(b, ", byte %" PRIu64, at->offset);
        return;
    }
    (void)!buffer_append_text(b, ": ");
    mill_json_string(b, at->head, size);
    (void)!buffer_append_text(b, at->head_size == REASON_HEAD_BYTES ? "..." : "");
}

void source_add_place(const struct source *s, const struct reason_place *at, struct buffer *b)
{
    if (s->ops->add_place == NULL || !s->ops->add_place(s, at, b)) {
        (void)!buffer_append_text(b, at->name == NULL ? "" : at->name);
        add_head(at, b);
    }
}

int source_choose(struct source *s, const struct override *c)
{
    return s->ops->choose == NULL ? MILL_ENOENT : s->ops->choose(s, c);
}

void source_add_overrides(struct source *s, struct buffer *names)
{
    if (s->ops->add_overrides != NULL) {
        s->ops->add_overrides(s, names);
    }
}

#define NUMBERS_MAX 8

int position_load(struct store *store, char letter, uint16_t source, uint64_t *numbers,
                  uint32_t count, struct error *e)
{
    struct store_key key = store_key_position(letter, source);
    struct buffer value;
    buffer_init(&value, 4096);
    memset(numbers, 0, count * sizeof *numbers);
    int rc = store_get(store, STORE_META, store_key_slice(&key), &value, e);
    if (rc == MILL_ELIMIT || (rc == 0 && value.size != count * sizeof *numbers)) {
        rc = error_set(e, MILL_ECORRUPT, "the record META %c/%u of a source's position is damaged",
                       letter, source);
    }
    for (uint32_t i = 0; i < count && rc == 0; i++) {
        numbers[i] = bytes_get_u64(value.data + i * sizeof *numbers);
    }
    buffer_deinit(&value);
    return rc == 0 ? 1 : rc == MILL_ENOENT ? 0 : rc;
}

void position_save(struct store_batch *batch, char letter, uint16_t source, const uint64_t *numbers,
                   uint32_t count)
{
    struct store_key key = store_key_position(letter, source);
    char value[NUMBERS_MAX * sizeof *numbers];
    check(count <= NUMBERS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        bytes_put_u64(value + i * sizeof *numbers, numbers[i]);
    }
    store_batch_put(batch, STORE_META, store_key_slice(&key),
                    (struct slice){value, count * sizeof *numbers});
}

char *source_name_partition(struct source *s, uint64_t partition)
{
    return s->ops->name_partition == NULL ? NULL : s->ops->name_partition(s, partition);
}
