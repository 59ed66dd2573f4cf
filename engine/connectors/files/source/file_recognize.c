#include "connectors/files/source/file_recognize.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "connectors/files/source/file_index.h"
#include "connectors/files/source/file_sample.h"
#include "pipeline/source/files/file_name.h"

#define NS_PER_S 1000000000
#define STEP_S   2 /* file systems keep a folder's time in steps of at most this */

struct recognizer {
    struct file_watch *w;
    struct file_registry *registry;
    struct file_index index;
    struct file_sampler *sampler;
    uint32_t missed;  /* index of the first known file that may be lost */
    uint32_t assumed; /* files that were recognised by their content alone... */
    uint64_t bytes;   /* ...the bytes read of the first such file... */
    uint32_t first;   /* ...and its index */
};

/* --- files that a listing could not match --- */

/* Files before c->missed were found, and stay found. */
static bool misses_any(struct recognizer *c)
{
    const struct file_registry *r = c->registry;
    while (c->missed < r->count && !known_file_is_lost(&r->files[c->missed])) {
        c->missed++;
    }
    return c->missed < r->count;
}

static bool has_unfamiliar(const struct file_registry *r)
{
    for (uint32_t i = 0; r->count > 0 && i < r->list->count; i++) {
        if (file_registry_is_unfamiliar(r, i)) {
            return true;
        }
    }
    return false;
}

/* --- files that left the pattern --- */

static bool is_wanted(const void *context, const char *name, uint64_t inode)
{
    return file_index_may_be(context, name, inode);
}

static void search(struct recognizer *c)
{
    struct file_watch *w = c->w;
    uint32_t count = w->list.count;
    for (uint32_t i = 0; i < (w->has_tree ? w->to_search.count : 1); i++) {
        const char *sub = w->has_tree ? w->to_search.items[i] : "";
        file_list_search_outside(&w->list, w->folder, sub, w->pattern, is_wanted, &c->index);
    }
    for (uint32_t i = count; i < w->list.count; i++) {
        struct listed_file *listed = &w->list.files[i];
        listed->was_inside = file_index_is_new_log(&c->index, listed);
    }
    if (w->list.count > count) {
        file_registry_match_more(c->registry);
        file_watch_check(w);
    }
}

/* --- one unfamiliar file --- */

/* The last bytes read of a .gz can only be compared by unpacking everything before them. A .gz with
 * the log's time and size is taken to be that log, without unpacking. */
static bool is_tail_equal(const struct recognizer *c, const struct known_file *f,
                          const struct file_relative *relative, const struct file_sample *sample)
{
    const struct file_content *content = &sample->content;
    if (f->tail == 0) {
        return true;
    }
    if (!content->is_packed) {
        return input_file_tail(&sample->file, f->offset) == f->tail;
    }
    uint64_t size = (f->flags & FILE_PACKED) != 0 ? f->offset : f->size;
    bool is_sure = (relative->has & FILE_HAS_TIME) != 0 && content->size == (uint32_t)size;
    return is_sure || file_sampler_tail(c->sampler, f->offset) == f->tail;
}

/* True if an earlier listing found listed file `i` to be a copy of this log. */
static bool was_copy_of(const struct recognizer *c, uint32_t i, const struct known_file *f)
{
    const struct known_file *copy = file_registry_listed(c->registry, i);
    return copy != NULL && copy->copy_of == f->serial + 1;
}

/* Whether the file existed before the last write to the log that we saw. */
static bool is_older(const struct listed_file *file, const struct known_file *log)
{
    int64_t listed_ns = log->size == 0 ? log->last_mtime_ns : log->mtime_ns;
    int64_t written_ns = listed_ns > log->opened_mtime_ns ? listed_ns : log->opened_mtime_ns;
    int64_t birth_ns = file->identity.birth_ns;
    return file->mtime_ns < written_ns || (birth_ns != FILE_BIRTH_UNKNOWN && birth_ns < written_ns);
}

/* A copy may lack the last lines that were written and read before its log was truncated. The copy
 * may lack more than half of the log only if it was seen while the log was complete, or is older
 * than the missing lines. */
