#include "pipeline/state/delta.h"

#include "base/check.h"
#include "base/failpoint.h"
#include "base/hash.h"
#include "base/lock.h"
#include "base/memory.h"
#include "pipeline/state/fragment.h"
#include "pipeline/state/fragment_file.h"
#include "pipeline/state/meta.h"
#include "pipeline/state/parts.h"
#include "pipeline/state/sorted_changes.h"

#define FRAGMENT_BYTES (256 * KIB) /* of a fragment: it stays in the processor's cache */
#define SHARD_SHARE    4           /* one shard has at most 1 / SHARD_SHARE of the budget */
#define LATER_SHARE    64          /* likewise, once there are fragments */
#define COUNTED_SHARE  256         /* a shard counts its bytes whenever it has added this share */
#define KIND_BYTES     3u          /* of a key: they tell its operator and kind of entry */

void delta_init(struct delta *d, struct store *store, uint32_t stage_count, size_t bytes_max)
{
    *d = (struct delta){.store = store, .stage_count = stage_count, .bytes_max = bytes_max};
    d->shards = memory_zero((size_t)stage_count * SHARD_COUNT + 1, sizeof *d->shards);
    pthread_mutex_init(&d->lock, NULL);
}

/* Frees the batch. If they were only cleared, the batches of all shards would keep the memory of
 * many fragments. */
static void forget_batch(struct delta *d, uint32_t index)
{
    store_batch_destroy(d->shards[index].batch);
    d->shards[index] = (struct delta_shard){.parts = d->shards[index].parts};
}

static void forget_parts(struct delta_shard *s)
{
    store_batch_destroy(s->parts);
    s->parts = NULL;
}

static void forget_batches(struct delta *d)
{
    for (uint32_t i = 0; i < d->stage_count * SHARD_COUNT; i++) {
        forget_batch(d, i);
        forget_parts(&d->shards[i]);
    }
    d->bytes = 0;
}

void delta_deinit(struct delta *d)
{
    forget_batches(d);
    fragment_list_clear(&d->sorted);
    memory_free(d->shards);
    pthread_mutex_destroy(&d->lock);
    *d = (struct delta){0};
}

static int remove_fragments(struct store *store, uint64_t below_epoch, struct error *e)
{
    struct store_key from = store_key_redo(0, 0);
    struct store_key to = store_key_redo(below_epoch, 0);
    OWNED_BATCH *batch = store_batch_create();
    store_batch_remove_range(batch, STORE_REDO, store_key_slice(&from), store_key_slice(&to));
    int rc = store_write(store, batch, store->fragments != NULL, e);
    if (rc == 0) {
        fragment_file_remove(store->fragments);
    }
    return rc;
}

int delta_begin(struct delta *d, uint64_t epoch, struct error *e)
{
    forget_batches(d);
    int rc = d->fragment_count > 0 ? remove_fragments(d->store, d->epoch + 1, e) : 0;
    if (rc == 0 && d->is_ahead) {
        rc = parts_forget(d->store, epoch - 1, e);
        d->is_ahead = rc != 0;
    }
    d->has_failed = false;
    d->epoch = epoch;
    d->fragment_count = 0;
    d->checksum = 0;
    fragment_list_clear(&d->sorted);
    return rc;
}

struct store_batch *delta_batch(struct delta *d, uint32_t stage, uint32_t shard)
{
    struct store_batch **batch = &d->shards[stage * SHARD_COUNT + shard].batch;
    if (*batch == NULL) {
        *batch = store_batch_create();
    }
    return *batch;
}

/* Cuts the changes of one batch into fragments. */
struct cutting {
    struct delta *delta;
    bool is_sorted;
    struct buffer fragment;
    struct store_batch *unwritten; /* fragments */
    int rc;
    struct error *error;
};

/* Not synced: the commit that names the fragments is synced, and a sync covers all earlier
 * writes. */
static void write_unwritten(struct cutting *c)
{
    if (c->rc == 0 && store_batch_bytes(c->unwritten) > 0) {
        c->rc = store_write(c->delta->store, c->unwritten, false, c->error);
        c->rc = c->rc == 0 ? FAILPOINT_RESULT(redo_after_part, c->error) : c->rc;
    }
    store_batch_clear(c->unwritten);
}

