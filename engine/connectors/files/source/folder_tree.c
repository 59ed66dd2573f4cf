#include "connectors/files/source/folder_tree.h"

#include <errno.h>
#include <inttypes.h>
#include <search.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/queue.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/failpoint.h"
#include "base/hash.h"
#include "base/log.h"
#include "base/text.h"
#include "connectors/files/source/asked_names.h"
#include "connectors/files/source/folder_events.h"
#include "pipeline/source/files/file_pattern.h"

#define NO_WATCH  (-1)
#define US_PER_S  1000000
#define RECENT_US (600ll * US_PER_S)

/* Each kind of turns takes one part in so many of the time. */
#define SURE_PARTS   200
#define UNSURE_PARTS 70
#define LOOK_PARTS   100

#define COST_PER_LISTING 2  /* comparing the files with the known ones costs as much again */
#define WAIT_PER_COST    10 /* waiting for a disk or a server counts this much less than work */
#define SLOW_TURNS_S     30 /* a longer time between the turns of a folder is reported */

struct folder {
    char *name; /* owned */
    struct folder *parent;
    LIST_HEAD(, folder) children;
    LIST_ENTRY(folder) sibling;
    STAILQ_ENTRY(folder) due; /* if is_due */
    TAILQ_ENTRY(folder) turn; /* in `turns` */
    TAILQ_ENTRY(folder) look; /* if `turns` are the unsure ones */
    struct turns *turns;      /* NULL: it was not listed yet, or is gone */
    int watch;
    dev_t device;
    ino_t inode;
    int64_t mtime_ns;
    uint64_t sum;       /* of the times and sizes in its last listing */
    int64_t changed_us; /* when a listing last had another sum; 0: never */
    int64_t cost_us;
    uint64_t round;      /* that last listed it */
    uint64_t seen_round; /* in which its parent last had it */
    char *refusal;       /* why it cannot be listed; owned. NULL: it can */
    uint32_t left_out;   /* its share of the tree's count */
    bool hides_files;    /* it cannot be listed, and has known files */
    bool is_changed;     /* its last listing had another sum */
    bool wants_names;
    bool reports_names; /* its watch does */
    bool is_due;
    bool is_gone; /* it is in no table any more, and is freed when it is due */
};

TAILQ_HEAD(folder_ring, folder);
STAILQ_HEAD(folder_queue, folder);

struct turns {
    struct folder_ring folders; /* the one that has waited longest is first */
    uint32_t count;
    int64_t cost_us;   /* of all of them */
    int64_t credit_us; /* below zero: more than the share was spent */
};

struct folder_tree {
    char *path; /* owned, like the next one */
    char *pattern;
    struct own_files own;
    struct folder *root; /* NULL: the next round starts over */
    void *by_name;       /* trees of search.h */
    void *by_watch;
    struct folder_queue due;
    struct folder_queue later; /* due in the next round */
    struct turns sure;
    struct turns unsure;
    struct turns looks; /* the unsure folders again, for their times */
    struct asked_names names;
    struct folder_rest rest; /* of the last listing */
    struct folder *last;     /* gone, but its name is still borrowed */
    int fd;                  /* of inotify, or NO_WATCH */
    uint64_t watch_count;
    uint64_t watches_max;
    uint32_t refused_count;
    uint64_t left_out;
    uint64_t round;
    int64_t begun_us;
    bool watches;
    bool is_flat;
    bool is_silent;
    bool is_whole;   /* this round lists all folders */
    bool must_start; /* the next round starts over */
};

static int compare_folder_names(const void *a, const void *b)
{
    return strcmp(((const struct folder *)a)->name, ((const struct folder *)b)->name);
}

static int compare_watches(const void *a, const void *b)
{
    int left = ((const struct folder *)a)->watch;
    int right = ((const struct folder *)b)->watch;
    return (left > right) - (left < right);
}

