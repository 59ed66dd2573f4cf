#include "connectors/files/source/file_watch.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/source/files/input_file.h"

void file_watch_init(struct file_watch *w, const char *folder, const char *pattern)
{
    *w = (struct file_watch){
        .folder = memory_text(folder),
        .pattern = memory_text(pattern == NULL ? "*" : pattern),
    };
}

static bool has_name(const struct texts *names, const char *name)
{
    uint32_t i = 0;
    while (i < names->count && strcmp(names->items[i], name) != 0) {
        i++;
    }
    return i < names->count;
}

void file_watch_deinit(struct file_watch *w)
{
    texts_clear(&w->new_names);
    texts_clear(&w->skipped_names);
    memory_free(w->folder);
    memory_free(w->pattern);
    file_list_deinit(&w->list);
    file_registry_deinit(&w->registry);
}

char *file_watch_path(const struct file_watch *w, const struct known_file *f)
{
    return text_path(w->folder, f->name);
}

void file_watch_say(struct file_watch *w, const char *path, const char *format, ...)
{
    struct error text;
    va_list args;
    va_start(args, format);
    vsnprintf(text.message, sizeof text.message, format, args);
    va_end(args);
    if (w->rejects == NULL) {
        log_warn("%s", text.message);
        return;
    }
    struct reason *first =
        reasons_count(w->rejects, REASON_FILE, w->operator_id, text.message, path);
    if (first != NULL) {
        first->first.name = memory_text(path);
    }
}

void file_watch_count_one(const struct known_file *f, struct source_count *count)
{
    uint64_t left = known_file_left(f);
    count->bytes += left;
    count->files += left > 0;
    if (f->was_warned && left > 0) {
        count->unreadable++;
        count->last_unreadable = f->serial;
    }
    source_count_unread(count, &(struct source_unread){f->serial, f->offset, .bytes = left});
    count->files_done += known_file_is_done(f);
}

void file_watch_count(const struct file_watch *w, struct source_count *count)
{
    for (uint32_t i = 0; i < w->registry.count; i++) {
        file_watch_count_one(&w->registry.files[i], count);
    }
    count->unread_folders += w->ignores_folders ? 0 : w->unread_folders;
}

bool file_watch_add_location(const struct source *base, const struct reason_location *at,
                             struct buffer *b)
{
    (void)base;
    (void)!buffer_printf(b, "%s, byte %" PRIu64, at->name, at->offset);
    return true;
}

/* @return the file's name in the folder; NULL: it is elsewhere, or does not match the pattern */
static const char *name_of(const struct file_watch *w, const char *path)
{
    struct listed_file now;
    OWNED char *prefix = text_path(w->folder, "");
    if (!text_starts_with(path, prefix)) {
        return NULL;
    }
    const char *name = path + strlen(prefix);
    bool is_there = (w->is_recursive || strchr(name, '/') == NULL) &&
                    file_list_shows(name, w->pattern) && file_stat(path, &now) == 0;
    return is_there ? name : NULL;
}

struct known_file *file_watch_find(struct file_watch *w, const char *path, struct error *e)
{
    for (uint32_t i = w->registry.count; i > 0; i--) {
        struct known_file *f = &w->registry.files[i - 1];
        OWNED char *own = file_watch_path(w, f);
        bool is_found = (f->flags & FILE_RETIRED) == 0 && strcmp(own, path) == 0;
        if (is_found) {
            return f;
        }
    }
    error_set(e, MILL_ENOENT, "%s is not a file that was read from the folder %s", path, w->folder);
    return NULL;
}

bool file_watch_take_as_new(struct file_watch *w, const char *path)
{
    const char *name = name_of(w, path);
    if (name != NULL) {
        texts_add(&w->new_names, memory_text(name));
    }
    return name != NULL;
}

bool file_watch_is_taken_as_new(const struct file_watch *w, const char *name)
{
    return has_name(&w->new_names, name);
}

void file_watch_block(struct file_watch *w, struct known_file *f, const struct error *why)
{
    f->is_blocked = true;
    if (!f->was_warned) {
        OWNED char *path = file_watch_path(w, f);
        file_watch_say(w, path, "%s; it is left out for now", why->message);
        f->was_warned = true;
    }
}

enum input_opening file_watch_open(const struct file_watch *w, struct known_file *f,
                                   const char *name, struct input_file **file, struct error *e)
{
    OWNED char *path = text_path(w->folder, name);
    return input_file_open(path, f, &w->reading, file, e);
}

