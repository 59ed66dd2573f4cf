#include "source/files/s3/known_objects.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "source/files/s3/object_list.h"

void known_objects_deinit(struct known_objects *k)
{
    file_watch_deinit(&k->watch);
    texts_clear(&k->skipped);
    memory_free(k->gone);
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

static void find_gone(struct known_objects *k)
{
    struct file_registry *r = &k->watch.registry;
    k->gone_count = 0;
    for (uint32_t i = 0; i < r->count && r->backlog.bytes > 0; i++) {
        struct known_file *f = &r->files[i];
        if (!f->is_listed && f->head.size > 0 && (f->flags & (FILE_NEVER | FILE_RETIRED)) == 0) {
            k->gone = memory_room(k->gone, k->gone_count, &k->gone_capacity, sizeof *k->gone);
            k->gone[k->gone_count++] = f;
        }
    }
    if (k->gone_count > 1) {
        qsort(k->gone, k->gone_count, sizeof *k->gone, compare_keys);
    }
}

/* @return NULL: it has none, or was opened already */
static struct known_file *predecessor_of(const struct known_objects *k, const struct known_file *f)
{
    if (k->gone_count == 0 || f->head.size > 0) {
        return NULL;
    }
    struct known_file **found = bsearch(&f, k->gone, k->gone_count, sizeof *k->gone, compare_keys);
    return found == NULL ? NULL : *found;
}

static void succeed(struct file_watch *w, struct known_file *f, struct known_file *old,
                    const struct object_copy *copy)
{
    if (copy->prefix_size > 0 && copy->prefix_sum == old->identity.device) {
        f->flags = (uint8_t)((f->flags & ~FILE_PACKED) | (old->flags & FILE_PACKED));
        f->offset = f->next_offset = old->offset;
        f->packed_size = f->next_packed_size = old->packed_size;
        f->head = old->head;
        f->text = old->text;
    } else if (old->offset > 0) {
        OWNED char *url = file_watch_path(w, f);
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

void known_objects_fetched(struct known_objects *k, struct known_file *f,
                           const struct object_copy *copy, const struct error *why)
{
    struct file_watch *w = &k->watch;
    if (why->code == MILL_ENOENT && !f->was_warned) {
        say_gone(w, f);
    }
    if (why->code != 0) {
        file_watch_block(w, f, why);
    } else {
        struct known_file *old = predecessor_of(k, f);
        if (old != NULL) {
            succeed(w, f, old, copy);
        }
        f->identity.device = copy->sum;
        f->was_warned = false;
        f->is_dirty = true;
        file_registry_touch(&w->registry, f);
    }
    file_backlog_update(&w->registry.backlog, f);
}

/* --- listings --- */

int known_objects_choose(struct known_objects *k, const struct override *c)
{
    OWNED char *prefix = text_path(k->watch.folder, "");
    if (c->kind == OVERRIDE_ACCEPT_LOSS || !text_starts_with(c->name, prefix)) {
        return MILL_ENOENT;
    }
    if (c->kind == OVERRIDE_SKIP_FILE) {
        texts_add(&k->skipped, memory_text(c->name + strlen(prefix)));
    }
    return c->kind == OVERRIDE_SKIP_FILE;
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

/* Between match and finish. */
static void compare_with_listing(struct file_watch *w, struct known_file *f, bool tries_refused)
{
    if (f->must_check) { /* only its time differs: it was put again with the same bytes */
        file_registry_accept(&w->registry, f);
    }
    bool is_unread =
        f->size > known_file_read(f) && (f->flags & (FILE_NEVER | FILE_RETIRED | FILE_MISSED)) == 0;
    if (is_unread && !f->is_listed && !f->was_warned && object_list_shows(f->name, w->pattern)) {
        say_gone(w, f);
    }
    f->is_blocked = f->was_warned && !tries_refused;
}

int known_objects_list(struct known_objects *k, const struct file_list *list,
                       const struct file_moment *when, bool tries_refused, struct error *e)
{
    struct file_watch *w = &k->watch;
    struct file_registry *r = &w->registry;
    uint32_t first_new = r->source.next_serial;
    if (first_new == 0 && list->count == 0 && !w->was_listed) {
        log_info("there are no objects to read under %s/ yet", w->folder);
    }
    file_registry_match(r, list, when);
    for (uint32_t i = 0; i < r->count; i++) {
        compare_with_listing(w, &r->files[i], tries_refused);
    }
    int rc = file_registry_finish(r, r->source.was_polled || !w->new_files_only, e);
    for (uint32_t i = r->count; i > 0 && r->files[i - 1].serial >= first_new; i--) {
        r->files[i - 1].flags |= FILE_OBJECT;
    }
    for (uint32_t i = 0; i < k->skipped.count; i++) {
        skip(w, k->skipped.items[i]);
    }
    texts_clear(&k->skipped);
    file_backlog_fill(&r->backlog, r->files, r->count);
    find_gone(k);
    w->was_listed = true;
    return rc;
}