static struct folder *find_folder(struct folder_tree *t, char *name)
{
    struct folder **found =
        tfind(&(struct folder){.name = name}, &t->by_name, compare_folder_names);
    return found == NULL ? NULL : *found;
}

static struct folder *find_watch(struct folder_tree *t, int watch)
{
    struct folder **found = tfind(&(struct folder){.watch = watch}, &t->by_watch, compare_watches);
    return found == NULL ? NULL : *found;
}

static char *path_of_folder(const struct folder_tree *t, const struct folder *f)
{
    return f->name[0] == '\0' ? memory_text(t->path) : text_path(t->path, f->name);
}

static void make_due(struct folder_tree *t, struct folder *f)
{
    if (!f->is_due) {
        struct folder_queue *queue = f->round == t->round && !f->is_gone ? &t->later : &t->due;
        STAILQ_INSERT_TAIL(queue, f, due);
        f->is_due = true;
    }
}

static bool is_followed(const struct folder_tree *t, const struct folder *f)
{
    return f->reports_names && f->watch != NO_WATCH && f->turns == &t->sure;
}

/* --- watches --- */

static void forget_watch(struct folder_tree *t, struct folder *f)
{
    if (f->watch != NO_WATCH) {
        (void)tdelete(f, &t->by_watch, compare_watches);
        f->watch = NO_WATCH;
        t->watch_count--;
    }
}

static void end_watch(struct folder_tree *t, struct folder *f)
{
    if (f->watch != NO_WATCH && t->fd != NO_WATCH) {
        (void)inotify_rm_watch(t->fd, f->watch); /* it may have reported its change just now */
    }
    forget_watch(t, f);
}

static void say_limit(const struct folder_tree *t, const char *setting)
{
    OWNED char *topic = text_format("watches of %s", t->path);
    log_warn_once(topic,
                  "not all folders of %s can be watched, so changes in them may be found late; "
                  "raise the limit with sysctl fs.inotify.%s",
                  t->path, setting);
}

/* A folder that was moved still has the watch that it got under its old name. */
static void set_watch(struct folder_tree *t, struct folder *f, const char *path)
{
    if (t->fd == NO_WATCH) {
        return;
    }
    bool is_full = f->watch == NO_WATCH && t->watch_count >= t->watches_max;
    f->reports_names = f->wants_names && t->names.busy_rounds == 0;
    uint32_t mask = FOLDER_EVENTS | IN_ONLYDIR | (f->reports_names ? 0 : IN_ONESHOT);
    int watch = is_full ? NO_WATCH : inotify_add_watch(t->fd, path, mask);
    if (watch == NO_WATCH && (is_full || errno == ENOSPC)) {
        say_limit(t, "max_user_watches");
    }
    if (watch == f->watch) {
        return;
    }
    end_watch(t, f);
    if (watch == NO_WATCH) {
        return;
    }
    struct folder *before = find_watch(t, watch);
    if (before != NULL) {
        forget_watch(t, before);
        make_due(t, before);
    }
    f->watch = watch;
    t->watch_count++;
    check(tsearch(f, &t->by_watch, compare_watches) != NULL);
}

static void take_event(void *context, const struct inotify_event *event, const char *base)
{
    struct folder_tree *t = context;
    struct folder *f = find_watch(t, event->wd);
    if (f == NULL) {
        return;
    }
    if (!is_followed(t, f) || event->len == 0 || (event->mask & IN_ISDIR) != 0) {
        if (!f->reports_names || (event->mask & IN_IGNORED) != 0) {
            forget_watch(t, f);
        }
        make_due(t, f);
    } else if (file_pattern_is_visible(base)) {
        OWNED char *name = f->name[0] == '\0' ? memory_text(base) : text_path(f->name, base);
        asked_names_report(&t->names, name);
    }
}

