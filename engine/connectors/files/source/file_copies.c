#include "connectors/files/source/file_copies.h"

#include <unistd.h>

#include "base/file.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/memory.h"
#include "connectors/files/source/file_index.h"
#include "connectors/files/source/file_sample.h"
#include "pipeline/source/files/file_name.h"

#define COPY_BYTES_MIN 64
#define COMPARED_MAX   (64 * MIB) /* per listing, in a running job */

struct copies {
    struct file_watch *w;
    struct file_index index;
    struct file_sampler *sampler;
};

/* Whether the file may be a copy: it is still unread, or was a copy before. */
static bool is_open(const struct file_watch *w, const struct known_file *f)
{
    bool is_new = f->offset == 0 && f->packed_size == 0 && f->size > 0;
    return f->is_listed && (f->flags & (FILE_NEVER | FILE_RETIRED)) == 0 &&
           (is_new || f->copy_of != 0) && !file_watch_is_taken_as_new(w, f->name);
}

/* A copy stays a copy while it does not change and its original still has all of its content. */
static bool is_settled(const struct copies *c, const struct known_file *copy)
{
    const struct known_file *f =
        copy->copy_of == 0 ? NULL : file_registry_find(&c->w->registry, copy->copy_of - 1);
    bool is_packed = f != NULL && ((f->flags | copy->flags) & FILE_PACKED) != 0;
    return f != NULL && !copy->must_compare && !known_file_is_lost(f) &&
           (is_packed || copy->size <= f->size);
}

static const struct file_sample *take_sample(struct copies *c, const struct known_file *f)
{
    struct listed_file listed = {.name = f->name, .identity = f->identity};
    OWNED char *path = file_watch_path(c->w, f);
    return file_sampler_take(c->sampler, path, &listed);
}

/* A log that was found together with its copy has no head yet. */
static void take_head(struct copies *c, struct known_file *f)
{
    const struct file_sample *sample = take_sample(c, f);
    if (sample != NULL) {
        known_file_take_head(f, &sample->content, &sample->packed);
    }
}

/* Compares the tail too, because files of one folder often begin alike: a header, a licence. */
static bool may_be_copy_of(const struct known_file *f, const struct file_sample *sample)
{
    enum file_likeness likeness = known_file_compare(f, &sample->content);
    bool has_tail = likeness == FILE_ALIKE && f->tail != 0 && !sample->content.is_packed;
    return likeness != FILE_UNLIKE &&
           (!has_tail || input_file_tail(&sample->file, f->offset) == f->tail);
}

/* @return whether the file can be a copy of the opened log. If the log is truncated during the
 * comparison, we assume that it had the copy's content. */
static bool compare(const struct copies *c, struct known_file *copy, const struct input_file *log,
                    const struct file_sample *sample)
{
    const struct input_file file = sample->file;
    bool is_packed = file.is_packed || log->is_packed;
    uint64_t bytes_max = c->w->once || is_packed ? UINT64_MAX : COMPARED_MAX;
    enum file_prefix prefix = file_prefix_compare(&file, log, &copy->compared, bytes_max);
    bool is_cut = input_file_was_cut(log);
    copy->must_compare = is_cut || prefix == PREFIX_SO_FAR;
    copy->is_dirty = true;
    return is_cut || prefix == PREFIX_WHOLE || prefix == PREFIX_SO_FAR;
}

/* A packed file is compared only once it stops changing; it would not be read earlier anyway. */
static bool is_equal(const struct copies *c, struct known_file *copy, const struct known_file *f,
                     const struct file_sample *sample)
{
    bool is_packed = ((copy->flags | f->flags) & FILE_PACKED) != 0;
    if (is_packed && !copy->is_still && !c->w->once) {
        return true;
    }
    OWNED char *path = file_watch_path(c->w, f);
    struct input_file log = {
        .fd = file_open(path),
        .size = f->size,
        .is_packed = (f->flags & FILE_PACKED) != 0,
        .reading = c->w->reading,
        .head_size = f->head.size <= f->size ? f->head.size : 0,
        .head_hash = f->head.hash,
    };
    if (log.fd < 0) {
        return true; /* the next listing will find out */
    }
    bool goes_on = copy->copy_of == f->serial + 1 && !is_packed && copy->compared <= f->size;
    copy->compared = goes_on ? copy->compared : 0;
    bool is_alike = compare(c, copy, &log, sample);
    close(log.fd);
    return is_alike;
}

