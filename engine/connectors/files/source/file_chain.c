#include "connectors/files/source/file_chain.h"

#include <inttypes.h>
#include <string.h>

#include "pipeline/data/doubts.h"
#include "pipeline/output/files/target.h"

struct link {
    char store8[STORE8_BYTES + 1];
    uint64_t number;
    uint64_t after;
    uint64_t bytes; /* before compression */
};

/* The newest file that was begun before another. */
struct predecessor {
    struct link link; /* its number is 0 if there is no such file */
    bool is_through;
    const struct known_file *unread; /* a file before that is there, but was not read; or NULL */
};

static bool read_link(const char *name, struct link *l)
{
    return target_parse_part(name, l->store8, &l->number) &&
           target_parse_link(name, &l->after, &l->bytes);
}

/* The size of a file with another ending is known only when it is opened. */
static bool has_wrong_size(const struct known_file *f, const struct link *own)
{
    return text_ends_with(f->name, ".json") ? f->size != own->bytes : f->size == 0;
}

/* A file that is left out on purpose counts as read. */
static bool is_settled(const struct known_file *f, const struct link *own)
{
    return f->offset >= own->bytes || (f->flags & FILE_NEVER) != 0;
}

static bool is_through(const struct file_plan *plan, const struct known_file *f,
                       const struct link *own)
{
    const struct file_range *range = file_plan_find(plan, f->serial);
    return is_settled(f, own) || (range != NULL && range->at >= range->limit);
}

/* It is nearly always the known file before. */
static struct predecessor find_predecessor(const struct file_registry *r,
                                           const struct file_plan *plan,
                                           const struct known_file *file, const struct link *own)
{
    struct predecessor found = {0};
    for (const struct known_file *f = file; f > r->files;) {
        struct predecessor one = {0};
        if (!read_link((--f)->name, &one.link)) {
            continue;
        }
        one.is_through = is_through(plan, f, &one.link);
        if (!one.is_through && f->is_listed && one.link.number < own->number) {
            return (struct predecessor){.unread = f};
        }
        if (!one.is_through && f->offset == 0) {
            continue;
        }
        bool is_other = found.link.number > 0 && strcmp(one.link.store8, found.link.store8) != 0;
        found = one.link.number > found.link.number && !is_other ? one : found;
        bool is_in_order = (f->flags & FILE_NEVER) == 0; /* a skipped copy may be of any file */
        if (is_other || (is_in_order && found.is_through && found.link.number == own->after)) {
            break;
        }
    }
    return found;
}

/* @param steps  what must be done before the sync */
static void warn_of_gap(const struct file_range *range, const char *fault, const char *steps)
{
    doubts_note(range->path,
                "%s %s. The job goes on from there. To get changing rows right, %s"
                "run `tidemill sync` on the writer",
                range->path, fault, steps);
}

static int refuse_unless_accepted(const struct file_watch *w, const struct file_range *range,
                                  const char *fault, const char *advice, struct error *e)
{
    if (range->serial < w->accepted_serials) {
        warn_of_gap(range, fault, "delete the earlier files, start this job with --fresh, and ");
        return 0;
    }
    OWNED char *folder = text_shell_word(w->folder);
    return error_set(e, MILL_EREFUSED,
                     "%s %s. %s, or keep the state and continue with --accept-loss %s", range->path,
                     fault, advice, folder);
}

/* --accept-loss does not pass over such a file. It may become readable, and its rows would then
 * replace newer ones. */
static int refuse_unread(const struct file_watch *w, const struct known_file *f, struct error *e)
{
    OWNED char *path = file_watch_path(w, f);
    return error_set(
        e, MILL_EREFUSED,
        "%s is incomplete, damaged or cannot be opened, and the stream cannot go on without "
        "it. Put a readable copy back, or delete it to give its rows up",
        path);
}

/* A copy under another name may have been read while the file was incomplete. */
static bool is_overtaken(const struct file_registry *r, const struct known_file *file,
                         const struct link *own)
{
    for (const struct known_file *f = file + 1; f < r->files + r->count; f++) {
        struct link next;
        if (read_link(f->name, &next) && next.number >= own->number &&
            (f->offset > 0 || next.number > own->number)) {
            return f->offset > 0;
        }
    }
    return false;
}

