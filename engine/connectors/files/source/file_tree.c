#include "connectors/files/source/file_tree.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/failpoint.h"
#include "connectors/files/source/file_lookup.h"
#include "connectors/files/source/file_plan.h"
#include "connectors/files/source/file_poll.h"
#include "connectors/files/source/folder_events.h"
#include "connectors/files/source/folder_tree.h"
#include "connectors/files/source/recent_files.h"
#include "pipeline/source/files/file_name.h"

#define FORGET_EVERY_MS (10ll * 60 * 1000)

/* Listing fewer files in each batch costs little, and needs no inotify instance. */
#define MANY_FILES 500

#define GONE_BY_NAME_MAX                                                                           \
    32 /* the last deleted files of a name, of which a new one may be a copy                       \
        */
#define ALL_FILES UINT32_MAX

/* Without event time. A script that reads the recorded batches again may have it. */
#define USUAL_IDLE_MS 30000

struct file_tree {
    struct file_watch *w;
    struct folder_tree *folders;
    struct file_lookup lookup;
    struct recent_files recent;
    struct outage outage;
    int64_t idle_ms; /* the longest of its event times; 0: it has none */
    int64_t batch_ms;
    int64_t polled_ms; /* these two never jump */
    int64_t forgot_ms;
    bool has_news;

    uint64_t done_count;         /* of the files that are not in the backlog */
    uint64_t listed_count;       /* files that the last listing of their folder had */
    struct file_numbers waiting; /* files outside the backlog that need another listing */

    /* Of a poll. */
    struct file_numbers part; /* the known files that it concerns */
    bool *is_in_part;         /* by file */
    uint32_t marks_count;     /* of is_in_part */
    struct file_numbers keys; /* whose files are still to join the part */
    struct file_numbers found;
    struct file_list named; /* the files that were looked at by their names */
};

static int compare_numbers(const void *a, const void *b)
{
    uint32_t left = *(const uint32_t *)a;
    uint32_t right = *(const uint32_t *)b;
    return (left > right) - (left < right);
}

/* Also drops repeats. */
static void sort_numbers(struct file_numbers *n)
{
    if (n->count < 2) {
        return;
    }
    qsort(n->items, n->count, sizeof *n->items, compare_numbers);
    uint32_t kept = 1;
    for (uint32_t i = 1; i < n->count; i++) {
        if (n->items[i] != n->items[kept - 1]) {
            n->items[kept++] = n->items[i];
        }
    }
    n->count = kept;
}

/* With idle = "never", the watermark takes a partition that comes back for a new file. */
static bool has_only_recent(const struct file_tree *t)
{
    return !t->w->list.by_name && t->idle_ms != WATERMARK_NEVER;
}

static int64_t longest_idle_ms(const struct source_options *o)
{
    return (int64_t)settings_count_or_zero(&o->graph->settings, "longest_idle");
}

static bool are_many(uint32_t files)
{
    return files >= failpoint_limit("TIDEMILL_TEST_MANY_FILES", MANY_FILES);
}

bool file_tree_is_needed(const struct file_watch *w)
{
    return w->is_recursive || (!w->once && are_many(w->registry.count) && !w->list.has_links &&
                               folder_events_are_all(w->folder));
}

int file_tree_open(struct file_watch *w, const struct source_options *o, struct file_tree **result,
                   struct error *e)
{
    struct file_tree *t = *result = memory_zero(1, sizeof *t);
    t->w = w;
    t->folders = folder_tree_open(w->folder, w->pattern, &w->own, !o->mode.is_bounded);
    if (!w->is_recursive) {
        folder_tree_keep_flat(t->folders);
    }
    w->has_tree = true;
    w->was_listed = false;
    file_list_clear(&w->list); /* file_poll keeps its last listing */
    t->idle_ms = longest_idle_ms(o);
    t->batch_ms = o->batch_ms;
    return has_only_recent(t) ? recent_files_load(&t->recent, o->store, o->store_id, e) : 0;
}