static void take_events(struct folder_tree *t)
{
    if (t->fd != NO_WATCH && !folder_events_read(t->fd, take_event, t)) {
        t->must_start = true;
        asked_names_note_overflow(&t->names);
    }
}

/* --- turns --- */

static void leave_turns(struct folder_tree *t, struct folder *f)
{
    if (f->turns == &t->unsure) {
        TAILQ_REMOVE(&t->looks.folders, f, look);
    }
    if (f->turns != NULL) {
        TAILQ_REMOVE(&f->turns->folders, f, turn);
        f->turns->count--;
        f->turns->cost_us -= f->cost_us;
        f->turns = NULL;
    }
}

static void join_turns(struct folder_tree *t, struct folder *f, bool is_sure, int64_t cost_us)
{
    leave_turns(t, f);
    f->turns = is_sure ? &t->sure : &t->unsure;
    f->cost_us = cost_us;
    f->turns->count++;
    f->turns->cost_us += cost_us;
    TAILQ_INSERT_TAIL(&f->turns->folders, f, turn);
    if (!is_sure) {
        TAILQ_INSERT_TAIL(&t->looks.folders, f, look);
    }
}

struct spent {
    int64_t elapsed_us;
    int64_t work_us;
};

static struct spent spent_now(void)
{
    struct timespec work = {0};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &work);
    return (struct spent){clock_elapsed_us(), work.tv_sec * US_PER_S + work.tv_nsec / 1000};
}

static int64_t cost_since(struct spent before)
{
    struct spent now = spent_now();
    int64_t work_us = now.work_us - before.work_us + 1;
    int64_t wait_us = (now.elapsed_us - before.elapsed_us) / WAIT_PER_COST;
    return work_us > wait_us ? work_us : wait_us;
}

/* What was not spent is not saved up. */
static void add_credit(struct turns *turns, int64_t credit_us)
{
    turns->credit_us = (turns->credit_us < 0 ? turns->credit_us : 0) + credit_us;
}

static void take_turns(struct folder_tree *t, struct turns *turns, int64_t credit_us)
{
    add_credit(turns, credit_us);
    struct folder *f = TAILQ_FIRST(&turns->folders);
    for (; f != NULL && turns->credit_us > 0; f = TAILQ_NEXT(f, turn)) {
        turns->credit_us -= f->is_due ? 0 : f->cost_us;
        make_due(t, f);
    }
}

static int64_t mtime_of(const struct stat *s)
{
    return s->st_mtim.tv_sec * US_PER_S * 1000 + s->st_mtim.tv_nsec;
}

static bool is_as_listed(const struct folder_tree *t, const struct folder *f)
{
    OWNED char *path = path_of_folder(t, f);
    struct stat s;
    return stat(path, &s) == 0 && s.st_dev == f->device && s.st_ino == f->inode &&
           (mtime_of(&s) == f->mtime_ns || is_followed(t, f));
}

static void look_at_times(struct folder_tree *t, int64_t credit_us)
{
    struct spent before = spent_now();
    add_credit(&t->looks, credit_us);
    for (uint32_t i = 0; i < t->unsure.count && cost_since(before) < t->looks.credit_us; i++) {
        struct folder *f = TAILQ_FIRST(&t->looks.folders);
        TAILQ_REMOVE(&t->looks.folders, f, look);
        TAILQ_INSERT_TAIL(&t->looks.folders, f, look);
        if (!f->is_due && !is_as_listed(t, f)) {
            make_due(t, f);
        }
    }
    t->looks.credit_us -= cost_since(before);
}

static void say_if_slow(const struct folder_tree *t)
{
    int64_t turn_s = t->unsure.cost_us * UNSURE_PARTS / US_PER_S;
    if (turn_s > SLOW_TURNS_S) {
        OWNED char *topic = text_format("turns of %s", t->path);
        log_warn_once(topic,
                      "the kernel does not report all changes in %" PRIu32 " folders of %s. If one "
                      "was quiet for 10 minutes, new lines in it may wait for %" PRId64
                      " s; move old files away to shorten that",
                      t->unsure.count, t->path, turn_s);
    }
}