int file_chain_check(struct file_watch *w, struct file_plan *plan, struct error *e)
{
    const struct file_range *range = file_plan_current(plan);
    if (!w->is_chain || plan->is_rerun || range->at > 0) {
        return 0;
    }
    const struct known_file *file = file_registry_find(&w->registry, range->serial);
    struct link own;
    if (!read_link(file->name, &own)) {
        return 0;
    }
    if (!range->is_packed &&
        (range->limit != own.bytes || input_file_ends_unfinished(range->file))) {
        return refuse_unread(w, file, e);
    }
    struct predecessor before = find_predecessor(&w->registry, plan, file, &own);
    if (before.unread != NULL) {
        return refuse_unread(w, before.unread, e);
    }
    uint64_t last = before.link.number;
    if (last > 0 && strcmp(before.link.store8, own.store8) != 0) {
        const char *fault = "is from a writer that has started over, so rows may count twice";
        return refuse_unless_accepted(w, range, fault, "Start with --fresh", e);
    }
    if (last >= own.number || is_overtaken(&w->registry, file, &own)) {
        const char *fault = "comes after a later file was read, or one of the same number";
        return refuse_unless_accepted(w, range, fault,
                                      "Delete it if it is a copy; else start with --fresh", e);
    }
    if (last >= own.after && (before.is_through || last == 0)) {
        return 0;
    }
    OWNED char *fault =
        text_format("follows files that are missing, of the numbers from %" PRIu64 " to %" PRIu64,
                    last + (before.is_through || last == 0), own.after);
    if (last == 0) { /* a new reader begins with what is left */
        warn_of_gap(range, fault, "");
        return 0;
    }
    return refuse_unless_accepted(w, range, fault, "Put them back", e);
}

/* Only unpacking shows the damage, and by then the next file may have been begun. */
static const struct known_file *find_passed_over(struct file_watch *w, const struct file_plan *plan)
{
    const struct known_file *damaged = NULL;
    for (const struct file_range *r = plan->ranges; r < plan->ranges + plan->count; r++) {
        if (r->at == r->start) {
            continue;
        }
        if (damaged != NULL) {
            return damaged;
        }
        const struct known_file *f = file_registry_find(&w->registry, r->serial);
        struct link own;
        damaged = r->is_packed && read_link(f->name, &own) && f->next_offset < own.bytes ? f : NULL;
    }
    return NULL;
}

/* No file follows the last one, to notice that it was not read. */
static const struct known_file *find_unreadable_end(const struct file_registry *r)
{
    for (uint32_t i = r->count; i-- > 0;) {
        const struct known_file *f = &r->files[i];
        struct link own;
        if (f->is_listed && read_link(f->name, &own)) {
            bool is_short = f->next_packed_size >= f->size && f->next_offset < own.bytes;
            bool is_unreadable = known_file_left(f) > 0 && (f->is_blocked || f->is_stuck);
            bool is_lacking = has_wrong_size(f, &own) || is_short || is_unreadable;
            return is_lacking && !is_settled(f, &own) ? f : NULL;
        }
    }
    return NULL;
}

int file_chain_check_epoch(struct file_watch *w, const struct file_plan *plan, struct error *e)
{
    if (!w->is_chain) {
        return 0;
    }
    const struct known_file *unread = find_passed_over(w, plan);
    unread = unread == NULL && w->once ? find_unreadable_end(&w->registry) : unread;
    return unread == NULL ? 0 : refuse_unread(w, unread, e);
}

int file_chain_accept_loss(struct file_watch *w, const struct override *c)
{
    bool is_meant = w->is_chain && text_same_path(c->name, w->folder);
    w->accepts_loss = w->accepts_loss || is_meant;
    return is_meant ? 1 : MILL_ENOENT;
}