void file_tree_close(struct file_tree *t)
{
    if (t != NULL) {
        folder_tree_close(t->folders);
        file_lookup_deinit(&t->lookup);
        recent_files_deinit(&t->recent);
        memory_free(t->waiting.items);
        memory_free(t->part.items);
        memory_free(t->is_in_part);
        memory_free(t->keys.items);
        memory_free(t->found.items);
        memory_free(t);
    }
}

bool file_tree_keep(struct file_tree *t, const struct source_options *o)
{
    if (t->idle_ms == WATERMARK_NEVER && longest_idle_ms(o) != WATERMARK_NEVER) {
        return false; /* only the store knows which files are recent */
    }
    t->idle_ms = longest_idle_ms(o);
    t->batch_ms = o->batch_ms;
    return true;
}

/* --- what is known of all files --- */

/* Whether a file needs another listing even if nothing happens to it. One that was reported as
 * unreadable is tried again in its folder's turn. */
static bool needs_listing(const struct known_file *f)
{
    bool is_given_up = f->was_warned && (f->is_blocked || (f->is_stuck && f->is_still));
    bool is_open = known_file_left(f) > 0 || f->is_blocked || (f->copy_of != 0 && f->must_compare);
    return f->is_listed && (f->is_another || (is_open && !is_given_up) || known_file_is_unready(f));
}

static void note_recent(struct file_tree *t, const struct known_file *f)
{
    if (has_only_recent(t)) {
        recent_files_note(&t->recent, f->serial);
    }
}

static void count_in(struct file_tree *t, uint32_t file)
{
    const struct known_file *f = &t->w->registry.files[file];
    t->done_count += known_file_is_done(f);
    t->listed_count += f->is_listed;
    if (known_file_left(f) > 0) {
        note_recent(t, f);
    } else if (needs_listing(f)) {
        file_numbers_add(&t->waiting, file);
    }
}

static void count_all(struct file_tree *t)
{
    struct file_registry *r = &t->w->registry;
    t->done_count = t->listed_count = t->waiting.count = 0;
    for (uint32_t i = 0; i < r->count; i++) {
        count_in(t, i);
    }
    file_lookup_fill(&t->lookup, r);
}

/* Takes the files that were read to their ends out of the backlog. */
static void tidy_backlog(struct file_tree *t)
{
    struct file_registry *r = &t->w->registry;
    for (uint32_t i = 0; i < r->backlog.files.count; i++) {
        const struct known_file *f = &r->files[r->backlog.files.items[i]];
        t->done_count += known_file_is_done(f);
        note_recent(t, f);
    }
    file_backlog_sift(&r->backlog, r->files);
}

static void keep_if_hidden(void *context, uint64_t serial, enum watermark_progress place)
{
    (void)place;
    struct file_tree *t = context;
    const struct known_file *f = file_registry_find(&t->w->registry, (uint32_t)serial);
    if (f->is_listed && folder_tree_hides(t->folders, f->name)) {
        note_recent(t, f);
    }
}

/* Nobody knows whether a file is quiet while its folder cannot be listed. */
static void keep_hidden_recent(struct file_tree *t)
{
    struct outage found;
    if (outage_read(&t->outage, &found)) {
        recent_files_each(&t->recent, &t->w->registry, keep_if_hidden, t);
    }
}

/* The time between two polls may also have a pause, which does not count for `idle`. */
static void let_time_pass(struct file_tree *t, int64_t steady_ms)
{
    int64_t passed_ms = steady_ms > t->polled_ms ? steady_ms - t->polled_ms : 0;
    int64_t idle_ms = t->idle_ms == 0 ? USUAL_IDLE_MS : t->idle_ms;
    t->polled_ms = steady_ms;
    passed_ms = passed_ms < t->batch_ms ? passed_ms : t->batch_ms;
    if (recent_files_pass(&t->recent, passed_ms, idle_ms + t->batch_ms) && t->idle_ms != 0) {
        t->has_news = true; /* only a stored batch makes a watermark forget partitions */
    }
}

