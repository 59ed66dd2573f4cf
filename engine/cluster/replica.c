#include "cluster/replica.h"

#include "base/check.h"
#include "base/hash.h"
#include "cluster/shard_keys.h"
#include "pipeline/state/meta.h"
#include "pipeline/state/shard_notes.h"

#define HEAD_BYTES     5 /* of a message's key */
#define OPERATOR_BYTES 2
#define PLACE_BYTES    44
#define REFILLS_MAX    1024 /* of a shard's notes, while an instance is away */
#define HOUR_MS        ((int64_t)3600 * 1000)

#define DEFAULT_DELETES_MS (24 * HOUR_MS) /* Kafka's delete.retention.ms */

static const char is_old[] = "is older than delete.retention.ms";
static const char is_ahead[] = "is ahead of the changelog";
static const char is_unconfirmed[] = "ends with a message that the changelog does not have";
static const char is_superseded[] = "is from before the changelog was filled again";

/* These numbers are stored in changelogs, so they must never change. */
enum kind { KIND_FIRST, KIND_STATE, KIND_DEADLINE, KIND_PART };

/* --- the place in the changelog --- */

static struct store_key key_of(const struct replica *r)
{
    return store_key_replica(r->operator_number, r->shard);
}

int replica_load(struct replica *r, struct store *s, struct error *e)
{
    *r = (struct replica){.operator_number = r->operator_number, .shard = r->shard};
    OWNED_BUFFER value = {.max = PLACE_BYTES};
    int rc = meta_find(s, key_of(r), &value, e);
    if (rc != 1) {
        return rc;
    }
    struct reader in = reader_of(buffer_slice(&value));
    r->lineage = reader_u32(&in);
    r->last = (int64_t)reader_u64(&in);
    r->last_hash = reader_u64(&in);
    r->whole.offset = (int64_t)reader_u64(&in);
    r->whole.time_ms = (int64_t)reader_u64(&in);
    r->first = reader_left(&in) > 0 ? (int64_t)reader_u64(&in) : 0; /* not in earlier versions */
    r->phase = r->last == INT64_MAX ? REPLICA_REPLACED : REPLICA_FOLLOWS;
    return in.failed ? error_set(e, MILL_ECORRUPT, "the position in a changelog is damaged") : 0;
}

void replica_save(struct replica *r, struct store_batch *batch)
{
    if (!r->is_changed) {
        return;
    }
    char value[PLACE_BYTES];
    bytes_put_u32(value, r->lineage);
    bytes_put_u64(value + 4, (uint64_t)r->last);
    bytes_put_u64(value + 12, r->last_hash);
    bytes_put_u64(value + 20, (uint64_t)r->whole.offset);
    bytes_put_u64(value + 28, (uint64_t)r->whole.time_ms);
    bytes_put_u64(value + 36, (uint64_t)r->first);
    meta_put(batch, key_of(r), (struct slice){value, sizeof value});
    r->is_changed = false;
}

static int write_place(struct replica *r, struct store *s, struct error *e)
{
    OWNED_BATCH *batch = store_batch_create();
    r->is_changed = true;
    replica_save(r, batch);
    return store_write(s, batch, false, e);
}

int replica_clear(struct replica *r, struct store *s, struct error *e)
{
    r->last = INT64_MAX; /* after a crash in between, the replica is cleared again */
    int rc = write_place(r, s, e);
    rc = rc == 0 ? shard_keys_remove(s, r->operator_number, r->shard, e) : rc;
    if (rc != 0) {
        return rc;
    }
    struct replica_end aim = r->aim;
    *r = (struct replica){
        .operator_number = r->operator_number, .shard = r->shard, .wanted = r->wanted};
    replica_aim(r, aim, 0);
    return write_place(r, s, e);
}

/* --- messages --- */

static uint64_t hash_of(const struct replica_message *m)
{
    uint64_t hash = hash_bytes(m->key.data, m->key.size);
    return m->value.size == 0 ? hash : hash ^ hash_bytes(m->value.data, m->value.size);
}

static bool is_first(const struct replica_message *m)
{
    return m->key.size == HEAD_BYTES && m->key.data[HEAD_BYTES - 1] == KIND_FIRST;
}

static void note(struct replica *r, const struct replica_message *m)
{
    r->first = is_first(m) ? m->offset : r->first;
    r->last = m->offset;
    r->last_hash = hash_of(m);
    r->is_changed = true;
}

