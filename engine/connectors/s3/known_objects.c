#include "connectors/s3/known_objects.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "connectors/files/source/file_chain.h"
#include "connectors/s3/object_list.h"

#define NS_PER_MS 1000000

/* Each try of a refused object costs three requests, and an archive may have very many. */
#define LISTINGS_PER_RETRY  12 /* at least */
#define RETRIES_PER_LISTING 10 /* on average, at most */

#define REFUSED_ALONE_MAX                                                                          \
    2 /* more new objects in a row mean that the right to new ones is missing */

void known_objects_deinit(struct known_objects *k)
{
    file_watch_deinit(&k->watch);
    texts_clear(&k->skipped);
    memory_free(k->gone);
    memory_free(k->refused.items);
}

static void say_gone(struct file_watch *w, struct known_file *f)
{
    OWNED char *url = file_watch_path(w, f);
    file_watch_say(w, url, "%s was removed or replaced before %" PRIu64 " bytes of it were read",
                   url, f->size - known_file_read(f));
    f->was_warned = true;
}

/* --- predecessors --- */

static int compare_keys(const void *left, const void *right)
{
    const struct known_file *const *a = left;
    const struct known_file *const *b = right;
    return strcmp((*a)->name, (*b)->name);
}

static bool is_gone(const struct known_file *f)
{
    return !f->is_listed && (f->flags & FILE_RETIRED) == 0 &&
           (f->head.size > 0 || (f->flags & FILE_NEVER) != 0);
}

/* A version that was read takes priority over a version that was left out. */
static void keep_one_for_each_key(struct known_objects *k)
{
    uint32_t kept = 1;
    for (uint32_t i = 1; i < k->gone_count; i++) {
        if (compare_keys(&k->gone[kept - 1], &k->gone[i]) != 0) {
            k->gone[kept++] = k->gone[i];
        } else if (k->gone[i]->head.size > 0) {
            k->gone[kept - 1] = k->gone[i];
        }
    }
    k->gone_count = kept;
}

static void find_gone(struct known_objects *k)
{
    struct file_registry *r = &k->watch.registry;
    k->gone_count = 0;
    for (uint32_t i = 0; i < r->count; i++) {
        struct known_file *f = &r->files[i];
        if (is_gone(f)) {
            k->gone = memory_room(k->gone, k->gone_count, &k->gone_capacity, sizeof *k->gone);
            k->gone[k->gone_count++] = f;
        }
    }
    if (k->gone_count > 1) {
        qsort(k->gone, k->gone_count, sizeof *k->gone, compare_keys);
        keep_one_for_each_key(k);
    }
}

static int compare_with_key(const void *key, const void *item)
{
    const struct known_file *const *f = item;
    return strcmp(key, (*f)->name);
}

static struct known_file *gone_of(const struct known_objects *k, const char *key)
{
    if (k->gone_count == 0) {
        return NULL;
    }
    struct known_file **found =
        bsearch(key, k->gone, k->gone_count, sizeof *k->gone, compare_with_key);
    return found == NULL ? NULL : *found;
}

/* @return the object's previous version; NULL: there is no such version, or `f` was opened
 * already */
static struct known_file *predecessor_of(const struct known_objects *k, const struct known_file *f)
{
    return f->head.size > 0 ? NULL : gone_of(k, f->name);
}

/* Runs between file_registry_match and file_registry_finish. If the registry forgot a version
 * before the next version is fetched, as after a long stop, its bytes would be read twice. */
static void keep_predecessors(struct known_objects *k)
{
    const struct file_registry *r = &k->watch.registry;
    int64_t now_ms = r->when.now_ms - r->when.offset_ms;
    bool is_due = false;
    for (uint32_t i = 0; i < r->count; i++) {
        const struct known_file *f = &r->files[i];
        is_due |=
            is_gone(f) && (f->flags & FILE_MISSED) != 0 && now_ms - f->missed_ms >= FILE_FORGET_MS;
    }
    if (!is_due) {
        return;
    }
    find_gone(k);
    for (uint32_t i = 0; i < r->list->count; i++) {
        struct known_file *old = gone_of(k, r->list->files[i].name);
        if (old != NULL) {
            old->missed_ms = now_ms;
        }
    }
}