/* --- folders come and go --- */

static struct folder *add_folder(struct folder_tree *t, struct folder *parent, const char *name)
{
    struct folder *f = memory_alloc(sizeof *f);
    *f = (struct folder){.name = memory_text(name), .parent = parent, .watch = NO_WATCH};
    check(tsearch(f, &t->by_name, compare_folder_names) != NULL);
    if (parent != NULL) {
        LIST_INSERT_HEAD(&parent->children, f, sibling);
    }
    f->wants_names = t->is_flat;
    make_due(t, f);
    return f;
}

static void free_folder(struct folder *f)
{
    if (f != NULL) {
        memory_free(f->name);
        memory_free(f);
    }
}

/* Nobody knows which subfolders the hidden files were in. */
static void end_refusal(struct folder_tree *t, struct folder *f)
{
    t->must_start = t->must_start || f->hides_files;
    t->refused_count -= f->refusal != NULL;
    memory_free(f->refusal);
    f->refusal = NULL;
    f->hides_files = false;
}

static void remove_leaf(struct folder_tree *t, struct folder *f)
{
    end_watch(t, f);
    end_refusal(t, f);
    leave_turns(t, f);
    t->left_out -= f->left_out;
    (void)tdelete(f, &t->by_name, compare_folder_names);
    if (f->parent != NULL) {
        LIST_REMOVE(f, sibling);
    }
    f->is_gone = true;
    make_due(t, f);
}

static void remove_folder(struct folder_tree *t, struct folder *top)
{
    for (struct folder *f = top; !top->is_gone;) {
        while (!LIST_EMPTY(&f->children)) {
            f = LIST_FIRST(&f->children);
        }
        remove_leaf(t, f);
        f = f->parent;
    }
}

static void clear_folders(struct folder_tree *t)
{
    if (t->fd != NO_WATCH) {
        close(t->fd);
        t->fd = NO_WATCH;
    }
    if (t->root != NULL) {
        remove_folder(t, t->root);
    }
    STAILQ_CONCAT(&t->due, &t->later);
    struct folder *next = NULL;
    for (struct folder *f = STAILQ_FIRST(&t->due); f != NULL; f = next) {
        next = STAILQ_NEXT(f, due);
        free_folder(f);
    }
    STAILQ_INIT(&t->due);
    asked_names_clear(&t->names);
    t->root = NULL;
}

struct folder_tree *folder_tree_open(const char *root, const char *pattern,
                                     const struct own_files *own, bool watches)
{
    struct folder_tree *t = memory_alloc(sizeof *t);
    *t = (struct folder_tree){
        .path = memory_text(root),
        .pattern = memory_text(pattern),
        .own = own == NULL ? (struct own_files){.inode = 0} : *own,
        .is_silent = own == NULL,
        .fd = NO_WATCH,
        .watches_max = failpoint_limit("TIDEMILL_TEST_WATCHES", UINT64_MAX),
        .watches = watches,
    };
    STAILQ_INIT(&t->due);
    STAILQ_INIT(&t->later);
    TAILQ_INIT(&t->sure.folders);
    TAILQ_INIT(&t->unsure.folders);
    TAILQ_INIT(&t->looks.folders);
    return t;
}

void folder_tree_close(struct folder_tree *t)
{
    if (t != NULL) {
        clear_folders(t);
        free_folder(t->last);
        folder_rest_deinit(&t->rest);
        memory_free(t->path);
        memory_free(t->pattern);
        memory_free(t);
    }
}

/* --- rounds --- */

void folder_tree_keep_flat(struct folder_tree *t)
{
    t->is_flat = true;
}

void folder_tree_start_over(struct folder_tree *t)
{
    t->must_start = true;
}