static bool is_short_copy(const struct recognizer *c, uint32_t i,
                          const struct file_relative *relative, const struct file_sample *sample)
{
    const struct known_file *f = &c->registry->files[relative->file];
    bool is_most = sample->content.size >= f->offset / 2 && sample->content.size < f->offset;
    return (relative->has & FILE_HAS_ROTATED) != 0 &&
           (was_copy_of(c, i, f) || (f->is_cut && (is_most || is_older(&sample->now, f))));
}

/* Only unpacking shows that a packed copy of a plain log is shorter than what was read. */
static bool is_known_one(const struct recognizer *c, uint32_t i,
                         const struct file_relative *relative, const struct file_sample *sample)
{
    const struct known_file *f = &c->registry->files[relative->file];
    if (relative->likeness == FILE_SHORTER) {
        return is_short_copy(c, i, relative, sample);
    }
    bool was_packed = sample->content.is_packed && (f->flags & FILE_PACKED) == 0;
    return is_tail_equal(c, f, relative, sample) ||
           (was_packed && f->is_cut && is_short_copy(c, i, relative, sample) &&
            file_sampler_tail(c->sampler, f->offset) == 0);
}

static bool is_sure(const struct recognizer *c, uint32_t i, const struct file_relative *relative,
                    const struct file_sample *sample)
{
    const struct known_file *f = &c->registry->files[relative->file];
    bool is_log = (relative->has & FILE_HAS_ROTATED) != 0;
    bool is_short = sample->content.head_size < f->head.size; /* the tail was not compared */
    bool is_little = sample->content.size < f->offset / 2;
    bool is_guess =
        relative->likeness == FILE_SHORTER && (is_short || is_little) && !was_copy_of(c, i, f);
    return !is_guess && ((relative->has & FILE_HAS_TIME) != 0 || (f->flags & FILE_NEVER) != 0 ||
                         (is_log && (f->is_cut || sample->content.is_packed)));
}

static void move(struct recognizer *c, const struct file_relative *relative, uint32_t i,
                 const struct file_sample *sample)
{
    struct known_file *f = &c->registry->files[relative->file];
    struct listed_file *listed = &c->w->list.files[i];
    bool is_assumed = !is_sure(c, i, relative, sample);
    listed->size = sample->now.size; /* the copy may have grown since the listing */
    listed->mtime_ns = sample->now.mtime_ns;
    if (!sample->content.is_packed && sample->content.size < f->offset) {
        file_registry_lose(c->registry, f, f->offset - sample->content.size);
    }
    known_file_continue(f, &sample->content, &sample->packed, sample->now.size);
    file_registry_move(c->registry, f, i);
    if (is_assumed) {
        f->flags |= FILE_ASSUMED;
        c->first = c->assumed == 0 ? relative->file : c->first;
        c->assumed++;
    }
}

/* Times and inodes are often equal by chance, so files with a related name are compared first. The
 * exception is a log that was truncated unread: its copy may have been read as a file of its own.
 * @return whether the file is one of the `found` files */
static bool compare_with(struct recognizer *c, const struct file_relative *found, uint32_t count,
                         uint32_t i, const struct file_sample *sample, bool by_name)
{
    for (uint32_t k = 0; k < count; k++) {
        const struct known_file *f = &c->registry->files[found[k].file];
        bool is_void = (f->flags & (FILE_RETIRED | FILE_NEVER)) == FILE_RETIRED && f->offset == 0;
        bool has_name = !is_void && (found[k].has & (FILE_HAS_NAME | FILE_HAS_ROTATED)) != 0;
        if (has_name == by_name && known_file_is_lost(f) && is_known_one(c, i, &found[k], sample)) {
            move(c, &found[k], i, sample);
            return true;
        }
    }
    return false;
}

static void recognize(struct recognizer *c, uint32_t i)
{
    const struct listed_file *listed = &c->w->list.files[i];
    if (file_watch_is_taken_as_new(c->w, listed->name)) {
        return;
    }
    struct file_relative found[FILE_RELATIVES_MAX];
    OWNED char *path = text_path(c->w->folder, listed->name);
    const struct file_sample *sample = file_sampler_take(c->sampler, path, listed);
    if (sample != NULL) {
        uint32_t count = file_index_find(&c->index, listed, &sample->content, found);
        (void)(compare_with(c, found, count, i, sample, true) ||
               compare_with(c, found, count, i, sample, false));
    }
}