static void end_fragment(struct cutting *c)
{
    struct delta *d = c->delta;
    struct slice fragment = buffer_slice(&c->fragment);
    struct store_key key = store_key_redo(d->epoch, d->fragment_count);
    uint64_t sums[2] = {d->checksum, hash_bytes(fragment.data, fragment.size)};
    char reference[FRAGMENT_REFERENCE_BYTES];
    struct slice value = fragment;
    if (c->rc == 0 && d->store->fragments != NULL && !d->store->keeps_format) {
        c->rc = fragment_file_add(d->store->fragments, fragment, sums[1], reference, c->error);
        value = (struct slice){reference, sizeof reference};
    }
    store_batch_put(c->unwritten, STORE_REDO, store_key_slice(&key), value);
    if (c->is_sorted) {
        fragment_list_add(&d->sorted, d->fragment_count, fragment);
    }
    d->checksum = hash_bytes(sums, sizeof sums);
    d->fragment_count++;
    buffer_clear(&c->fragment);
    if (store_batch_bytes(c->unwritten) >= FRAGMENT_BYTES) {
        write_unwritten(c);
    }
}

static void add_change(void *context, enum store_change change, enum store_family f,
                       struct slice key, struct slice value)
{
    struct cutting *c = context;
    if (c->fragment.size >= FRAGMENT_BYTES) {
        end_fragment(c);
    }
    fragment_add(&c->fragment, &(struct fragment_change){change, f, key, value});
}

static struct slice kind_of(const struct sorted_change *change)
{
    return (struct slice){change->key,
                          change->key_size < KIND_BYTES ? change->key_size : KIND_BYTES};
}

/* A fragment with two kinds of entries would span the keys of all other shards. */
static void add_sorted(struct cutting *c, const struct store_batch *changes)
{
    struct sorted_changes sorted;
    bool has_no_range = sorted_changes_init(&sorted, changes, STORE_STATE);
    check(has_no_range);
    for (const struct sorted_change *at = sorted.items; at < sorted.items + sorted.count; at++) {
        if (at > sorted.items && !slice_equal(kind_of(at - 1), kind_of(at))) {
            end_fragment(c);
        }
        add_change(c, at->is_removal ? STORE_REMOVE : STORE_PUT, STORE_STATE, sorted_change_key(at),
                   sorted_change_value(at));
    }
    sorted_changes_deinit(&sorted);
}

static int write_fragments(struct delta *d, const struct store_batch *changes, struct error *e)
{
    OWNED_BATCH *unwritten = store_batch_create();
    bool is_sorted = store_batch_bytes_of(changes, STORE_STATE) == store_batch_bytes(changes);
    struct cutting c = {d, is_sorted, {.max = FRAGMENT_BYTES_MAX}, unwritten, 0, e};
    if (is_sorted) {
        add_sorted(&c, changes);
    } else {
        store_batch_each(changes, add_change, &c);
    }
    end_fragment(&c);
    write_unwritten(&c);
    buffer_deinit(&c.fragment);
    return c.rc;
}

/* Whether the whole change goes to REDO. Holding some of it back then saves nothing. */
static bool is_in_fragments(const struct delta *d)
{
    return d->fragment_count > 0 || d->bytes > d->bytes_max;
}

static size_t bytes_of(const struct delta_shard *s)
{
    return s->batch == NULL ? 0 : store_batch_bytes(s->batch);
}

static void count_bytes(struct delta *d, struct delta_shard *s)
{
    d->bytes += bytes_of(s) - s->counted;
    s->counted = bytes_of(s);
}

static void move_to_redo(struct delta *d, uint32_t index)
{
    struct delta_shard *s = &d->shards[index];
    if (bytes_of(s) > 0 && !d->has_failed) {
        d->has_failed = write_fragments(d, s->batch, &d->failure) != 0;
    }
    d->bytes -= s->counted;
    forget_batch(d, index); /* an epoch that fails from here on computes it again */
}

static int tell_failure(const struct delta *d, struct error *e)
{
    if (d->has_failed && e != NULL) {
        *e = d->failure;
    }
    return d->has_failed ? d->failure.code : 0;
}

