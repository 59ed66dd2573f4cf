#include "cluster/vote.h"

#define MESSAGE_VERSION 1

static void forget(struct vote_script *s)
{
    source_text_deinit(&s->text);
    *s = (struct vote_script){0};
}

void vote_deinit(struct vote *v)
{
    forget(&v->current);
    forget(&v->proposed);
    memory_free(v->reason);
    memory_free(v->hashes);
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

bool vote_has_passed(const struct vote *v, uint64_t hash)
{
    for (uint64_t round = 1; round < v->current.round; round++) {
        if (v->hashes[round - 1] == hash) {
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

static void accept_proposed(struct vote *v)
{
    forget(&v->current);
    v->current = v->proposed;
    v->proposed = (struct vote_script){0};
}

static bool begin_round(struct vote *v, const struct vote_message *m)
{
    struct source_text text;
    if (source_text_decode(m->body, &text, NULL) != 0) {
        return false;
    }
    forget(&v->proposed);
    v->proposed = (struct vote_script){++v->round, vote_hash(&text), text};
    v->loaded = v->drained = 0;
    v->hashes = memory_grow(v->hashes, v->round * sizeof *v->hashes);
    v->hashes[v->round - 1] = v->proposed.hash;
    if (m->kind == VOTE_IMPOSE) {
        accept_proposed(v);
    }
    return true;
}

static void count_vote(struct vote *v, const struct vote_message *m)
{
    if (m->kind == VOTE_REFUSE) {
        forget(&v->proposed);
        memory_free(v->reason);
        v->reason = memory_copy(m->body.data, m->body.size);
    } else if (m->kind == VOTE_LOADED) {
        v->loaded |= m->shards;
    } else if (m->kind == VOTE_DRAINED && vote_is_draining(v)) {
        v->drained |= m->shards;
    }
    if (v->drained == SHARDS_ALL) {
        accept_proposed(v);
    }
}

bool vote_apply(struct vote *v, struct slice message)
{
    struct vote_message m;
    if (!decode(message, &m)) {
        return false;
    }
    bool begins = m.kind == VOTE_IMPOSE || (m.kind == VOTE_PROPOSE && !vote_is_open(v));
    if (m.round == v->round && begins) {
        return begin_round(v, &m);
    }
    if (m.round == v->round && vote_is_open(v)) {
        count_vote(v, &m);
    }
    return true;
}