static void succeed(struct file_watch *w, struct known_file *f, struct known_file *old,
                    const struct object_copy *copy)
{
    OWNED char *url = file_watch_path(w, f);
    if ((old->flags & FILE_NEVER) != 0) {
        log_warn("%s was left out, and has been replaced: it is read from its start", url);
    } else if (copy->prefix_size > 0 && copy->prefix_sum == old->identity.device) {
        f->flags = (uint8_t)((f->flags & ~FILE_PACKED) | (old->flags & FILE_PACKED));
        f->offset = f->next_offset = old->offset;
        f->packed_size = f->next_packed_size = old->packed_size;
        f->head = old->head;
        f->text = old->text;
        old->offset = old->next_offset = 0; /* its bytes are not lost when it is forgotten */
        old->packed_size = old->next_packed_size = 0;
    } else if (old->offset > 0) {
        log_warn("%s was replaced by other content, which is read from its start", url);
    }
    old->flags |= FILE_RETIRED;
    old->is_dirty = true;
    file_registry_touch(&w->registry, old);
}

/* --- copies --- */

struct object_copy known_objects_want(const struct known_objects *k, const struct known_file *f)
{
    const struct known_file *old = predecessor_of(k, f);
    return (struct object_copy){
        .key = memory_text(f->name),
        .version = f->identity.birth_ns,
        .size = f->size,
        .mtime_ns = f->mtime_ns,
        .prefix_size = old != NULL && old->size <= f->size ? old->size : 0,
    };
}

static void count_refusal(struct known_objects *k, const struct known_file *f,
                          const struct object_copy *copy, const struct error *why)
{
    file_numbers_add(&k->refused, f->serial);
    k->counts.refused++;
    k->counts.newly_refused += !f->was_warned && (k->witness == NULL || f > k->witness);
    k->counts.is_alone = copy->is_refused_alone;
    k->refusal = *why;
}

/* Call this after the last fetch of a listing. */
static void judge_refusals(struct known_objects *k)
{
    if (k->counts.fetched == 0 && k->counts.refused > 0) {
        k->refused_in_a_row += k->counts.newly_refused;
        k->is_locked_out |=
            k->watch.once || !k->counts.is_alone || k->refused_in_a_row > REFUSED_ALONE_MAX;
    }
}

void known_objects_fetched(struct known_objects *k, struct known_file *f,
                           const struct object_copy *copy, const struct error *why)
{
    struct file_watch *w = &k->watch;
    if (why->code == MILL_ENOENT && !f->was_warned) {
        say_gone(w, f);
    } else if (why->code != 0) {
        count_refusal(k, f, copy, why);
    }
    k->counts.fetched += why->code == 0;
    if (why->code != 0) {
        file_watch_block(w, f, why);
    } else if (k->is_locked_out) {
        f->is_blocked = true;
    } else {
        struct known_file *old = predecessor_of(k, f);
        if (old != NULL) {
            succeed(w, f, old, copy);
            k->has_retired = true;
        }
        f->identity.device = copy->sum;
        f->was_warned = false;
        f->is_dirty = true;
        file_registry_touch(&w->registry, f);
    }
    file_backlog_update(&w->registry.backlog, f);
    if (w->registry.backlog.bytes == 0) {
        judge_refusals(k);
    }
}

/* --- listings --- */

int known_objects_choose(struct known_objects *k, const struct override *c)
{
    OWNED char *prefix = text_path(k->watch.folder, "");
    if (c->kind != OVERRIDE_SKIP_FILE || !text_starts_with(c->name, prefix)) {
        return MILL_ENOENT;
    }
    texts_add(&k->skipped, memory_text(c->name + strlen(prefix)));
    return 1;
}

static void skip(struct file_watch *w, const char *key)
{
    OWNED char *url = text_path(w->folder, key);
    for (uint32_t i = 0; i < w->registry.count; i++) {
        struct known_file *f = &w->registry.files[i];
        if (known_file_left(f) > 0 && strcmp(f->name, key) == 0) {
            file_registry_skip(&w->registry, f);
            log_warn("%s is left out from now on", url);
            return;
        }
    }
    log_warn("--skip-file %s changes nothing: there is no such object to read", url);
}