static void begin_whole(struct folder_tree *t)
{
    clear_folders(t);
    t->must_start = false;
    t->fd = t->watches ? inotify_init1(IN_NONBLOCK | IN_CLOEXEC) : NO_WATCH;
    if (t->watches && t->fd == NO_WATCH) {
        say_limit(t, "max_user_instances");
    }
    t->root = add_folder(t, NULL, "");
}

bool folder_tree_begin(struct folder_tree *t, bool is_manual)
{
    int64_t passed_us = clock_elapsed_us() - t->begun_us;
    t->begun_us += passed_us;
    t->round++;
    STAILQ_CONCAT(&t->due, &t->later);
    asked_names_begin_round(&t->names);
    take_events(t);
    t->is_whole = t->root == NULL || t->must_start;
    if (t->is_whole) {
        begin_whole(t);
        return true;
    }
    /* No event tells of a mount, or of a link that is changed. */
    if (!is_as_listed(t, t->root) || (t->is_flat && t->root->turns != &t->sure)) {
        make_due(t, t->root);
    }
    if (is_manual) {
        take_turns(t, &t->unsure, INT64_MAX);
        return false;
    }
    take_turns(t, &t->sure, passed_us / SURE_PARTS);
    if (t->unsure.count > 0 && !t->is_flat) {
        take_turns(t, &t->unsure, passed_us / UNSURE_PARTS);
        look_at_times(t, passed_us / LOOK_PARTS);
        say_if_slow(t);
    }
    return false;
}

/* Cuts a path off before its last slash. */
static void go_up(char *name)
{
    char *slash = strrchr(name, '/');
    *(slash == NULL ? name : slash) = '\0';
}

static struct folder *find_folder_of(struct folder_tree *t, const char *file)
{
    OWNED char *name = memory_text(file);
    go_up(name);
    return find_folder(t, name);
}

void folder_tree_follow_names(struct folder_tree *t, const char *folder)
{
    OWNED char *name = memory_text(folder);
    struct folder *f = find_folder(t, name);
    if (f != NULL && !f->wants_names && f->turns == &t->sure) {
        f->wants_names = true;
        make_due(t, f); /* a listing changes the watch */
    }
}

const char *folder_tree_next_name(struct folder_tree *t)
{
    const char *name = asked_names_next(&t->names);
    while (name != NULL && (folder_tree_has_listed(t, name) || find_folder_of(t, name)->is_due)) {
        name = asked_names_next(&t->names);
    }
    return name;
}

bool folder_tree_has_listed(struct folder_tree *t, const char *file)
{
    const struct folder *f = find_folder_of(t, file);
    return f == NULL || f->round == t->round;
}

void folder_tree_ask(struct folder_tree *t, const char *file)
{
    struct folder *f = find_folder_of(t, file);
    if (f != NULL && f->round != t->round && !f->is_due && is_followed(t, f)) {
        asked_names_add(&t->names, file);
    } else if (f != NULL && f->round != t->round) {
        make_due(t, f);
    }
}

void folder_tree_ask_whole(struct folder_tree *t, const char *file)
{
    struct folder *f = find_folder_of(t, file);
    if (f != NULL && f->round != t->round) {
        make_due(t, f);
    }
}

void folder_tree_ask_again(struct folder_tree *t, const char *file)
{
    struct folder *f = find_folder_of(t, file);
    if (f != NULL && f->round == t->round && f->is_changed) {
        make_due(t, f);
    }
}

/* --- listing one folder --- */

static void say_left_out(const struct folder_tree *t, const char *name, const char *why)
{
    OWNED char *topic = text_format("%s %s", t->path, why);
    OWNED char *path = text_path(t->path, name);
    if (!t->is_silent) {
        log_warn_once(topic, "%s %s", path, why);
    }
}

