#include "connectors/files/source/unready_files.h"

#include "base/log.h"
#include "base/memory.h"

#define RECENT_MS 60000 /* a copy may stall for so long */
#define LINE_MS   5000  /* the end of a line is awaited for so long: its writer may have crashed */

static bool is_unpacked(const struct known_file *f)
{
    return (f->flags & FILE_PACKED) != 0 && !f->is_live;
}

/* Only the first bytes tell whether a file is packed, and only the last ones whether a read would
 * leave a record. A file that cannot be opened is reported when its turn comes. */
static void look_inside(const struct file_watch *w, struct known_file *f)
{
    struct input_file *file = NULL;
    struct error why;
    if (file_watch_open(w, f, f->name, &file, &why) == INPUT_OPENED) {
        f->wait.is_no_text = file->format.kind == FILE_OTHER;
        f->wait.is_unfinished =
            file->is_open || w->record_wait_ms > 0 || input_file_ends_unfinished(file);
    }
    input_file_close(file);
}

static void note_wait(const struct file_watch *w, struct known_file *f)
{
    const struct file_moment *when = &w->registry.when;
    struct file_wait *wait = &f->wait;
    int64_t unchanged_ms = file_moment_unchanged_ms(when, f);
    bool may_be_unfinished = wait->found_us == when->elapsed_us || wait->is_unfinished;
    bool was_over = wait->is_over;
    wait->is_recent = unchanged_ms < RECENT_MS;
    wait->is_unfinished = wait->is_over = false;
    if (may_be_unfinished && !f->is_still && !w->once) {
        look_inside(w, f);
    }
    if (!wait->is_unfinished && !known_file_is_unready(f)) {
        wait->since_us = 0;
        return;
    }
    if (!is_unpacked(f) && unchanged_ms > LINE_MS + w->still_ms + w->record_wait_ms) {
        wait->is_over = true;
        return;
    }
    bool has_more = wait->is_unfinished && !is_unpacked(f) && f->changed_us == when->elapsed_us;
    wait->since_us = wait->since_us == 0 || has_more ? when->elapsed_us : wait->since_us;
    bool has_waited = (when->elapsed_us - wait->since_us) / 1000 > w->max_outage_ms;
    wait->is_over = has_waited || unchanged_ms > w->max_outage_ms;
    if (wait->is_over && !was_over && when->elapsed_us > wait->since_us) {
        OWNED char *path = file_watch_path(w, f);
        log_warn("%s could not be read to its end within max_outage, so the job goes on without "
                 "the rest, whose records may be late",
                 path);
    }
}

/* Two files that are written at the same time have no order, unless their names give them one.
 * @return the moment from which files that are found wait for this one; INT64_MAX: none does */
static int64_t holds_from(const struct file_watch *w, const struct known_file *f)
{
    if (f->wait.since_us == 0 || f->wait.is_over || f->wait.is_no_text) {
        return INT64_MAX;
    }
    if (w->list.by_name && is_unpacked(f)) {
        return 0;
    }
    const struct file_moment *when = &w->registry.when;
    bool is_fresh = !f->is_still && (when->elapsed_us - f->changed_us) / 1000 < w->still_ms;
    return is_fresh ? f->changed_us : INT64_MAX;
}

/* With --once, the listing has waited for the files, and there is no other. */
void unready_files_find(struct file_watch *w)
{
    int64_t held_from_us = INT64_MAX;
    for (struct known_file *f = w->registry.files; f < w->registry.files + w->registry.count; f++) {
        if (known_file_left(f) == 0) {
            f->wait =
                (struct file_wait){.found_us = f->wait.found_us, .was_said = f->wait.was_said};
            continue;
        }
        f->wait.is_behind = f->wait.has_grown = false;
        note_wait(w, f);
        f->wait.is_behind = !w->once && f->wait.found_us >= held_from_us && f->offset == 0;
        int64_t from_us = holds_from(w, f);
        held_from_us = from_us < held_from_us ? from_us : held_from_us;
    }
}

enum source_progress unready_files_progress(const struct file_watch *w, int64_t marked_us)
{
    const struct file_registry *r = &w->registry;
    enum source_progress least = SOURCE_AT_END;
    for (uint32_t i = r->backlog.from; i < r->backlog.files.count; i++) {
        const struct known_file *f = &r->files[r->backlog.files.items[i]];
        bool waits = f->wait.since_us != 0 && !f->wait.is_over && !f->wait.is_no_text &&
                     (f->wait.is_unfinished || known_file_is_unready(f));
        if (!waits && !f->wait.is_behind) {
            continue;
        }
        bool is_whole = f->wait.is_behind || (is_unpacked(f) && f->offset == 0);
        int64_t since_us = is_whole ? f->wait.found_us : f->wait.since_us;
        enum source_progress own = since_us > marked_us                     ? SOURCE_PAST_MARK
                                   : f->wait.is_recent || f->wait.is_behind ? SOURCE_HAS_MORE
                                                                            : SOURCE_UNSEEN;
        least = own < least ? own : least;
    }
    return least;
}