/* A buffer that grows is copied, so a shard with a hot key must not fill the budget alone. */
static void check_shard(struct delta *d, uint32_t index)
{
    struct delta_shard *s = &d->shards[index];
    count_bytes(d, s);
    if (s->counted > d->bytes_max / (is_in_fragments(d) ? LATER_SHARE : SHARD_SHARE)) {
        move_to_redo(d, index);
    }
}

void delta_added(struct delta *d, uint32_t stage, uint32_t shard)
{
    uint32_t index = stage * SHARD_COUNT + shard;
    struct delta_shard *s = &d->shards[index];
    if (bytes_of(s) - s->counted <= d->bytes_max / COUNTED_SHARE) {
        return;
    }
    if (d->forgets) {
        forget_batch(d, index);
        return;
    }
    LOCKED(&d->lock);
    check_shard(d, index);
}

/* Workers write at the same time, so the lock is taken only afterwards. */
static void write_ahead(struct delta *d, struct store_batch *parts)
{
    struct error failure = {0};
    int rc = store_write(d->store, parts, false, &failure);
    store_batch_clear(parts);
    LOCKED(&d->lock);
    d->is_ahead = true;
    if (rc != 0 && !d->has_failed) {
        d->has_failed = true;
        d->failure = failure;
    }
}

void delta_put_part(struct delta *d, uint32_t stage, uint32_t shard, struct slice key,
                    struct slice value)
{
    if (d->is_logged || d->forgets) {
        store_batch_put(delta_batch(d, stage, shard), STORE_PARTS, key, value);
        delta_added(d, stage, shard);
        return;
    }
    struct delta_shard *s = &d->shards[stage * SHARD_COUNT + shard];
    if (s->parts == NULL) {
        s->parts = store_batch_create();
    }
    store_batch_put(s->parts, STORE_PARTS, key, value);
    if (store_batch_bytes(s->parts) > d->bytes_max / SHARD_COUNT) {
        write_ahead(d, s->parts);
    }
}

int delta_end_shard(struct delta *d, uint32_t stage, uint32_t shard, struct error *e)
{
    struct delta_shard *s = &d->shards[stage * SHARD_COUNT + shard];
    if (s->parts != NULL) {
        store_batch_move(delta_batch(d, stage, shard), s->parts);
        forget_parts(s);
    }
    LOCKED(&d->lock);
    if (!d->forgets) {
        check_shard(d, stage * SHARD_COUNT + shard);
    }
    for (uint32_t i = 0; i <= stage && is_in_fragments(d); i++) {
        move_to_redo(d, i * SHARD_COUNT + shard);
    }
    return tell_failure(d, e);
}

int delta_commit_into(struct delta *d, struct store_batch *batch, struct epoch_record *record,
                      struct error *e)
{
    bool in_fragments = is_in_fragments(d);
    for (uint32_t i = 0; i < d->stage_count * SHARD_COUNT; i++) {
        check(d->shards[i].parts == NULL);
        if (in_fragments) {
            move_to_redo(d, i);
        } else if (d->shards[i].batch != NULL) {
            store_batch_move(batch, d->shards[i].batch);
            forget_batch(d, i);
        }
    }
    if (in_fragments && !d->has_failed) {
        d->has_failed = fragment_file_seal(d->store->fragments, &d->failure) != 0;
    }
    record->redo_fragments = d->fragment_count;
    record->redo_checksum = d->checksum;
    return tell_failure(d, e);
}

int delta_read_fragment(struct store *store, uint64_t epoch, uint32_t fragment,
                        struct store_batch *batch, struct error *e)
{
    OWNED_BUFFER bytes = {.max = FRAGMENT_BYTES_MAX};
    int rc = fragment_read(store, epoch, fragment, &bytes, e);
    struct fragment_change c;
    struct reader in = reader_of(buffer_slice(&bytes));
    while (rc >= 0 && (rc = fragment_next(&in, &c, e)) == 1) {
        if (c.change == STORE_PUT) {
            store_batch_put(batch, c.family, c.key, c.value);
        } else {
            store_batch_remove(batch, c.family, c.key);
        }
    }
    return rc;
}