/* Forgetting walks over all files, and changes their indices. So it is rare. */
static void forget_if_due(struct file_tree *t, int64_t steady_ms)
{
    if (steady_ms - t->forgot_ms < FORGET_EVERY_MS || t->listed_count == 0) {
        return;
    }
    t->forgot_ms = steady_ms;
    if (file_registry_forget(&t->w->registry)) {
        count_all(t);
        t->has_news = true;
    }
}

/* --- the files that a poll concerns --- */

static void join_part(struct file_tree *t, uint32_t file)
{
    const struct known_file *f = &t->w->registry.files[file];
    if (t->is_in_part[file]) {
        return;
    }
    t->is_in_part[file] = true;
    file_numbers_add(&t->part, file);
    if (f->is_listed) {
        folder_tree_ask(t->folders, f->name);
    }
    const struct known_file *original =
        f->copy_of == 0 ? NULL : file_registry_find(&t->w->registry, f->copy_of - 1);
    file_numbers_add(&t->keys, file_lookup_copies_key(f->serial));
    if (original != NULL) {
        join_part(t, (uint32_t)(original - t->w->registry.files));
    }
}

static void join_found(struct file_tree *t)
{
    for (uint32_t i = 0; i < t->found.count; i++) {
        join_part(t, t->found.items[i]);
    }
}

static void join_by_key(struct file_tree *t, uint32_t key)
{
    t->found.count = 0;
    file_lookup_find(&t->lookup, key, ALL_FILES, &t->found);
    join_found(t);
}

/* Many files have the same time or parent, so these keys are gathered first. */
static void join_by_keys(struct file_tree *t)
{
    while (t->keys.count > 0) {
        struct file_numbers keys = t->keys;
        t->keys = (struct file_numbers){0};
        sort_numbers(&keys);
        for (uint32_t i = 0; i < keys.count; i++) {
            join_by_key(t, keys.items[i]);
        }
        memory_free(keys.items);
    }
}

/* @return false: it may be a known file with another identity, or a copy of one */
static bool join_same_inode(struct file_tree *t, const struct listed_file *listed)
{
    t->found.count = 0;
    file_lookup_find(&t->lookup, file_lookup_inode_key(listed->identity.inode), ALL_FILES,
                     &t->found);
    file_lookup_find(&t->lookup, file_lookup_gone_key(&listed->identity), ALL_FILES, &t->found);
    join_found(t);
    for (uint32_t i = 0; i < t->found.count; i++) {
        const struct known_file *f = &t->w->registry.files[t->found.items[i]];
        if (file_identity_equal(&f->identity, &listed->identity) &&
            (f->offset > 0 || (f->flags & FILE_NEVER) != 0)) {
            return true;
        }
    }
    return listed->size == 0;
}

/* A log may be rotated into a subfolder (file_name.h), so the parent's files may be concerned. */
static void join_folder(struct file_tree *t, const struct read_folder *read)
{
    const struct file_list *list = &t->w->list;
    bool may_be_rotated = read->has_others;
    join_by_key(t, file_lookup_folder_key(read->name));
    if (are_many(t->found.count)) {
        folder_tree_follow_names(t->folders, read->name);
    }
    for (uint32_t i = read->first; i < list->count; i++) {
        if (!join_same_inode(t, &list->files[i])) {
            file_numbers_add(&t->keys, file_lookup_time_key(list->files[i].mtime_ns));
            may_be_rotated = may_be_rotated || file_name_has_mark(list->files[i].name);
        }
    }
    if (may_be_rotated) {
        file_numbers_add(&t->keys, file_lookup_parent_key(read->name));
    }
}

/* --- single files of a large folder --- */

/* Whether the file only grew, or went away after it was read. Otherwise its content may be in a
 * file that only a listing finds. @param now  NULL: no file has its name */
