#include "pipeline/state/recent/group_ends.h"

#include <string.h>

#include "base/hash.h"
#include "base/limits.h"
#include "base/memory.h"
#include "pipeline/state/keys.h"

#define OPERATORS_MAX 32
#define HEAD_WORDS    3

/* The bytes after the key group, padded with zeros: a larger head belongs to a larger key. */
struct head {
    uint64_t words[HEAD_WORDS];
};

struct group {
    struct head put;
    struct head bound;
    bool has_last; /* the bound covers what the tables had when the store was opened */
};

struct group_ends {
    uint32_t count; /* an operator is never added later: its earlier puts were not noted */
    uint16_t operators[OPERATORS_MAX];
    struct group *groups[OPERATORS_MAX];
};

struct group_ends *group_ends_create(void)
{
    return memory_zero(1, sizeof(struct group_ends));
}

void group_ends_destroy(struct group_ends *g)
{
    for (uint32_t i = 0; i < g->count; i++) {
        memory_free(g->groups[i]);
    }
    memory_free(g);
}

/* Returns where the key group ends in a plain key, or in a key of running(). running() keeps its
 * values in one pane, of the time 0.
 * @return 0 if the key is of neither kind */
static inline size_t header_bytes(struct slice key)
{
    if (key.size < STATE_KEY_HEADER_BYTES) {
        return 0;
    }
    uint16_t second = bytes_get_u16(key.data + sizeof second);
    if (bytes_get_u16(key.data) < STORE_DEADLINE_OPERATOR) {
        return second < KEY_GROUP_COUNT ? STATE_KEY_HEADER_BYTES : 0;
    }
    if (key.size < DEADLINE_KEY_HEADER_BYTES ||
        bytes_get_u64(key.data + STATE_KEY_HEADER_BYTES) != 0) {
        return 0;
    }
    uint16_t group = bytes_get_u16(key.data + DEADLINE_TIME_END);
    return group < KEY_GROUP_COUNT && shard_of_group(group) == second ? DEADLINE_KEY_HEADER_BYTES
                                                                      : 0;
}

/* @return NULL if the key has no bound */
static struct group *group_of(struct group_ends *g, struct slice key)
{
    size_t header = header_bytes(key);
    if (header == 0) {
        return NULL;
    }
    uint16_t operator_id = bytes_get_u16(key.data);
    uint16_t group = bytes_get_u16(key.data + header - sizeof group);
    uint32_t i = 0;
    while (i < g->count && g->operators[i] != operator_id) {
        i++;
    }
    if (i == OPERATORS_MAX) {
        return NULL;
    }
    if (i == g->count) {
        g->operators[i] = operator_id;
        g->groups[g->count++] = memory_zero(KEY_GROUP_COUNT, sizeof(struct group));
    }
    return &g->groups[i][group];
}

static inline struct head head_of(struct slice key)
{
    size_t at = header_bytes(key);
    return (struct head){{slice_word_at(key, at), slice_word_at(key, at + sizeof(uint64_t)),
                          slice_word_at(key, at + 2 * sizeof(uint64_t))}};
}

static inline bool is_larger(struct head a, const struct head *b)
{
    if (a.words[0] != b->words[0]) {
        return a.words[0] > b->words[0];
    }
    return a.words[1] != b->words[1] ? a.words[1] > b->words[1] : a.words[2] > b->words[2];
}

static inline void raise_to(struct head *bound, struct head h)
{
    if (is_larger(h, bound)) {
        *bound = h;
    }
}

void group_ends_note_put(struct group_ends *g, struct slice key)
{
    struct group *group = group_of(g, key);
    if (group != NULL) {
        raise_to(&group->put, head_of(key));
    }
}

void group_ends_advance(struct group_ends *g)
{
    for (uint32_t i = 0; i < g->count; i++) {
        for (struct group *group = g->groups[i]; group < g->groups[i] + KEY_GROUP_COUNT; group++) {
            raise_to(&group->bound, group->put);
        }
    }
}

struct slice group_ends_find_unknown(struct group_ends *g, struct slice key)
{
    const struct group *group = group_of(g, key);
    return (struct slice){key.data, group != NULL && !group->has_last ? header_bytes(key) : 0};
}

void group_ends_note_last(struct group_ends *g, struct slice key, const struct slice *last)
{
    struct group *group = group_of(g, key);
    if (last == NULL) {
        memset(&group->bound, 0xff, sizeof group->bound);
    } else {
        raise_to(&group->bound, head_of(*last));
    }
    group->has_last = true;
}

bool group_ends_is_beyond(struct group_ends *g, struct slice key)
{
    const struct group *group = group_of(g, key);
    return group != NULL && group->has_last && is_larger(head_of(key), &group->bound);
}