static void note_left_out(struct folder_tree *t, struct folder *f, const struct folder_rest *rest)
{
    t->left_out -= f->left_out;
    f->left_out = rest->too_long != NULL;
    for (uint32_t i = 0; i < rest->links.count; i++) {
        if (file_pattern_enters(t->pattern, rest->links.items[i])) {
            f->left_out++;
            say_left_out(t, rest->links.items[i],
                         "is a link to a folder. Such links are not followed; if its files are "
                         "not read under another name, give it a source of its own");
        }
    }
    if (rest->too_long != NULL) {
        say_left_out(t, rest->too_long,
                     "is not read: a path below the folder may have " TEXT_OF(
                         FILE_NAME_BYTES_MAX) " bytes; shorten it");
    }
    t->left_out += f->left_out;
}

static void take_children(struct folder_tree *t, struct folder *f, const struct texts *names,
                          bool is_another)
{
    for (uint32_t i = 0; i < names->count; i++) {
        if (file_pattern_enters(t->pattern, names->items[i])) {
            struct folder *child = find_folder(t, names->items[i]);
            child = child == NULL ? add_folder(t, f, names->items[i]) : child;
            child->seen_round = t->round;
            if (is_another || child->refusal != NULL) {
                make_due(t, child);
            }
        }
    }
    struct folder *next = NULL;
    for (struct folder *child = LIST_FIRST(&f->children); child != NULL; child = next) {
        next = LIST_NEXT(child, sibling);
        if (child->seen_round != t->round) {
            remove_folder(t, child);
        }
    }
}

/* Drops the job's own parts. @return a sum of the other files, whatever their order */
static uint64_t sift(const struct folder_tree *t, struct file_list *list, uint32_t first)
{
    uint64_t sum = 0;
    uint32_t kept = first;
    for (uint32_t i = first; i < list->count; i++) {
        const struct listed_file *file = &list->files[i];
        uint64_t facts[] = {file->identity.inode, file->size, (uint64_t)file->mtime_ns};
        if (t->is_flat || !own_files_have_part(&t->own, file->name)) {
            sum += hash_bytes(facts, sizeof facts);
            list->files[kept++] = *file;
        }
    }
    list->count = kept;
    return sum;
}

/* Whether a file was written to lately, and after the last file came to its folder. */
static bool has_growing_file(const struct file_list *list, uint32_t first, const struct stat *s)
{
    int64_t came_us = mtime_of(s) / 1000 + US_PER_S;
    int64_t lately_us = (int64_t)time(NULL) * US_PER_S - RECENT_US;
    for (uint32_t i = first; i < list->count; i++) {
        int64_t written_us = list->files[i].mtime_ns / 1000;
        if (written_us > came_us && written_us > lately_us) {
            return true;
        }
    }
    return false;
}

static int list_folder(struct folder_tree *t, struct folder *f, const struct stat *s,
                       struct file_list *list, struct read_folder *read, struct error *e)
{
    struct spent before = spent_now();
    OWNED char *path = path_of_folder(t, f);
    struct folder_rest *rest = &t->rest;
    folder_rest_deinit(rest);
    bool is_own = f != t->root && own_files_have_folder(&t->own, path);
    set_watch(t, f, path);
    list->has_links = false;
    int rc = is_own ? 0 : file_list_read_more(list, t->path, f->name, t->pattern, rest, e);
    if (rc == 0) {
        uint64_t sum = sift(t, list, read->first) + (uint64_t)mtime_of(s);
        f->is_changed = sum != f->sum;
        if (t->is_whole ? has_growing_file(list, read->first, s) : f->is_changed) {
            f->changed_us = t->begun_us;
        }
        f->sum = sum;
        if (!t->is_flat) {
            take_children(t, f, &rest->folders, s->st_dev != f->device || s->st_ino != f->inode);
            note_left_out(t, f, rest);
        }
        f->device = s->st_dev;
        f->inode = s->st_ino;
        f->mtime_ns = mtime_of(s);
        read->has_others = rest->has_others;
        read->rest = rest;
        end_refusal(t, f);
        bool is_sure = f->watch != NO_WATCH && !list->has_links && folder_events_are_all(path);
        join_turns(t, f, is_sure, cost_since(before) * COST_PER_LISTING);
    }
    if (is_own) {
        log_warn_once(path, "%s is not read, because the job itself writes to it", path);
    }
    return rc;
}