static bool is_plain_change(const struct file_watch *w, const struct known_file *f,
                            const struct listed_file *now)
{
    if (f->is_outside || f->is_cut) {
        return false;
    }
    if (now == NULL || !file_identity_equal(&now->identity, &f->identity)) {
        return known_file_left(f) == 0;
    }
    if (now->size == f->size && now->mtime_ns == f->mtime_ns && !f->is_another) {
        return true;
    }
    struct known_file opened = *f;
    struct input_file *file = NULL;
    bool is_same =
        now->size >= f->size &&
        (f->head.size == 0 || file_watch_open(w, &opened, f->name, &file, NULL) == INPUT_OPENED);
    input_file_close(file);
    return is_same;
}

static bool join_by_name(void *context, const char *name)
{
    struct file_tree *t = context;
    t->found.count = 0;
    file_lookup_find(&t->lookup, file_lookup_name_key(name, true), ALL_FILES, &t->found);
    file_lookup_find(&t->lookup, file_lookup_name_key(name, false), GONE_BY_NAME_MAX, &t->found);
    join_found(t);
    return false;
}

/* A file that the pattern does not match counts only as a known file, or as a rotated log. */
static bool is_unrelated(struct file_tree *t, const char *name, const struct listed_file *now)
{
    char log[FILE_NAME_BYTES_MAX + 1];
    (void)join_same_inode(t, now);
    return t->found.count == 0 && !file_name_find_log(name, t->w->pattern, log);
}

/* @return false: the file's folder must be listed */
static bool look_at_file(struct file_tree *t, const char *name)
{
    struct file_watch *w = t->w;
    struct listed_file now;
    struct stat s;
    OWNED char *path = text_path(w->folder, name);
    bool is_there = lstat(path, &s) == 0;
    bool is_plain = is_there ? S_ISREG(s.st_mode) && file_stat(path, &now) == 0 && !now.is_linked
                             : errno == ENOENT;
    is_plain = is_plain && strlen(name) <= FILE_NAME_BYTES_MAX;
    join_by_key(t, file_lookup_name_key(name, true));
    for (uint32_t i = 0; is_plain && i < t->found.count; i++) {
        is_plain =
            is_plain_change(w, &w->registry.files[t->found.items[i]], is_there ? &now : NULL);
    }
    if (!is_plain || !is_there || (w->is_recursive && own_files_have_part(&w->own, name))) {
        return is_plain;
    }
    if (!file_list_shows(name, w->pattern)) {
        return is_unrelated(t, name, &now);
    }
    if (!join_same_inode(t, &now)) {
        file_numbers_add(&t->keys, file_lookup_time_key(now.mtime_ns));
        (void)file_name_each_log(name, join_by_name, t);
    }
    file_list_add(&t->named, &now, name);
    return true;
}

/* @return whether there were any */
static bool look_at_names(struct file_tree *t)
{
    const char *name = folder_tree_next_name(t->folders);
    bool has_any = name != NULL;
    for (; name != NULL; name = folder_tree_next_name(t->folders)) {
        if (!look_at_file(t, name)) {
            folder_tree_ask_whole(t->folders, name);
        }
    }
    return has_any;
}

/* A listing of a file's folder replaces the look at the file. */
static void add_named(struct file_tree *t)
{
    for (struct listed_file *f = t->named.files; f < t->named.files + t->named.count; f++) {
        if (!folder_tree_has_listed(t->folders, f->name)) {
            file_list_add(&t->w->list, f, f->name);
        }
    }
}

/* --- beginning a poll --- */

static void ask_if_needed(struct file_tree *t, const struct file_numbers *files)
{
    for (uint32_t i = 0; i < files->count; i++) {
        if (needs_listing(&t->w->registry.files[files->items[i]])) {
            join_part(t, files->items[i]);
        }
    }
}

static void begin_part(struct file_tree *t)
{
    const struct file_registry *r = &t->w->registry;
    if (t->marks_count <= r->count) {
        t->marks_count = 2 * r->count + 1;
        memory_free(t->is_in_part);
        t->is_in_part = memory_zero(t->marks_count, sizeof *t->is_in_part);
    }
    ask_if_needed(t, &r->backlog.files);
    ask_if_needed(t, &t->waiting);
    t->waiting.count = 0;
}

/* --- listing --- */

