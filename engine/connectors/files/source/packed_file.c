#include "connectors/files/source/packed_file.h"

#include <inttypes.h>

/* Leaves the file unread until it changes. Returns false. */
static bool give_up(struct known_file *known)
{
    known->is_stuck = true;
    return false;
}

static void say_other(struct file_watch *w, const char *path, const struct file_format *format,
                      struct known_file *known)
{
    w->not_text_count++;
    if (!known->was_warned) {
        file_watch_say(w, path, "%s is %s, and is left out: %s", path, format->what,
                       format->advice);
        known->was_warned = true;
    }
}

bool packed_file_begin(struct file_watch *w, struct file_plan *p, struct known_file *known)
{
    struct file_range *range = file_plan_current(p);
    struct input_file *file = range->file;
    known->wait.is_no_text = file->format.kind == FILE_OTHER;
    if (file->is_open && !known->is_still) {
        return give_up(known);
    }
    if (file->is_packed != range->is_packed && !file_plan_change(p, known)) {
        return false;
    }
    if (!file->is_packed) {
        return true;
    }
    if (file->format.kind == FILE_OTHER) {
        say_other(w, range->path, &file->format, known);
        return give_up(known);
    }
    if (!known->is_live && !known->is_still) { /* planned for the log before it was packed */
        return false;
    }
    bool is_cut = known->is_live && !range->takes_unfinished;
    return !is_cut || input_file_end_at_line(file) || give_up(known);
}

static void say_unreadable(struct file_watch *w, const char *path, const struct packed_text *text,
                           struct known_file *known)
{
    w->not_text_count += text->format.kind == FILE_OTHER;
    w->refused_count += text->format.kind != FILE_OTHER;
    if (known->was_warned) {
        return;
    }
    known->was_warned = true;
    if (text->format.kind == FILE_OTHER) {
        file_watch_say(w, path, "%s is compressed, and contains %s: %s", path, text->format.what,
                       text->format.advice);
    } else if (file_format_is_packed(text->format.kind)) {
        file_watch_say(w, path, "%s is compressed twice, and is left out: unpack it once", path);
    } else {
        file_watch_say(w, path,
                       "%s is not a valid %s file; nothing is read from it until it changes", path,
                       file_format_ending(text->packing));
    }
}

bool packed_file_done(struct file_watch *w, const struct file_range *range,
                      const struct packed_text *text, uint64_t next, struct known_file *known)
{
    if (text->is_unreadable) {
        known->wait.is_no_text = text->format.kind == FILE_OTHER;
        say_unreadable(w, range->path, text, known);
        return give_up(known);
    }
    if (text->rest > 0 && !known->was_warned) {
        file_watch_say(
            w, range->path,
            "%s: its last %" PRIu64
            " bytes are not %s and are left out; the compressed data before them is read",
            range->path, text->rest, file_format_name(text->packing));
        known->was_warned = true;
    }
    known->next_packed_size = known->is_live && next < text->end ? text->read_to : text->read;
    known->text = text->head.size > 0 ? text->head : known->text;
    return true;
}
