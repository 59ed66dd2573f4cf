#include "cluster/vote.h"

#define MESSAGE_VERSION 1

static void forget(struct vote_script *s)
{
    source_text_deinit(&s->text);
    catalog_destroy(s->catalog);
    memory_free(s->fault);
}

void vote_deinit(struct vote *v)
{
    forget(&v->current);
    forget(&v->proposed);
    memory_free(v->reason);
    for (uint64_t i = 0; i < v->round; i++) {
        forget(&v->others[i]);
    }
    memory_free(v->others);
}

const struct vote_script *vote_script_of(const struct vote *v, uint64_t round)
{
    return round == v->current.round    ? &v->current
           : round == v->proposed.round ? &v->proposed
                                        : &v->others[round - 1];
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
        if (v->others[round - 1].hash == hash) {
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
    return rc == 0 ? bytes_add_string(into, m->body.size > 0 ? m->body.data : "", m->body.size)
                   : rc;
}

static int add_catalog(const struct catalog *c, struct buffer *into)
{
    OWNED_BUFFER bytes = {.max = 2 * LIMIT_CLUSTER_SCRIPT_BYTES};
    int rc = catalog_encode(c, &bytes);
    return rc == 0 ? bytes_add_string(into, bytes.data, bytes.size) : rc;
}

/* The catalogs follow the message, where earlier versions do not look. */
int vote_encode_script(enum vote_kind kind, uint64_t round, const struct catalog *c,
                       const struct catalog *current, struct buffer *into, struct error *e)
{
    OWNED_BUFFER text = {.max = LIMIT_CLUSTER_SCRIPT_BYTES};
    int rc = source_text_encode(&c->script, &text);
    rc = rc == 0 ? vote_encode(&(struct vote_message){kind, round, 0, buffer_slice(&text)}, into)
                 : rc;
    rc = rc == 0 ? add_catalog(c, into) : rc;
    rc = rc == 0 && current != NULL ? add_catalog(current, into) : rc;
    if (rc != 0) {
        return error_set(
            e, MILL_ELIMIT,
            "in a cluster, a script with its modules must have at most %zu MiB; read large "
            "data with mill.table",
            (size_t)(LIMIT_CLUSTER_SCRIPT_BYTES / MIB));
    }
    return 0;
}

static bool decode(struct reader *in, struct vote_message *m)
{
    uint8_t version = reader_u8(in);
    m->kind = reader_u8(in);
    m->round = reader_u64(in);
    m->shards = reader_u32(in);
    m->body = reader_string(in);
    return !in->failed && version == MESSAGE_VERSION && m->kind >= VOTE_IMPOSE &&
           m->kind <= VOTE_MIGRATED && m->shards <= SHARDS_ALL;
}

/* --- rounds --- */

static void put_away(struct vote *v, struct vote_script *s)
{
    if (s->round != 0) {
        v->others[s->round - 1] = *s;
    }
    *s = (struct vote_script){0};
}

static void accept_proposed(struct vote *v)
{
    put_away(v, &v->current);
    v->current = v->proposed;
    v->current.has_run = true;
    v->proposed = (struct vote_script){0};
    v->is_halted = false;
}

/* The new round replaces an open round. */
static void begin_round(struct vote *v, const struct vote_script *s)
{
    put_away(v, &v->proposed);
    v->others = memory_room(v->others, (uint32_t)v->round, &v->capacity, sizeof *v->others);
    v->others[v->round++] = (struct vote_script){0};
    v->proposed = *s;
    v->proposed.round = v->round;
    v->proposed.hash = vote_hash(&s->text);
    v->loaded = v->drained = 0;
    v->is_mixed = s->catalog == NULL;
}

static bool take_script(struct vote *v, const struct vote_message *m, struct reader *rest)
{
    struct vote_script s = {0};
    if (source_text_decode(m->body, &s.text, NULL) != 0) {
        return false;
    }
    if (reader_left(rest) > 0 &&
        (s.catalog = catalog_decode(reader_string(rest), &s.text)) == NULL) {
        forget(&s);
        return false;
    }
    if (reader_left(rest) > 0 && v->current.round != 0 && v->current.catalog == NULL) {
        v->current.catalog = catalog_decode(reader_string(rest), &v->current.text);
    }
    if (m->kind == VOTE_PROPOSE && s.catalog != NULL && v->current.catalog != NULL) {
        s.previous = v->current.round;
    }
    begin_round(v, &s);
    if (m->kind == VOTE_IMPOSE) {
        accept_proposed(v);
    }
    return true;
}

static void count_vote(struct vote *v, const struct vote_message *m)
{
    if (m->kind == VOTE_REFUSE && !vote_is_withdrawing(v)) {
        put_away(v, &v->proposed);
        memory_free(v->reason);
        v->reason = memory_copy(m->body.data, m->body.size);
    } else if (m->kind == VOTE_HALT && vote_is_withdrawing(v)) {
        v->is_halted = v->current.is_undrained = true;
    } else if (m->kind == VOTE_LOADED) {
        v->loaded |= m->shards;
        v->is_mixed = v->is_mixed || m->body.size == 0;
    } else if (m->kind == VOTE_DRAINED && vote_is_draining(v)) {
        v->drained |= m->shards;
    }
    if (v->drained == SHARDS_ALL) {
        accept_proposed(v);
    }
}

/* --- the current script --- */

static struct catalog *create_way_back(const struct vote *v, struct error *e)
{
    if (!vote_is_on_probation(&v->current) || vote_is_withdrawing(v)) {
        return NULL;
    }
    return catalog_create_back(vote_script_of(v, v->current.previous)->catalog, v->current.catalog,
                               e);
}

bool vote_can_withdraw(const struct vote *v, struct error *e)
{
    struct catalog *c = create_way_back(v, e);
    bool can = c != NULL;
    catalog_destroy(c);
    return can;
}

/* The script that comes back may still be on probation itself. */
static void withdraw(struct vote *v, struct slice fault)
{
    struct vote_script s = {.catalog = create_way_back(v, NULL), .withdraws = v->current.round};
    if (s.catalog != NULL) {
        const struct vote_script *earlier = vote_script_of(v, v->current.previous);
        source_text_copy(&s.text, &earlier->text);
        s.previous = vote_is_on_probation(earlier) ? earlier->previous : 0;
        v->current.fault = memory_copy(fault.data, fault.size);
        begin_round(v, &s);
        v->loaded = SHARDS_ALL;
    }
}

static void judge_current(struct vote *v, const struct vote_message *m)
{
    struct vote_progress *p = &v->current.progress;
    if (m->kind == VOTE_WITHDRAW) {
        withdraw(v, m->body);
    } else if (m->kind != VOTE_MIGRATED) {
        p->started |= m->shards;
        p->settled |= m->kind == VOTE_SETTLED ? m->shards : 0;
    } else if (m->body.size == 1 && (uint8_t)m->body.data[0] < LIMIT_STAGES_MAX) {
        p->migrated[(uint8_t)m->body.data[0]] |= m->shards;
    }
}

bool vote_apply(struct vote *v, struct slice message)
{
    struct vote_message m;
    struct reader in = reader_of(message);
    if (!decode(&in, &m)) {
        return false;
    }
    if (m.round != (m.kind >= VOTE_WITHDRAW ? v->current.round : v->round)) {
        return true;
    }
    if (m.kind == VOTE_IMPOSE || (m.kind == VOTE_PROPOSE && !vote_is_open(v))) {
        return take_script(v, &m, &in);
    }
    if (m.kind >= VOTE_WITHDRAW) {
        judge_current(v, &m);
    } else if (vote_is_open(v)) {
        count_vote(v, &m);
    }
    return true;
}