static struct slice join(struct slice head, struct slice rest, struct buffer *into)
{
    buffer_clear(into);
    int rc = buffer_append(into, head.data, head.size);
    rc = rc == 0 ? buffer_append(into, rest.data, rest.size) : rc;
    check(rc == 0);
    return buffer_slice(into);
}

static struct slice make_key(const struct replica *r, enum kind kind, struct slice rest,
                             struct buffer *into)
{
    char head[HEAD_BYTES];
    bytes_put_u32(head, r->lineage);
    head[HEAD_BYTES - 1] = (char)kind;
    return join((struct slice){head, sizeof head}, rest, into);
}

struct slice replica_key(const struct replica *r, enum store_family family, struct slice key,
                         struct buffer *into)
{
    enum kind kind = bytes_get_u16(key.data) < STORE_DEADLINE_OPERATOR ? KIND_STATE : KIND_DEADLINE;
    struct slice rest = {key.data + OPERATOR_BYTES, key.size - OPERATOR_BYTES};
    return make_key(r, family == STORE_PARTS ? KIND_PART : kind, rest, into);
}

struct slice replica_found(struct replica *r, uint64_t seed, struct buffer *into)
{
    r->lineage = (uint32_t)(seed % UINT32_MAX) + 1;
    return make_key(r, KIND_FIRST, (struct slice){"", 0}, into);
}

/* The transaction's marker takes the offset after its last message. */
void replica_wrote(struct replica *r, const struct replica_message *m, int64_t now_ms)
{
    r->tip.removal_ms = m->value.data == NULL ? now_ms : 0;
    if (m->offset < 0) { /* a message that was sent twice may be reported without an offset */
        r->tip.offset += !is_first(m);
    } else if (m->offset <= r->last && !is_first(m)) {
        r->flaw = is_ahead;
    } else {
        r->tip.offset = m->offset;
        note(r, m);
        r->whole = (struct replica_end){m->offset + 2, now_ms};
    }
}

/* --- following --- */

static void check_age(struct replica *r, int64_t now_ms)
{
    if (r->aim.offset > r->whole.offset && now_ms - r->whole.time_ms >= r->deletes_ms) {
        r->flaw = is_old;
    }
}

void replica_aim(struct replica *r, struct replica_end end, int64_t deletes_ms)
{
    r->aim = end;
    if (r->flaw != NULL) {
        return;
    }
    r->is_behind = end.offset > 0;
    r->deletes_ms = r->lineage == 0 ? INT64_MAX : deletes_ms;
    if (r->lineage == 0) {
        r->whole = (struct replica_end){0, end.time_ms};
    } else if (r->last >= end.offset) {
        r->flaw = is_ahead;
    } else {
        check_age(r, end.time_ms);
    }
}

void replica_reach(struct replica *r, int64_t offset, int64_t now_ms)
{
    if (r->phase == REPLICA_SEARCHES && offset >= r->aim.offset) {
        replica_strand(r);
    }
    if (r->is_behind && r->flaw == NULL) {
        check_age(r, now_ms);
    }
    if (!r->is_behind || r->flaw != NULL || offset < r->aim.offset) {
        return;
    }
    if (r->lineage != 0 && !r->is_confirmed) {
        r->flaw = is_unconfirmed;
        return;
    }
    r->is_behind = false;
    r->is_changed = r->is_changed || r->whole.offset != r->aim.offset;
    r->whole = r->aim;
}

static bool add_change(const struct replica *r, const struct replica_message *m,
                       struct buffer *room, struct store_batch *batch)
{
    uint8_t kind = (uint8_t)m->key.data[HEAD_BYTES - 1];
    enum store_family family = kind == KIND_PART ? STORE_PARTS : STORE_STATE;
    char head[OPERATOR_BYTES];
    uint32_t number = r->operator_number | (kind == KIND_DEADLINE ? STORE_DEADLINE_OPERATOR : 0);
    bytes_put_u16(head, (uint16_t)number);
    struct slice rest = {m->key.data + HEAD_BYTES, m->key.size - HEAD_BYTES};
    struct slice key = join((struct slice){head, sizeof head}, rest, room);
    if (kind == KIND_FIRST || kind > KIND_PART ||
        key.size < (kind == KIND_PART ? PART_KEY_HEADER_BYTES : STATE_KEY_HEADER_BYTES) ||
        shard_keys_shard(family, key) != r->shard) {
        return false;
    }
    if (m->value.data == NULL) {
        store_batch_remove(batch, family, key);
    } else {
        store_batch_put(batch, family, key, m->value);
    }
    return true;
}