/* A log that is still unread shows no sign that it was copied and truncated. It is retired, and so
 * gets a new place in the order of reading: after its copy, which has the older lines. */
static void put_before_its_log(struct recognizer *c, uint32_t i)
{
    struct file_relative found[FILE_RELATIVES_MAX];
    const char *name = c->w->list.files[i].name;
    uint32_t count = file_name_has_mark(name) ? file_index_logs(&c->index, name, found) : 0;
    for (uint32_t k = 0; k < count; k++) {
        struct known_file *f = &c->registry->files[found[k].file];
        bool is_unread = f->offset == 0 && f->flags == 0;
        if (f->is_listed && is_unread && !file_name_has_mark(f->name)) {
            file_registry_retire(c->registry, f);
            file_registry_reread(c->registry, f);
        }
    }
}

/* --- all unfamiliar files --- */

static void say_what_was_assumed(const struct recognizer *c)
{
    if (c->assumed == 0) {
        return;
    }
    const struct known_file *f = &c->registry->files[c->first];
    OWNED char *path = file_watch_path(c->w, f);
    OWNED char *others = c->assumed == 1
                             ? memory_text("")
                             : text_format(" (and %" PRIu32 " more files)", c->assumed - 1);
    log_warn(
        "%s%s is another file now, but begins with the %" PRIu64
        " bytes already read: reading continues from there; --reread %s reads it from its start",
        path, others, f->offset, path);
}

/* An empty folder may just be unmounted, so its files are not reported as lost. */
static void say_what_is_lost(struct file_watch *w)
{
    bool has_files = w->list.count > 0 || w->registry.has_others;
    for (uint32_t i = 0; has_files && i < w->registry.count; i++) {
        const struct known_file *f = &w->registry.files[i];
        uint64_t read = known_file_read(f);
        uint64_t size = f->size > 0 ? f->size : f->emptied;
        bool is_new = (f->flags & (FILE_MISSED | FILE_NEVER)) == 0;
        if (!f->is_listed && is_new && f->copy_of == 0 && size > read && f->head.size > 0) {
            OWNED char *path = file_watch_path(w, f);
            file_watch_say(w, path, "%s %s, and %" PRIu64 " bytes of it were not read", path,
                           f->is_cut ? "was rewritten" : "is gone", size - read);
        }
    }
}

static void recognize_all(struct file_watch *w, bool searches)
{
    struct file_registry *r = &w->registry;
    struct recognizer c = {.w = w, .registry = r};
    file_index_build(&c.index, r->files, r->count, w->pattern);
    if (searches) {
        search(&c);
    }
    c.sampler = file_sampler_create(&w->reading);
    for (uint32_t i = 0; misses_any(&c) && i < w->list.count; i++) {
        if (file_registry_is_unfamiliar(r, i)) {
            recognize(&c, i);
        }
    }
    for (uint32_t i = 0; i < w->list.count; i++) {
        if (file_registry_listed(r, i) == NULL && file_registry_is_unfamiliar(r, i)) {
            put_before_its_log(&c, i);
        }
    }
    say_what_was_assumed(&c);
    file_sampler_destroy(c.sampler);
    file_index_deinit(&c.index);
}

/* Renaming, creating and packing files changes the folder's time, which has coarse steps. */
static bool must_search(struct file_watch *w)
{
    struct timespec now;
    int64_t changed_ns = 0;
    if (w->has_tree) {
        return w->to_search.count > 0 && w->registry.count > 0;
    }
    if (strcmp(w->pattern, "*") == 0 || w->registry.count == 0 ||
        file_list_changed_at(w->folder, &changed_ns) != 0) {
        return false;
    }
    clock_gettime(CLOCK_REALTIME, &now);
    bool is_same = changed_ns == w->searched_ns;
    bool is_old = now.tv_sec - changed_ns / NS_PER_S > STEP_S;
    w->searched_ns = changed_ns;
    return !is_same || !is_old;
}

void file_recognize(struct file_watch *w)
{
    bool searches = must_search(w);
    if (searches || has_unfamiliar(&w->registry)) {
        recognize_all(w, searches);
    }
    say_what_is_lost(w);
}