/* Runs between file_registry_match and file_registry_finish. */
static void compare_with_listing(struct file_watch *w, struct known_file *f)
{
    if (f->must_check) { /* only the time differs: the same bytes were put again */
        file_registry_accept(&w->registry, f);
    }
    bool is_unread =
        f->size > known_file_read(f) && (f->flags & (FILE_NEVER | FILE_RETIRED | FILE_MISSED)) == 0;
    if (is_unread && !f->is_listed && !f->was_warned && object_list_shows(f->name, w->pattern)) {
        say_gone(w, f);
    }
}

/* Blocks the refused objects, except at an occasional listing, which retries them. */
static void block_refused(struct known_objects *k)
{
    k->listings += k->watch.was_listed;
    if (k->listings >= LISTINGS_PER_RETRY &&
        k->listings >= k->refused.count / RETRIES_PER_LISTING) {
        k->listings = k->refused.count = 0;
    }
    for (uint32_t i = 0; i < k->refused.count; i++) {
        struct known_file *f = file_registry_find(&k->watch.registry, k->refused.items[i]);
        if (f != NULL) {
            f->is_blocked = true;
        }
    }
}

static bool lists_refused(struct known_objects *k)
{
    for (uint32_t i = 0; i < k->refused.count; i++) {
        const struct known_file *f = file_registry_find(&k->watch.registry, k->refused.items[i]);
        if (f != NULL && f->is_listed) {
            return true;
        }
    }
    return false;
}

/* Ends a lockout if an object was fetched, or if the refused objects are gone. */
static void begin_counts(struct known_objects *k)
{
    if (k->is_locked_out && (k->counts.fetched > 0 || !lists_refused(k))) {
        k->is_locked_out = false;
        k->listings = k->refused.count = k->refused_in_a_row = 0;
    }
    k->refused_in_a_row = k->counts.fetched > 0 ? 0 : k->refused_in_a_row;
    k->counts = (struct fetch_counts){0};
}

static const struct known_file *find_witness(const struct file_registry *r)
{
    for (uint32_t i = r->count; i > 0; i--) {
        if (r->files[i - 1].is_listed && known_file_read(&r->files[i - 1]) > 0) {
            return &r->files[i - 1];
        }
    }
    return NULL;
}

int known_objects_list(struct known_objects *k, const struct file_list *list,
                       const struct file_moment *when, struct error *e)
{
    struct file_watch *w = &k->watch;
    struct file_registry *r = &w->registry;
    uint32_t first_new = r->source.next_serial;
    if (first_new == 0 && list->count == 0 && !w->was_listed) {
        log_info("there are no objects to read under %s/ yet", w->folder);
    }
    file_registry_match(r, list, when);
    keep_predecessors(k);
    begin_counts(k);
    block_refused(k);
    for (uint32_t i = 0; i < r->count; i++) {
        compare_with_listing(w, &r->files[i]);
    }
    file_chain_take_listing(w);
    bool leaves_old = w->new_files_only && !r->source.was_polled;
    int rc = file_registry_finish(r, true, e);
    for (uint32_t i = r->count; i > 0 && r->files[i - 1].serial >= first_new; i--) {
        struct known_file *f = &r->files[i - 1];
        bool is_old = f->mtime_ns / NS_PER_MS <= k->started_ms; /* an outage delays the listing */
        f->flags |= FILE_OBJECT | (leaves_old && is_old ? FILE_NEVER : 0);
    }
    for (uint32_t i = 0; i < k->skipped.count; i++) {
        skip(w, k->skipped.items[i]);
    }
    texts_clear(&k->skipped);
    rc = rc == 0 ? file_chain_check_files(w, e) : rc;
    file_backlog_fill(&r->backlog, r->files, r->count);
    k->gone_count = 0;
    k->witness = NULL;
    if (r->backlog.bytes > 0) {
        find_gone(k);
        k->witness = find_witness(r);
    }
    w->was_listed = true;
    return rc;
}