void file_chain_take_listing(struct file_watch *w)
{
    struct file_registry *r = &w->registry;
    uint32_t latest = 0; /* serial of the files so far; a new file comes after all known ones */
    for (uint32_t i = 0; w->is_chain && i < r->list->count; i++) {
        const struct known_file *f = file_registry_listed(r, i);
        if (f != NULL && f->serial < latest && f->offset == 0 && known_file_left(f) > 0) {
            file_registry_release(r, i);
            f = NULL;
        }
        uint32_t serial = f == NULL ? UINT32_MAX : f->serial;
        latest = serial > latest ? serial : latest;
    }
    if (w->accepts_loss && !w->was_listed) {
        w->accepted_serials = (uint64_t)r->source.next_serial + r->list->count;
    }
}

static uint64_t find_last_read(const struct file_registry *r)
{
    for (uint32_t i = r->count; i-- > 0;) {
        struct link own;
        if (r->files[i].offset > 0 && read_link(r->files[i].name, &own)) {
            return own.number;
        }
    }
    return 0;
}

/* The file that was read must still be there. In a folder that was emptied, a writer from a backup
 * can give other rows the same name. */
static bool is_copy(const struct file_registry *r, const struct link *own)
{
    for (const struct known_file *f = r->files + r->count; f-- > r->files;) {
        struct link other;
        if (f->is_listed && f->offset == own->bytes && read_link(f->name, &other) &&
            other.number == own->number && strcmp(other.store8, own->store8) == 0) {
            return (f->flags & FILE_RETIRED) == 0;
        }
    }
    return false;
}

static bool has_links(const struct file_registry *r)
{
    struct link own;
    uint32_t count = r->count;
    while (count > 0 && !read_link(r->files[count - 1].name, &own)) {
        count--;
    }
    return count > 0;
}

/* A copy may be under way, so there is no warning while the file changes.
 * @param own  NULL: the name has no link. Such a file may be an archive of those that were read */
static void block(const struct file_watch *w, struct known_file *f, const struct link *own)
{
    f->is_blocked = true;
    if (!f->is_still && !w->once) {
        return;
    }
    OWNED char *path = file_watch_path(w, f);
    if (own == NULL) {
        doubts_note(
            w->folder,
            "%s is not read, nor is any other file whose name is not from the stream's writer",
            path);
        return;
    }
    doubts_note(path,
                "%s has %" PRIu64 " bytes, not the %" PRIu64
                " that were written. It is not read until a whole copy is back",
                path, f->size, own->bytes);
}

int file_chain_check_files(struct file_watch *w, struct error *e)
{
    struct file_registry *r = &w->registry;
    if (!w->is_chain || !has_links(r)) {
        return 0;
    }
    uint64_t last = find_last_read(r);
    for (struct known_file *f = r->files; f < r->files + r->count; f++) {
        bool is_new = f->is_listed && f->offset == 0 && (f->flags & FILE_NEVER) == 0;
        bool has_rest = known_file_left(f) > 0;
        if (!is_new && !has_rest) {
            continue;
        }
        struct link own;
        bool is_linked = read_link(f->name, &own);
        if (is_linked && is_new && own.number <= last && is_copy(r, &own)) {
            file_registry_skip(r, f);
        } else if (has_rest && (is_linked ? has_wrong_size(f, &own) : is_new)) {
            block(w, f, is_linked ? &own : NULL);
        }
    }
    const struct known_file *end = w->once ? find_unreadable_end(r) : NULL;
    return end == NULL ? 0 : refuse_unread(w, end, e);
}

bool file_chain_is_past(const struct file_watch *w, const struct known_file *f)
{
    struct link own;
    return w->is_chain && read_link(f->name, &own) && is_settled(f, &own);
}

char *file_chain_find_end(const struct file_list *list)
{
    struct link own;
    uint32_t count = list->count;
    while (count > 0 && !read_link(list->files[count - 1].name, &own)) {
        count--;
    }
    return memory_text(count > 0 ? list->files[count - 1].name : "");
}

void file_chain_cut(struct file_list *list, const char *end)
{
    uint32_t kept = 0;
    for (const struct listed_file *f = list->files; f < list->files + list->count; f++) {
        struct link own;
        if (strcmp(f->name, end) <= 0 || !read_link(f->name, &own)) {
            list->files[kept++] = *f;
        }
    }
    list->count = kept;
}