bool file_watch_awaits_records(const struct file_watch *w, const struct known_file *f)
{
    /* Any bytes may pass for a frame, so the next run would not notice that it begins within one.
     */
    return w->reading.is_binary && (!w->once || graph_has_frames(w->graph)) &&
           (f->flags & FILE_PACKED) == 0;
}

static void check_one(struct file_watch *w, struct known_file *f)
{
    struct input_file *file = NULL;
    struct error why = {0};
    switch (file_watch_open(w, f, w->list.files[f->listed_at].name, &file, &why)) {
    case INPUT_OPENED:
        file_registry_accept(&w->registry, f);
        break;
    case INPUT_REWRITTEN:
        file_registry_retire(&w->registry, f);
        break;
    case INPUT_SHRUNK:
        f->is_blocked = f->is_cut = true;
        break;
    case INPUT_UNREADABLE:
        w->refused_count++;
        file_watch_block(w, f, &why);
        break;
    case INPUT_GONE: /* gone since the listing; the next listing will find out more */
        f->is_blocked = true;
        break;
    }
    input_file_close(file);
}

void file_watch_check(struct file_watch *w)
{
    uint32_t at = 0;
    struct known_file *f = file_registry_next_check(&w->registry, &at);
    for (; f != NULL; f = file_registry_next_check(&w->registry, &at)) {
        check_one(w, f);
    }
}

static bool is_open(const struct file_watch *w, struct known_file *f)
{
    struct input_file *file = NULL;
    struct listed_file now;
    OWNED char *path = file_watch_path(w, f);
    bool is_read = (f->flags & (FILE_NEVER | FILE_RETIRED)) == 0;
    enum input_opening opening =
        is_read ? input_file_open(path, f, &w->reading, &file, NULL) : INPUT_UNREADABLE;
    bool is_another = opening == INPUT_GONE && file_stat(path, &now) == 0;
    bool is_assumed =
        opening == INPUT_OPENED && ((f->flags & FILE_ASSUMED) != 0 || f->copy_of != 0);
    input_file_close(file);
    return opening == INPUT_SHRUNK || is_another || is_assumed;
}

/* A run that found nothing new stores nothing, so its log may have named a copy that is not in the
 * registry. */
static int reread(struct file_watch *w, struct known_file *f, const char *path)
{
    bool is_new = file_watch_take_as_new(w, path);
    if (f != NULL) {
        file_registry_reread(&w->registry, f);
    } else if (!is_new) {
        return MILL_ENOENT;
    }
    log_warn("%s is read again from its start", path);
    return 1;
}

static bool has_unread(const struct known_file *f, const char *path)
{
    struct listed_file now;
    return (f->flags & FILE_NEVER) == 0 && file_stat(path, &now) == 0 &&
           now.size > known_file_read(f);
}

/* A file may be refused before anything was stored, so `f` may be NULL. */
static int skip(struct file_watch *w, struct known_file *f, const char *path)
{
    const char *name = name_of(w, path);
    if (f != NULL) {
        file_registry_skip(&w->registry, f);
    } else if (name != NULL) {
        texts_add(&w->skipped_names, memory_text(name));
    } else {
        return MILL_ENOENT;
    }
    log_warn("%s is left out from now on", path);
    return 1;
}

int file_choose(struct file_watch *w, const struct override *c)
{
    struct known_file *f = file_watch_find(w, c->name, NULL);
    bool is_skip = c->kind == OVERRIDE_SKIP_FILE;
    if (f != NULL && !is_open(w, f) && !(is_skip && has_unread(f, c->name))) {
        return 0;
    }
    return is_skip ? skip(w, f, c->name) : reread(w, f, c->name);
}

void file_watch_skip_chosen(struct file_watch *w)
{
    for (uint32_t i = 0; i < w->registry.count && w->skipped_names.count > 0; i++) {
        struct known_file *f = &w->registry.files[i];
        if (f->is_listed && has_name(&w->skipped_names, f->name)) {
            file_registry_skip(&w->registry, f);
        }
    }
    texts_clear(&w->skipped_names);
}

void file_add_overrides(struct file_watch *w, struct buffer *names)
{
    for (uint32_t i = 0; i < w->registry.count; i++) {
        if (is_open(w, &w->registry.files[i])) {
            OWNED char *path = file_watch_path(w, &w->registry.files[i]);
            override_add_name(names, path);
        }
    }
}