static bool is_original(const struct known_file *f)
{
    uint32_t size = (f->flags & FILE_PACKED) != 0 ? f->text.size : f->head.size;
    return size >= COPY_BYTES_MIN && f->copy_of == 0 && !known_file_is_lost(f);
}

/* A copy that is still being made may be short. */
static bool is_long_enough(const struct copies *c, const struct known_file *copy,
                           const struct file_sample *sample)
{
    bool may_grow = !copy->is_still && !c->w->once;
    return sample != NULL && (sample->content.head_size >= COPY_BYTES_MIN || may_grow);
}

/* If a log was truncated since the listing, its new content is not known yet. The file may be a
 * copy of that content, so it waits for the next listing. */
static void wait_if_rewritten(struct copies *c, struct known_file *copy, struct known_file *log)
{
    struct input_file *file = NULL;
    if (log == copy || known_file_is_lost(log) ||
        file_watch_open(c->w, log, log->name, &file, NULL) != INPUT_REWRITTEN) {
        input_file_close(file);
        return;
    }
    log->is_another = copy->is_blocked = true;
    if (c->w->once) {
        OWNED char *path = file_watch_path(c->w, copy);
        log_info("%s may be a copy of %s, which has just changed: it is left to the next run", path,
                 log->name);
    }
}

/* @return the file's original; NULL: the file is not a copy, or waits for the next listing */
static struct known_file *find_original(struct copies *c, struct known_file *copy)
{
    struct file_relative found[FILE_RELATIVES_MAX];
    uint32_t count = file_index_logs(&c->index, copy->name, found);
    for (uint32_t i = 0; i < count; i++) {
        struct known_file *f = &c->w->registry.files[found[i].file];
        if (f->is_listed && f->head.size == 0) {
            take_head(c, f);
        }
    }
    const struct file_sample *sample = count == 0 ? NULL : take_sample(c, copy);
    for (uint32_t i = 0; is_long_enough(c, copy, sample) && i < count; i++) {
        struct known_file *f = &c->w->registry.files[found[i].file];
        if (f != copy && is_original(f) && may_be_copy_of(f, sample) &&
            is_equal(c, copy, f, sample)) {
            return f;
        }
    }
    for (uint32_t i = 0; sample != NULL && !copy->is_blocked && i < count; i++) {
        wait_if_rewritten(c, copy, &c->w->registry.files[found[i].file]);
    }
    return NULL;
}

static void set_original(struct copies *c, struct known_file *copy, const struct known_file *f)
{
    uint32_t copy_of = f == NULL ? 0 : f->serial + 1;
    if (copy->copy_of == copy_of) {
        return;
    }
    OWNED char *path = file_watch_path(c->w, copy);
    if (f == NULL) {
        log_info("%s is not a copy of another file any more: it is read from its start", path);
    } else if (c->w->once) {
        log_info("%s is a copy of %s: it is not read; --reread %s reads it", path, f->name, path);
    }
    copy->copy_of = copy_of;
    copy->is_dirty = true;
}

/* Of two unread files, the copy is the file whose name comes later in a log's rotation. */
enum age { LOG, ROTATED, PACKED };

static enum age age_of(const struct known_file *f)
{
    bool is_packed = (f->flags & FILE_PACKED) != 0;
    return is_packed ? PACKED : file_name_has_mark(f->name) ? ROTATED : LOG;
}

static void find_all(struct copies *c, enum age age)
{
    struct file_registry *r = &c->w->registry;
    for (uint32_t i = 0; i < r->count; i++) {
        struct known_file *f = &r->files[i];
        if (is_open(c->w, f) && age_of(f) == age && !is_settled(c, f)) {
            set_original(c, f, find_original(c, f));
        }
    }
}

void file_copies_find(struct file_watch *w)
{
    const struct file_registry *r = &w->registry;
    uint32_t i = 0;
    while (i < r->count && !is_open(w, &r->files[i])) {
        i++;
    }
    if (i == r->count) {
        return;
    }
    struct copies c = {.w = w, .sampler = file_sampler_create(&w->reading)};
    file_index_build(&c.index, r->files, r->count, w->pattern);
    find_all(&c, PACKED);
    find_all(&c, ROTATED);
    find_all(&c, LOG);
    file_index_deinit(&c.index);
    file_sampler_destroy(c.sampler);
}
