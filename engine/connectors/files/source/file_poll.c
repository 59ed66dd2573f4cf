#include "connectors/files/source/file_poll.h"

#include <errno.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/memory.h"
#include "connectors/files/source/file_chain.h"
#include "connectors/files/source/file_copies.h"
#include "connectors/files/source/file_recognize.h"
#include "connectors/files/source/last_line.h"
#include "connectors/files/source/unready_files.h"

/* Refuses files that shrank, unless another file has the bytes that were read from them. */
static void refuse_shrunk(struct file_watch *w)
{
    error_clear(&w->refused);
    for (uint32_t i = 0; i < w->registry.count; i++) {
        struct known_file *f = &w->registry.files[i];
        struct input_file *file = NULL;
        if (f->is_listed && f->is_cut && f->is_blocked && !file_chain_is_past(w, f)) {
            (void)file_watch_open(w, f, w->list.files[f->listed_at].name, &file, &w->refused);
            input_file_close(file);
        }
    }
}

/* Known files are followed by name if the pattern does not match them any more. */
static void add_outside(struct file_watch *w)
{
    for (uint32_t i = 0; i < w->registry.count; i++) {
        struct known_file *f = &w->registry.files[i];
        if (!w->was_listed) {
            f->is_outside = !file_list_shows(f->name, w->pattern);
        }
        if (f->is_outside && (f->flags & FILE_RETIRED) == 0) {
            file_list_add_outside(&w->list, w->folder, f->name);
        }
    }
}

/* Files that are never read need a head too, to detect that they were rewritten. */
static void take_heads(struct file_watch *w)
{
    for (uint32_t i = 0; i < w->registry.count; i++) {
        struct known_file *f = &w->registry.files[i];
        bool needs_head = (f->flags & FILE_NEVER) != 0 && f->head.size == 0;
        if (needs_head && f->is_listed && f->size > 0) {
            struct input_file *file = NULL;
            (void)file_watch_open(w, f, f->name, &file, NULL);
            input_file_close(file);
        }
    }
}

/* --- once: files that end in an unfinished line --- */

static bool may_change(const struct known_file *f)
{
    return known_file_left(f) > 0 && !f->is_still && !f->is_blocked;
}

/* A file that ends with a line end is complete. A packed file may be half written without showing
 * it. */
static bool must_wait(const struct file_watch *w, struct known_file *f)
{
    struct input_file *file = NULL;
    struct error why;
    bool is_opened = file_watch_open(w, f, f->name, &file, &why) == INPUT_OPENED;
    bool is_unpacked = (f->flags & FILE_PACKED) != 0 && !f->is_live;
    bool is_unfinished = is_opened && (file->is_open || input_file_ends_unfinished(file));
    input_file_close(file);
    return is_unpacked || is_unfinished;
}

static void sleep_until(int64_t elapsed_us)
{
    int64_t left_us = elapsed_us - clock_elapsed_us();
    struct timespec left = {.tv_sec = left_us / 1000000, .tv_nsec = left_us % 1000000 * 1000};
    while (left_us > 0 && nanosleep(&left, &left) != 0 && errno == EINTR) {
    }
}

static void stat_again(const struct file_watch *w, struct known_file *f)
{
    struct listed_file now;
    OWNED char *path = file_watch_path(w, f);
    f->is_still = file_stat(path, &now) == 0 && file_identity_equal(&now.identity, &f->identity) &&
                  now.size == f->size && now.mtime_ns == f->mtime_ns;
    if (!f->is_still && (f->flags & FILE_PACKED) != 0) {
        log_info("%s is still being written: it is left to the next run", path);
    }
}

static void wait_for_last_lines(struct file_watch *w, int64_t listed_us)
{
    struct file_registry *r = &w->registry;
    bool waits = false;
    for (uint32_t i = 0; i < r->count; i++) {
        struct known_file *f = &r->files[i];
        if (may_change(f)) {
            f->is_still = !must_wait(w, f);
            waits = waits || !f->is_still;
        }
    }
    if (!waits) {
        return;
    }
    sleep_until(listed_us + w->still_ms * 1000);
    for (uint32_t i = 0; i < r->count; i++) {
        if (may_change(&r->files[i])) {
            stat_again(w, &r->files[i]);
        }
    }
}

/* The next run goes on with the same files, so more lines may belong to their last records. */
static void keep_last_records(struct file_watch *w, int64_t now_ms)
{
    for (struct known_file *f = w->registry.files; f < w->registry.files + w->registry.count; f++) {
        bool is_unpacked = (f->flags & FILE_PACKED) != 0 && !f->is_live;
        f->is_still &= is_unpacked || now_ms - f->mtime_ns / 1000000 >= w->record_wait_ms;
    }
}

