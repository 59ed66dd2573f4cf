#include "output/publish.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/lock.h"
#include "base/memory.h"
#include "base/text.h"
#include "state/keys.h"

struct publisher_item {
    struct publisher_item *next;
    bool is_in_batch;         /* of `done`: the batch that is being written has its mark */
    bool is_old;              /* an earlier process prepared it */
    bool is_unstored;         /* its epoch is not in the store: it gets no mark */
    char *bytes;              /* encoded manifest */
    struct manifest manifest; /* borrows from bytes */
};

static struct publisher_item *append(struct publisher *p, struct slice bytes)
{
    struct publisher_item *item = memory_zero(1, sizeof *item);
    item->bytes = memory_copy(bytes.data, bytes.size);
    int rc = manifest_decode((struct slice){item->bytes, bytes.size}, &item->manifest, NULL);
    check(rc == 0);
    *(p->head == NULL ? &p->head : &p->tail->next) = item;
    p->tail = item;
    p->waiting++;
    return item;
}

void publisher_add(struct publisher *p, struct slice manifest, bool is_stored)
{
    LOCKED(&p->lock);
    append(p, manifest)->is_unstored = !is_stored;
}

static int load(struct publisher *p, struct error *e)
{
    struct slice none = {"", 0};
    OWNED_ITERATOR *i = store_iterate(p->env->store, STORE_OUTBOX, none, none);
    struct slice key;
    struct slice value;
    struct manifest m;
    int rc = 0;
    while (rc == 0 && (rc = store_next(i, &key, &value, e)) == 1) {
        rc = manifest_read(value, &m, e);
        rc = rc == 0 ? remotes_provide(&p->remotes, p->env, &m, e) : rc;
        if (rc == 0) {
            append(p, value)->is_old = true;
        }
    }
    return rc;
}

static int check_published(const struct published_epoch *published, const char *data_folder,
                           uint64_t epoch, struct error *e)
{
    if (published->epoch <= epoch) {
        return 0;
    }
    return error_set(e, MILL_EREFUSED,
                     "%s: batch %" PRIu64 " was published, but the data directory ends at %" PRIu64
                     ": it was rewound (an old copy, or a damaged log); start over with --fresh",
                     data_folder, published->epoch, epoch);
}

int publisher_check(const struct disk *disk, const char *data_folder, uint64_t store_id,
                    uint64_t epoch, struct error *e)
{
    struct published_epoch published;
    int rc = published_epoch_open(&published, disk, data_folder,
                                  (struct published_epoch_store){store_id, epoch}, e);
    rc = rc == 0 ? check_published(&published, data_folder, epoch, e) : rc;
    published_epoch_close(&published);
    return rc;
}

static int finish_removed(const struct publisher *p, struct error *e)
{
    struct output_removed removed = {p->env, p->outputs, p->output_count};
    int rc = 0;
    for (const struct output_ops *const *kind = output_kinds; *kind != NULL && rc == 0; kind++) {
        rc = (*kind)->finish_removed == NULL ? 0 : (*kind)->finish_removed(&removed, e);
    }
    return rc;
}

int publisher_open(struct publisher *p, const struct output_env *env, struct output *const *outputs,
                   uint32_t output_count, struct error *e)
{
    *p = (struct publisher){.env = env, .outputs = outputs, .output_count = output_count};
    pthread_mutex_init(&p->lock, NULL);
    remotes_open(&p->remotes, outputs, output_count, &p->is_stopped);
    struct published_epoch_store store = {env->store_id, env->epoch};
    int rc = published_epoch_open(&p->published, env->disk, env->data_folder, store, e);
    rc = rc == 0 ? check_published(&p->published, env->data_folder, env->epoch, e) : rc;
    rc = rc == 0 ? finish_removed(p, e) : rc;
    return rc == 0 ? load(p, e) : rc;
}

static void free_items(struct publisher_item *item)
{
    while (item != NULL) {
        struct publisher_item *next = item->next;
        memory_free(item->bytes);
        memory_free(item);
        item = next;
    }
}

void publisher_close(struct publisher *p)
{
    free_items(p->head);
    free_items(p->done);
    remotes_close(&p->remotes);
    published_epoch_close(&p->published);
    pthread_mutex_destroy(&p->lock);
    *p = (struct publisher){0};
}

/* The output that prepared a manifest; NULL: the job does not have it any more. One with the same
 * name may be of another kind now. */
static struct output *find_output(const struct publisher *p, const struct manifest *m)
{
    const struct manifest_ops *ops = manifest_ops_of(m);
    for (uint32_t i = 0; i < p->output_count; i++) {
        struct output *o = p->outputs[i];
        if (o->number == m->output && o->ops->remote == NULL &&
            (o->ops->manifests[0] == ops || o->ops->manifests[1] == ops)) {
            return o;
        }
    }
    return remotes_find(&p->remotes, m);
}

static int publish_one(const struct publisher *p, const struct publisher_item *item,
                       struct error *e)
{
    const struct manifest *m = &item->manifest;
    const struct manifest_ops *ops = manifest_ops_of(m);
    if (ops->publish == NULL) {
        return 0;
    }
    OWNED char *path = manifest_find_file(p->env, m);
    const struct publication publication = {p->env, m, path, find_output(p, m), item->is_old, NULL};
    /* Pieces are checked as they are read. Of an old file, nothing goes out unless all is good. */
    bool must_check = ops->find_file == NULL && (m->piece_count == 0 || item->is_old);
    int rc = must_check ? manifest_rows_check(p->env->disk, m, path, e) : 0;
    return rc == 0 ? ops->publish(&publication, e) : rc;
}