static void refuse_folder(struct folder_tree *t, struct folder *f, const struct error *why,
                          int64_t cost_us, struct read_folder *read)
{
    if (f->refusal == NULL) {
        read->refusal = f->refusal = memory_text(why->message);
        t->refused_count++;
        for (struct folder *child = LIST_FIRST(&f->children); child != NULL;
             child = LIST_NEXT(child, sibling)) {
            make_due(t, child);
        }
    }
    join_turns(t, f, false, cost_us * COST_PER_LISTING);
}

/* @return 0, or why the root cannot be listed */
static int visit_folder(struct folder_tree *t, struct folder *f, struct file_list *list,
                        struct read_folder *read, struct error *e)
{
    struct spent before = spent_now();
    OWNED char *path = path_of_folder(t, f);
    struct stat s = {0};
    if (f == t->root) {
        (void)stat(path, &s); /* the listing reports a failure */
        return list_folder(t, f, &s, list, read, e);
    }
    struct error why = {0};
    bool is_gone = lstat(path, &s) == 0 ? !S_ISDIR(s.st_mode) : errno == ENOENT || errno == ENOTDIR;
    int rc = is_gone ? MILL_ENOENT : list_folder(t, f, &s, list, read, &why);
    if (rc == MILL_ENOENT) {
        make_due(t, f->parent);
        remove_folder(t, f);
    } else if (rc != 0) {
        refuse_folder(t, f, &why, cost_since(before), read);
    }
    return 0;
}

int folder_tree_read_next(struct folder_tree *t, struct file_list *list, struct read_folder *read,
                          struct error *e)
{
    free_folder(t->last);
    t->last = NULL;
    if (STAILQ_EMPTY(&t->due)) {
        t->names.drains++;
        take_events(t); /* a file may have moved to another folder during the round */
    }
    struct folder *f = STAILQ_FIRST(&t->due);
    if (f == NULL) {
        return 0;
    }
    STAILQ_REMOVE_HEAD(&t->due, due);
    f->is_due = false;
    f->round = t->round;
    *read = (struct read_folder){.name = f->name, .first = list->count};
    if (f->is_gone) {
        t->last = f;
        return 1;
    }
    int rc = visit_folder(t, f, list, read, e);
    if (rc != 0) {
        clear_folders(t);
        return rc;
    }
    if (f->turns == &t->unsure && f->changed_us != 0 && t->begun_us - f->changed_us < RECENT_US) {
        make_due(t, f);
    }
    return 1;
}

/* --- folders that cannot be listed --- */

bool folder_tree_hides(struct folder_tree *t, const char *file)
{
    if (t->refused_count == 0) {
        return false;
    }
    OWNED char *name = memory_text(file);
    struct folder *f = NULL;
    while (f == NULL) { /* the root has the name "" */
        go_up(name);
        f = find_folder(t, name);
    }
    f->hides_files = f->refusal != NULL;
    return f->hides_files;
}

struct refused_folders folder_tree_refused(const struct folder_tree *t)
{
    struct refused_folders refused = {0};
    const struct folder *f = TAILQ_FIRST(&t->unsure.folders);
    for (; f != NULL && refused.count < t->refused_count; f = TAILQ_NEXT(f, turn)) {
        if (f->refusal != NULL) {
            refused.count++;
            refused.name = f->name;
            refused.outage = f->hides_files ? f->refusal : refused.outage;
        }
    }
    return refused;
}

uint64_t folder_tree_count_left_out(const struct folder_tree *t)
{
    return t->left_out;
}