static void count_unread_folders(struct file_watch *w, const struct texts *names)
{
    for (uint32_t i = 0; i < names->count; i++) {
        OWNED char *path = text_path(w->folder, names->items[i]);
        if (own_files_have_folder(&w->own, path)) {
            continue;
        }
        w->unread_folders++;
        if (!w->has_said_folders) {
            log_warn("the subfolders of %s, such as %s, are not read; recursive = true reads them, "
                     "and recursive = false ends this warning",
                     w->folder, path);
            w->has_said_folders = true;
        }
    }
}

/* A pattern without stars names one file, whose folder may hold anything else. Looking into
 * subfolders takes time, so that is done only if their number has changed. */
void file_poll_note_subfolders(struct file_watch *w, const struct folder_rest *rest)
{
    bool has_its_file = w->list.count > 0 && strpbrk(w->pattern, "*?") == NULL;
    uint32_t count =
        has_its_file || w->ignores_folders ? 0 : rest->folders.count + rest->links.count;
    if (count == w->folder_count) {
        return;
    }
    w->folder_count = count;
    w->unread_folders = 0;
    if (count > 0) {
        count_unread_folders(w, &rest->folders);
        count_unread_folders(w, &rest->links);
    }
}

static int read_folder(struct file_watch *w, struct error *e)
{
    struct folder_rest rest = {0};
    file_list_clear(&w->list);
    int rc = file_list_read_more(&w->list, w->folder, "", w->pattern,
                                 w->ignores_folders ? NULL : &rest, e);
    file_list_sort(&w->list);
    file_poll_note_subfolders(w, &rest);
    folder_rest_deinit(&rest);
    return rc;
}

struct file_moment file_poll_moment(const struct file_watch *w, int64_t now_ms)
{
    /* While the clock is behind, new files get early times too, and must not look old. */
    int64_t behind_ms = w->doubted_ms < 0 ? -w->doubted_ms : 0;
    bool waits_longer = !w->once && w->record_wait_ms > w->still_ms;
    return (struct file_moment){
        .now_ms = now_ms - behind_ms,
        .elapsed_us = w->is_manual ? now_ms * 1000 : clock_elapsed_us() - w->frozen_ms * 1000,
        .still_ms = waits_longer ? w->record_wait_ms : w->still_ms,
        .offset_ms = w->offset_ms - behind_ms,
        .is_manual = w->is_manual,
        .frozen_ms = w->frozen_ms,
    };
}

static void say_closed_link(struct file_watch *w)
{
    if (w->list.closed_link != NULL) {
        OWNED char *path = text_path(w->folder, w->list.closed_link);
        OWNED char *topic = text_format("closed links of %s", w->folder);
        log_warn_once(topic, "cannot follow the link %s: permission denied; it is left out for now",
                      path);
        w->refused_count++;
    }
}

int file_poll_take(struct file_watch *w, const struct file_moment *when, struct error *e)
{
    struct file_registry *r = &w->registry;
    say_closed_link(w);
    add_outside(w);
    file_registry_match(r, &w->list, when);
    file_watch_check(w);
    file_recognize(w);
    refuse_shrunk(w);
    file_chain_take_listing(w);
    bool is_read = r->source.was_polled || !w->new_files_only;
    int rc = file_registry_finish(r, is_read, e);
    if (rc == 0) {
        file_watch_skip_chosen(w);
        take_heads(w);
        file_copies_find(w);
        last_lines_hold(w);
        rc = file_chain_check_files(w, e);
    }
    if (rc == 0 && w->once) {
        wait_for_last_lines(w, when->elapsed_us);
    }
    if (rc == 0 && w->once && w->record_wait_ms > 0) {
        keep_last_records(w, when->now_ms);
    }
    if (rc == 0) {
        unready_files_find(w);
    }
    file_backlog_fill(&r->backlog, r->files, r->count);
    w->was_listed = rc == 0;
    return rc;
}

int file_poll(struct file_watch *w, int64_t now_ms, struct error *e)
{
    if (w->once && w->was_listed) {
        return 0;
    }
    w->listed_us = clock_elapsed_us();
    struct file_moment when = file_poll_moment(w, now_ms);
    int rc = read_folder(w, e);
    if (rc == 0 && w->once && w->is_chain) { /* only a later listing has all files up to its last */
        OWNED char *end = file_chain_find_end(&w->list);
        rc = read_folder(w, e);
        file_chain_cut(&w->list, end);
    }
    return rc == 0 ? file_poll_take(w, &when, e) : rc;
}