static void take_folder(struct file_tree *t, const struct read_folder *read)
{
    struct file_watch *w = t->w;
    if (are_many(w->list.count - read->first)) {
        folder_tree_follow_names(t->folders, read->name);
    }
    if (!w->is_recursive && read->rest != NULL) {
        file_poll_note_subfolders(w, read->rest);
    }
    if (read->has_others) {
        texts_add(&w->to_search, memory_text(read->name));
    }
    if (read->refusal != NULL) {
        OWNED char *path = text_path(w->folder, read->name);
        file_watch_say(w, path, "%s. It is left out for now", read->refusal);
        w->refused_count++;
    }
}

/* @return how many folders were listed, or why the root cannot be */
static int read_folders(struct file_tree *t, bool is_whole, struct error *e)
{
    for (int count = 0;;) {
        struct read_folder read;
        int rc = folder_tree_read_next(t->folders, &t->w->list, &read, e);
        if (rc < 0) {
            return rc;
        }
        if (rc == 1) {
            count++;
            take_folder(t, &read);
            if (!is_whole) {
                join_folder(t, &read);
            }
        } else if (t->keys.count > 0) {
            join_by_keys(t);
        } else if (!look_at_names(t)) {
            add_named(t);
            return count;
        }
    }
}

/* A file in a folder that cannot be listed is not missing: it would be forgotten, and later be read
 * again. It comes last in the list, in case it was found in another folder. */
static void add_hidden(struct file_tree *t)
{
    struct file_watch *w = t->w;
    for (uint32_t i = 0; i < w->registry.count; i++) {
        const struct known_file *f = &w->registry.files[i];
        if ((f->flags & (FILE_MISSED | FILE_RETIRED)) == 0 &&
            folder_tree_hides(t->folders, f->name)) {
            struct listed_file as_it_was = {.identity = f->identity,
                                            .size = f->size,
                                            .mtime_ns = f->mtime_ns,
                                            .is_outside = !file_list_shows(f->name, w->pattern)};
            file_list_add(&w->list, &as_it_was, f->name);
        }
    }
}

static int take_listing(struct file_tree *t, const struct file_moment *when, struct error *e)
{
    t->w->listed_us = clock_elapsed_us();
    file_list_sort(&t->w->list);
    add_hidden(t);
    return file_poll_take(t->w, when, e);
}

static int take_whole(struct file_tree *t, const struct file_moment *when, struct error *e)
{
    struct file_registry *r = &t->w->registry;
    int rc = take_listing(t, when, e);
    count_all(t);
    t->has_news = t->has_news || r->forgotten.count > 0;
    for (uint32_t i = 0; i < r->count; i++) {
        t->has_news = t->has_news || r->files[i].is_dirty;
    }
    return rc;
}

static int take_part(struct file_tree *t, const struct file_moment *when, struct error *e)
{
    struct file_registry all = t->w->registry;
    struct file_registry *r = &t->w->registry;
    sort_numbers(&t->part);
    for (uint32_t i = 0; i < t->part.count; i++) {
        t->done_count -= known_file_is_done(&all.files[t->part.items[i]]);
        t->listed_count -= all.files[t->part.items[i]].is_listed;
    }
    file_registry_split(&all, &t->part, t->listed_count > 0, r);
    int rc = take_listing(t, when, e);
    t->has_news = file_registry_merge(&all, &t->part, r) || t->has_news;
    *r = all;
    for (uint32_t i = 0; i < t->part.count; i++) {
        uint32_t file = t->part.items[i];
        count_in(t, file);
        file_lookup_update(&t->lookup, r, file);
        if (known_file_left(&r->files[file]) > 0) {
            file_numbers_add(&r->backlog.files, file);
        }
    }
    sort_numbers(&r->backlog.files);
    file_backlog_sift(&r->backlog, r->files);
    return rc;
}

/* A file that moves during a round may be listed in both folders, and get the name that it has
 * left. The kernel then reports only that folder. */