/* Verify the fragments against the commit's checksum. Either all of them are there, or they were
 * applied and removed in one step. */
static int check_fragments(struct store *store, const struct epoch_record *record, struct error *e)
{
    uint64_t checksum = 0;
    int rc = 0;
    for (uint32_t fragment = 0; fragment < record->redo_fragments && rc == 0; fragment++) {
        OWNED_BUFFER bytes = {.max = FRAGMENT_BYTES_MAX};
        rc = fragment_read(store, record->number, fragment, &bytes, e);
        uint64_t sums[2] = {checksum, hash_bytes(bytes.data, bytes.size)};
        checksum = hash_bytes(sums, sizeof sums);
    }
    if (rc == 0 && checksum != record->redo_checksum) {
        rc = error_set(e, MILL_ECORRUPT, "the state change of the last batch is damaged");
    }
    return rc;
}

static int apply_in_turn(struct store *store, const struct epoch_record *record, struct error *e)
{
    int rc = 0;
    for (uint32_t fragment = 0; fragment < record->redo_fragments && rc == 0;) {
        OWNED_BATCH *batch = store_batch_create();
        while (fragment < record->redo_fragments && rc == 0 &&
               store_batch_bytes(batch) < STORE_STEP_BYTES) {
            rc = delta_read_fragment(store, record->number, fragment++, batch, e);
        }
        rc = rc == 0 ? store_write(store, batch, false, e) : rc;
    }
    return rc;
}

/* @param sorted  NULL: not known */
static int apply_fragments(struct store *store, const struct epoch_record *record,
                           struct fragment_list *sorted, struct error *e)
{
    int rc = FAILPOINT_RESULT(redo_before_apply, e);
    if (rc == 0 && sorted != NULL && sorted->count == record->redo_fragments) {
        rc = fragment_merge(sorted, store, record->number, e);
    }
    rc = rc == 0 ? apply_in_turn(store, record, e) : rc;
    return rc >= 0 ? FAILPOINT_RESULT(redo_after_apply, e) : rc;
}

int delta_committed(struct delta *d, const struct epoch_record *record, struct error *e)
{
    int rc = 0;
    d->is_ahead = false;
    if (record->redo_fragments > 0 && d->store->viewed == NULL) {
        rc = apply_fragments(d->store, record, &d->sorted, e);
        rc = rc == 0 ? remove_fragments(d->store, record->number + 1, e) : rc;
        rc = rc == 0 ? FAILPOINT_RESULT(redo_after_delete, e) : rc;
        d->fragment_count = 0;
    }
    return rc;
}

/* Removal is one write, so the fragments of a commit are either all there or all gone.
 * @return 1: they are there; 0; or an error */
static int has_fragments(struct store *store, const struct epoch_record *record, struct error *e)
{
    if (record == NULL || record->redo_fragments == 0) {
        return 0;
    }
    struct store_key first = store_key_redo(record->number, 0);
    OWNED_BUFFER bytes = {.max = FRAGMENT_BYTES_MAX};
    struct error cause = {0};
    int rc = store_get(store, STORE_REDO, store_key_slice(&first), &bytes, &cause);
    return rc == 0 || rc == MILL_ENOENT ? rc == 0 : error_set(e, rc, "%s", cause.message);
}

int delta_recover(struct store *store, const struct epoch_record *record, struct error *e)
{
    int rc = FAILPOINT_RESULT(open_before_redo, e);
    int named = rc == 0 ? has_fragments(store, record, e) : rc;
    if (named < 0) {
        return named;
    }
    if (named == 0) {
        fragment_file_remove(store->fragments); /* first, since the disk may be full */
    }
    struct slice none = {"", 0};
    rc = parts_forget(store, record == NULL ? 0 : record->number, e);
    int some = rc == 0 ? store_has_any(store, STORE_REDO, none, none, e) : rc;
    if (some <= 0) {
        return some;
    }
    if (named == 1) {
        rc = check_fragments(store, record, e);
        rc = rc == 0 ? apply_fragments(store, record, NULL, e) : rc;
    }
    rc = rc == 0 ? remove_fragments(store, UINT64_MAX, e) : rc;
    return rc == 0 ? FAILPOINT_RESULT(open_after_redo, e) : rc;
}