static bool fits(const struct replica *r, const struct replica_message *m)
{
    return r->lineage == 0 ||
           (m->key.size >= HEAD_BYTES && bytes_get_u32(m->key.data) == r->lineage &&
            (m->offset != r->last || hash_of(m) == r->last_hash));
}

/* Notes are filled again in one transaction, so a later lineage of notes is always whole. */
static void meet_lineage(struct replica *r, uint32_t lineage)
{
    bool is_later = r->operator_number == SHARD_NOTES_OPERATOR && lineage != r->lineage &&
                    lineage - r->lineage < REFILLS_MAX;
    r->passed = lineage;
    if (is_later || (r->phase == REPLICA_SEARCHES && lineage == r->wanted)) {
        r->flaw = lineage == r->lineage ? r->flaw : is_superseded;
        r->phase = REPLICA_REPLACED;
        r->wanted = lineage;
    }
}

enum replica_verdict replica_apply(struct replica *r, const struct replica_message *m,
                                   struct buffer *key, struct store_batch *batch)
{
    uint32_t lineage = m->key.size >= HEAD_BYTES ? bytes_get_u32(m->key.data) : 0;
    if (r->lineage != 0 && is_first(m)) {
        meet_lineage(r, lineage);
    }
    bool begins = is_first(m) && (r->wanted == 0 || r->wanted == lineage);
    if (r->flaw != NULL || (r->lineage == 0 && !begins)) {
        return REPLICA_FINE;
    }
    if (!fits(r, m) && r->is_confirmed) {
        return lineage != 0 && lineage == r->passed ? REPLICA_FINE : REPLICA_FOREIGN;
    }
    if (!fits(r, m)) {
        r->flaw = "differs from the changelog";
        return REPLICA_FINE;
    }
    if (!is_first(m) && !add_change(r, m, key, batch)) {
        return REPLICA_UNREADABLE;
    }
    r->lineage = lineage;
    r->is_confirmed = true;
    note(r, m);
    return REPLICA_FINE;
}

/* --- after a flaw --- */

static void search(struct replica *r, uint32_t lineage)
{
    r->phase = REPLICA_SEARCHES;
    r->wanted = lineage;
    r->is_behind = true;
}

void replica_strand(struct replica *r)
{
    r->phase = REPLICA_STRANDED;
    r->is_behind = false;
}

/* The margin is wide, since clocks differ, and the topic may have had the default until lately. */
bool replica_may_lack(struct replica_end end, struct replica_tip tip, int64_t deletes_ms)
{
    int64_t kept_ms = (deletes_ms < DEFAULT_DELETES_MS ? deletes_ms : DEFAULT_DELETES_MS) / 2;
    int64_t age_ms = end.time_ms - tip.removal_ms;
    bool is_recent = kept_ms >= HOUR_MS && age_ms > -HOUR_MS && age_ms < kept_ms;
    return tip.removal_ms != 0 && !is_recent && end.offset > tip.offset;
}

void replica_judge_notes(struct replica *r)
{
    search(r, r->flaw == is_old ? r->lineage : 0);
}

bool replica_judge(struct replica *r, uint32_t lineage, struct replica_tip tip)
{
    r->wanted = lineage;
    if (r->flaw == NULL && (r->lineage == 0 || lineage == 0 || lineage == r->lineage)) {
        return false;
    }
    if (lineage == 0) { /* its state was dropped */
        r->phase = REPLICA_REPLACED;
    } else if (lineage != r->lineage) {
        r->flaw = is_superseded;
        search(r, lineage);
    } else if (r->flaw == is_old && !r->is_confirmed && tip.removal_ms == 0 &&
               r->last == tip.offset) { /* the replica has missed only aborted transactions */
        r->flaw = NULL;
        r->whole.time_ms = r->aim.time_ms;
        r->deletes_ms = INT64_MAX;
    } else if (r->flaw == is_old ||
               (r->flaw == is_unconfirmed && replica_may_lack(r->aim, tip, r->deletes_ms))) {
        search(r, lineage);
    } else {
        replica_strand(r);
    }
    return true;
}