static void ask_for_other_names(struct file_tree *t)
{
    for (uint32_t at = 0; at < t->w->list.count; at++) {
        const struct listed_file *l = &t->w->list.files[at];
        t->found.count = 0;
        file_lookup_find(&t->lookup, file_lookup_inode_key(l->identity.inode), ALL_FILES,
                         &t->found);
        for (uint32_t i = 0; i < t->found.count; i++) {
            const struct known_file *f = &t->w->registry.files[t->found.items[i]];
            if (f->is_listed && file_identity_equal(&f->identity, &l->identity) &&
                strcmp(f->name, l->name) != 0) {
                folder_tree_ask_again(t->folders, l->name);
            }
        }
    }
}

/* The list of all folders is large, so its memory is not kept. */
static void end_poll(struct file_tree *t)
{
    struct file_watch *w = t->w;
    for (uint32_t i = 0; i < t->part.count && t->part.items[i] < t->marks_count; i++) {
        t->is_in_part[t->part.items[i]] = false;
    }
    t->part.count = t->keys.count = 0;
    bool by_name = w->list.by_name;
    file_list_deinit(&w->list);
    w->list.by_name = by_name;
    file_list_deinit(&t->named);
    texts_clear(&w->to_search);
    const char *outage = folder_tree_refused(t->folders).outage;
    if (outage != NULL) {
        outage_note(&t->outage, "%s", outage);
    } else {
        outage_end(&t->outage);
    }
}

int file_tree_poll(struct file_tree *t, int64_t now_ms, struct error *e)
{
    struct file_watch *w = t->w;
    if (w->once && w->was_listed) {
        return 0;
    }
    struct file_moment when = file_poll_moment(w, now_ms);
    int64_t steady_ms = when.now_ms - when.offset_ms;
    tidy_backlog(t);
    if (!w->was_listed) {
        folder_tree_start_over(t->folders);
    }
    bool is_whole = folder_tree_begin(t->folders, w->is_manual);
    if (!is_whole) {
        begin_part(t);
    }
    int rc = read_folders(t, is_whole, e);
    if (rc > 0 || (rc == 0 && t->part.count + w->list.count > 0)) {
        rc = is_whole ? take_whole(t, &when, e) : take_part(t, &when, e);
        ask_for_other_names(t);
    }
    end_poll(t);
    if (rc == 0) {
        w->registry.when = when;
        keep_hidden_recent(t);
        let_time_pass(t, steady_ms);
        forget_if_due(t, steady_ms);
    }
    return rc;
}

/* --- what the source tells --- */

bool file_tree_is_idle(const struct file_tree *t)
{
    return !t->has_news;
}

void file_tree_committed(struct file_tree *t)
{
    t->has_news = false;
}

void file_tree_each_partition(const struct file_tree *t, source_partition_fn fn, void *context)
{
    if (has_only_recent(t)) {
        recent_files_each(&t->recent, &t->w->registry, fn, context);
    } else {
        file_partitions_each(&t->w->registry, t->w->list.by_name, fn, context);
    }
}

bool file_tree_find_outage(const struct file_tree *t, struct outage *found)
{
    return outage_read(&t->outage, found);
}

void file_tree_count(const struct file_tree *t, struct source_count *count)
{
    const struct file_registry *r = &t->w->registry;
    if (!t->w->was_listed) {
        file_watch_count(t->w, count);
        return;
    }
    for (uint32_t i = 0; i < r->backlog.files.count; i++) {
        file_watch_count_one(&r->files[r->backlog.files.items[i]], count);
    }
    uint32_t refused = folder_tree_refused(t->folders).count;
    count->files_done += t->done_count;
    count->unreadable += refused;
    count->unread_folders += t->w->ignores_folders ? 0 : t->w->unread_folders;
    count->unread_folders += refused + folder_tree_count_left_out(t->folders);
    count->last_unreadable = refused > 0 ? FILE_TREE_REFUSED : count->last_unreadable;
}

char *file_tree_name_refused(const struct file_tree *t)
{
    const char *name = folder_tree_refused(t->folders).name;
    return name == NULL ? NULL : text_path(t->w->folder, name);
}