/* The oldest is published: its mark goes into the next commit, if it gets one. */
static void take_oldest(struct publisher *p)
{
    pthread_mutex_lock(&p->lock);
    struct publisher_item *item = p->head;
    p->head = item->next;
    item->next = NULL;
    p->waiting--;
    if (!item->is_unstored) {
        *(p->done == NULL ? &p->done : &p->done_tail->next) = item;
        p->done_tail = item;
        item = NULL;
    }
    pthread_mutex_unlock(&p->lock);
    free_items(item);
}

int publisher_step(struct publisher *p, struct error *e)
{
    pthread_mutex_lock(&p->lock);
    struct publisher_item *item = p->head;
    pthread_mutex_unlock(&p->lock);
    if (item == NULL || atomic_load(&p->is_stopped)) {
        return 0;
    }
    const struct manifest *m = &item->manifest;
    bool uses_number = manifest_ops_of(m)->publish != NULL && !item->is_unstored;
    int rc = uses_number ? published_epoch_raise(&p->published, m->epoch, e) : 0;
    rc = rc == 0 ? FAILPOINT_RESULT(publish_before, e) : rc;
    rc = rc == 0 ? publish_one(p, item, e) : rc;
    rc = rc == 0 ? FAILPOINT_RESULT(publish_after, e) : rc;
    if (rc != 0) {
        return rc;
    }
    take_oldest(p);
    return 1;
}

void publisher_stop(struct publisher *p)
{
    atomic_store(&p->is_stopped, true);
}

bool publisher_is_stopped(const struct publisher *p)
{
    return atomic_load(&p->is_stopped);
}

uint64_t publisher_waiting(struct publisher *p)
{
    LOCKED(&p->lock);
    return p->waiting;
}

uint64_t publisher_oldest(struct publisher *p)
{
    LOCKED(&p->lock);
    return p->head == NULL ? 0 : p->head->manifest.epoch;
}

uint16_t publisher_oldest_output(struct publisher *p)
{
    LOCKED(&p->lock);
    return p->head == NULL ? 0 : p->head->manifest.output;
}

uint64_t publisher_waiting_rows(struct publisher *p)
{
    uint64_t rows = 0;
    LOCKED(&p->lock);
    for (const struct publisher_item *i = p->head; i != NULL; i = i->next) {
        rows += manifest_waiting_rows(&i->manifest);
    }
    return rows;
}

void publisher_commit_into(struct publisher *p, struct store_batch *batch)
{
    LOCKED(&p->lock);
    for (struct publisher_item *i = p->done; i != NULL; i = i->next) {
        struct store_key key = store_key_outbox(i->manifest.epoch, i->manifest.output);
        store_batch_remove(batch, STORE_OUTBOX, store_key_slice(&key));
        i->is_in_batch = true;
    }
    remotes_commit_into(&p->remotes, batch);
}

/* A commit says that they were published. */
static void remove_rows(const struct publisher *p, const struct manifest *m)
{
    char *path = manifest_ops_of(m)->find_file == NULL ? outbox_find_file(p->env, m) : NULL;
    if (path != NULL) {
        disk_remove(p->env->disk, path, NULL);
        memory_free(path);
    }
}

void publisher_committed(struct publisher *p)
{
    remotes_committed(&p->remotes);
    /* The batch has the oldest items. Those after them were published since. */
    pthread_mutex_lock(&p->lock);
    struct publisher_item *covered = p->done;
    struct publisher_item **end = &p->done;
    while (*end != NULL && (*end)->is_in_batch) {
        end = &(*end)->next;
    }
    struct publisher_item *rest = *end;
    *end = NULL;
    p->done = rest;
    pthread_mutex_unlock(&p->lock);
    if (covered == rest) {
        return;
    }
    for (const struct publisher_item *i = covered; i != NULL; i = i->next) {
        remove_rows(p, &i->manifest);
    }
    free_items(covered);
}

int publisher_each(struct publisher *p, publisher_each_fn fn, void *context)
{
    int rc = 0;
    LOCKED(&p->lock);
    for (const struct publisher_item *i = p->head; i != NULL && rc == 0; i = i->next) {
        rc = fn(context, &i->manifest);
    }
    return rc;
}

/* --- files that nobody needs --- */

/* The folder need not be compared: a store uses each name once, and a folder can have many paths.
 */
static bool is_waiting(struct publisher *p, const char *file, bool in_outbox)
{
    bool found = false;
    LOCKED(&p->lock);
    for (const struct publisher_item *i = p->head; i != NULL && !found; i = i->next) {
        found = (manifest_ops_of(&i->manifest)->find_file == NULL) == in_outbox &&
                slice_is(i->manifest.file, file);
    }
    return found;
}

/* All outputs are asked, because two of them may have their temporary files in one folder. */
static bool keeps(void *context, const char *name)
{
    struct publisher *p = context;
    bool kept = is_waiting(p, name, false);
    for (uint32_t i = 0; i < p->output_count && !kept; i++) {
        const struct output *o = p->outputs[i];
        kept = o->ops->keeps != NULL && o->ops->keeps(o, name);
    }
    return kept;
}

static int clean_up_outbox_file(void *context, const char *name)
{
    struct publisher *p = context;
    if (!is_waiting(p, name, true)) {
        OWNED char *path = text_path(p->env->outbox, name);
        disk_remove(p->env->disk, path, NULL);
    }
    return 0;
}

int publisher_clean_up(struct publisher *p, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < p->output_count && rc == 0; i++) {
        struct output *o = p->outputs[i];
        rc = o->ops->clean_up == NULL ? 0 : o->ops->clean_up(o, keeps, p, e);
    }
    return rc == 0 ? disk_list(p->env->disk, p->env->outbox, clean_up_outbox_file, p, e) : rc;
}
