#include "cluster/vote.h"

#define MESSAGE_VERSION 1

static void forget(struct vote_script *s)
{
    source_text_deinit(&s->text);
    *s = (struct vote_script){0};
}

void vote_deinit(struct vote *b)
{
    forget(&b->current);
    forget(&b->proposed);
    memory_free(b->reason);
    memory_free(b->hashes);
}

uint64_t vote_hash(const struct source_text *s)
{
    uint64_t sum = source_text_hash(s);
    for (uint32_t i = 0; i < s->args.count; i++) { /* in any order */
        const struct named_text *arg = &s->args.items[i];
        sum += hash_bytes_seeded(arg->text, arg->size, hash_bytes(arg->name, strlen(arg->name)));
    }
    return sum;
}

bool vote_has_passed(const struct vote *b, uint64_t hash)
{
    for (uint64_t round = 1; round < b->current.round; round++) {
        if (b->hashes[round - 1] == hash) {
            return true;
        }
    }
    return false;
}

/* --- messages --- */

int vote_encode(const struct vote_message *m, struct buffer *into)
{
    int rc = bytes_add_u8(into, MESSAGE_VERSION);
    rc = rc == 0 ? bytes_add_u8(into, (uint8_t)m->kind) : rc;
    rc = rc == 0 ? bytes_add_u64(into, m->round) : rc;
    rc = rc == 0 ? bytes_add_u32(into, m->shards) : rc;
    return rc == 0 ? bytes_add_string(into, m->body.data, m->body.size) : rc;
}

static bool decode(struct slice bytes, struct vote_message *m)
{
    struct reader in;
    reader_init(&in, bytes.data, bytes.size);
    uint8_t version = reader_u8(&in);
    m->kind = reader_u8(&in);
    m->round = reader_u64(&in);
    m->shards = reader_u32(&in);
    m->body = reader_string(&in);
    return !in.failed && version == MESSAGE_VERSION && m->kind >= VOTE_IMPOSE &&
           m->kind <= VOTE_REFUSE && m->shards <= SHARDS_ALL;
}

/* --- rounds --- */

static void accept_proposed(struct vote *b)
{
    forget(&b->current);
    b->current = b->proposed;
    b->proposed = (struct vote_script){0};
}

static bool begin_round(struct vote *b, const struct vote_message *m)
{
    struct source_text text;
    if (source_text_decode(m->body, &text, NULL) != 0) {
        return false;
    }
    forget(&b->proposed);
    b->proposed = (struct vote_script){++b->round, vote_hash(&text), text};
    b->loaded = b->drained = 0;
    b->hashes = memory_grow(b->hashes, b->round * sizeof *b->hashes);
    b->hashes[b->round - 1] = b->proposed.hash;
    if (m->kind == VOTE_IMPOSE) {
        accept_proposed(b);
    }
    return true;
}

static void count_vote(struct vote *b, const struct vote_message *m)
{
    if (m->kind == VOTE_REFUSE) {
        forget(&b->proposed);
        memory_free(b->reason);
        b->reason = memory_copy(m->body.data, m->body.size);
    } else if (m->kind == VOTE_LOADED) {
        b->loaded |= m->shards;
    } else if (m->kind == VOTE_DRAINED && vote_is_draining(b)) {
        b->drained |= m->shards;
    }
    if (b->drained == SHARDS_ALL) {
        accept_proposed(b);
    }
}

bool vote_apply(struct vote *b, struct slice message)
{
    struct vote_message m;
    if (!decode(message, &m)) {
        return false;
    }
    bool begins = m.kind == VOTE_IMPOSE || (m.kind == VOTE_PROPOSE && !vote_is_open(b));
    if (m.round == b->round && begins) {
        return begin_round(b, &m);
    }
    if (m.round == b->round && vote_is_open(b)) {
        count_vote(b, &m);
    }
    return true;
}
