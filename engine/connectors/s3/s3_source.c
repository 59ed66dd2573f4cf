/*
 * The objects under a prefix of S3 as a source: text_file_stream and file_stream of s3://.
 *
 *     downloader ── listing ──► known objects ── backlog ──► downloader ── copies ──► file plan
 *
 * An object joins the plan when its copy is complete. From then on the copy is read as an
 * unchanging file. A copy stays until all of it is committed, so a rerun needs no network. As with
 * a folder, the next listing waits until all objects of the last listing were read.
 */
#include <inttypes.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/min_max.h"
#include "base/wait_clock.h"
#include "connectors/files/source/file_chain.h"
#include "connectors/files/source/file_plan.h"
#include "connectors/files/source/last_line.h"
#include "connectors/files/source/packed_file.h"
#include "connectors/s3/downloader.h"
#include "connectors/s3/known_objects.h"
#include "connectors/s3/object_likeness.h"
#include "connectors/s3/object_list.h"
#include "connectors/s3/object_past.h"
#include "pipeline/source/reader.h"

/* Stands for the objects that the source may not know. watermark_found_files ignores it. */
#define UNKNOWN_OBJECTS UINT64_MAX

struct s3_source {
    struct source base;
    struct arena arena;
    struct settings settings; /* a copy, for comparison with the next script's settings */
    struct known_objects known;
    struct downloader *downloader;
    struct file_plan plan;
    struct line_limit limit;
    struct line_numbers lines;
    char *label;
    struct outage lockout; /* the bucket can be listed, but all objects are refused */

    /* Indexes into the backlog: next <= fetched <= asked, except at files with nothing to read. */
    uint32_t next;             /* the file that joins the plan next */
    uint32_t fetched;          /* the copies of earlier files were taken... */
    uint32_t asked;            /* ...or asked for */
    char *copies;              /* a copy's path is this prefix and the serial */
    struct file_numbers spent; /* serials of copies kept to find line numbers for messages */

    int64_t now_ms;   /* of the last poll */
    int64_t apart_ms; /* least time between two listings */
    int64_t idle_ms;  /* as in source_options */
    int64_t asked_us; /* when the last listing was asked for, by wait_clock_us */
    bool is_current;  /* the last listing is recent enough for the running epoch */
    bool has_listing; /* one was taken since the mark */
    bool has_moved;   /* a partition has moved since the partitions were noted */
};

static struct s3_source *of(struct source *s)
{
    return (struct s3_source *)s;
}

static const struct s3_source *of_const(const struct source *s)
{
    return (const struct s3_source *)s;
}

static struct known_file *known_of(struct s3_source *s, uint64_t serial)
{
    struct known_file *f = file_registry_find(&s->known.watch.registry, (uint32_t)serial);
    check(f != NULL); /* no listing is taken while there is a plan */
    return f;
}

/* Advances `at` to the next file of the backlog with unread bytes. @return that file, or NULL */
static struct known_file *find_unread(const struct s3_source *s, uint32_t *at)
{
    const struct file_registry *r = &s->known.watch.registry;
    for (; *at < r->backlog.files.count; ++*at) {
        struct known_file *f = &r->files[r->backlog.files.items[*at]];
        if (known_file_unread(f) > 0) {
            return f;
        }
    }
    return NULL;
}

/* --- when all objects are refused --- */

static void note_lockout(struct s3_source *s)
{
    const struct known_objects *k = &s->known;
    struct outage last;
    if (k->watch.once || k->is_locked_out == outage_read(&s->lockout, &last)) {
        return;
    }
    if (k->is_locked_out) {
        outage_note(&s->lockout, "each object is refused: %s", k->refusal.message);
        log_warn("%s: each object is refused: %s; the job tries again", s->label,
                 k->refusal.message);
    } else {
        outage_end(&s->lockout);
        log_info("%s: objects of %s are no longer refused", s->label, k->watch.folder);
    }
}

static int check_lockout(const struct s3_source *s, struct error *e)
{
    const struct known_objects *k = &s->known;
    if (!k->watch.once || !k->is_locked_out) {
        return 0;
    }
    return error_set(e, MILL_EFAILED,
                     "%s: each object that is left to read is refused (%" PRIu32
                     " in all; --skip-file leaves one out): %s",
                     s->label, k->counts.refused, k->refusal.message);
}

static bool find_outage(const struct source *base, struct outage *found)
{
    const struct s3_source *s = of_const(base);
    return outage_read(&s->lockout, found) || downloader_find_outage(s->downloader, found);
}

/* --- copies --- */

static char *path_of(const struct s3_source *s, uint64_t serial)
{
    return text_format("%s%" PRIu64, s->copies, serial);
}

static void remove_spent(struct s3_source *s)
{
    while (s->spent.count > 0) {
        downloader_remove_copy(s->downloader, path_of(s, s->spent.items[--s->spent.count]));
    }
}

static void ask_for_copies(struct s3_source *s)
{
    const struct known_file *f = NULL;
    while (downloader_has_room(s->downloader) && (f = find_unread(s, &s->asked)) != NULL) {
        struct object_copy copy = known_objects_want(&s->known, f);
        copy.path = path_of(s, f->serial);
        downloader_ask_copy(s->downloader, copy);
        s->asked++;
    }
}

/* Takes the copy of the file at `next`. @return false: the copy is not ready yet */
static bool take_copy(struct s3_source *s, struct known_file *f)
{
    struct object_copy copy;
    struct error why;
    if (!downloader_take_copy(s->downloader, &copy, &why)) {
        return false;
    }
    check(copy.version == f->identity.birth_ns);
    known_objects_fetched(&s->known, f, &copy, &why);
    note_lockout(s);
    if (known_file_unread(f) == 0) {
        object_copy_remove(&copy);
    }
    object_copy_deinit(&copy);
    s->fetched = s->next + 1;
    ask_for_copies(s);
    return true;
}

/* --- listings --- */

static int take_listing(struct s3_source *s, struct error *e)
{
    struct file_watch *w = &s->known.watch;
    struct file_list list;
    if (s->plan.is_rerun || !downloader_take_list(s->downloader, &list, &w->listed_us)) {
        return 0;
    }
    check(s->plan.count == 0);
    struct file_moment when = {s->now_ms, clock_elapsed_us(), .offset_ms = w->offset_ms};
    int rc = known_objects_list(&s->known, &list, &when, e);
    file_list_deinit(&list);
    s->next = s->fetched = s->asked = 0;
    s->is_current = s->has_listing = s->has_moved = true;
    note_lockout(s);
    downloader_set_witness(s->downloader, s->known.witness == NULL ? NULL : s->known.witness->name);
    ask_for_copies(s);
    return rc;
}

static int poll(struct source *base, int64_t now_ms, struct error *e)
{
    (void)e;
    struct s3_source *s = of(base);
    const struct file_watch *w = &s->known.watch;
    if (s->plan.is_rerun) {
        return 0;
    }
    if (!w->once || w->registry.backlog.bytes > 0) { /* --once prints its messages at the end */
        remove_spent(s);
    }
    int64_t now_us = wait_clock_us();
    s->now_ms = now_ms;
    s->is_current = w->was_listed && (clock_elapsed_us() - w->listed_us) / 1000 < s->idle_ms;
    bool is_due = !w->was_listed || (!w->once && (now_us - s->asked_us) / 1000 >= s->apart_ms);
    if (is_due && w->registry.backlog.bytes == 0 && downloader_ask_list(s->downloader)) {
        s->asked_us = now_us;
    }
    return 0;
}

static void set_clock(struct source *base, struct source_clock clock)
{
    of(base)->known.watch.offset_ms = clock.offset_ms;
}

static void set_wakeup(struct source *base, struct source_wakeup wakeup)
{
    downloader_set_wakeup(of(base)->downloader, wakeup);
}

/* --- the plan --- */

static int plan(struct source *base, uint64_t bytes_max, uint64_t *bytes, struct error *e)
{
    (void)e;
    struct s3_source *s = of(base);
    struct file_registry *r = &s->known.watch.registry;
    if (!s->plan.is_rerun) {
        check(s->plan.sequence == 0);
        file_plan_clear(&s->plan);
        (void)file_backlog_is_empty(&r->backlog, r->files);
        s->next = r->backlog.from;
        s->plan.bytes_max = bytes_max;
        line_limit_begin(&s->limit);
    }
    *bytes = s->known.watch.was_listed ? min_u64(bytes_max, r->backlog.bytes) : bytes_max;
    return 0;
}

static bool is_full(const struct s3_source *s)
{
    return s->plan.is_rerun || s->plan.bytes >= s->plan.bytes_max ||
           (s->limit.max > 0 && line_limit_is_reached(&s->limit));
}

static bool has_unplanned(const struct s3_source *s)
{
    uint32_t at = s->next;
    return !s->known.watch.was_listed || find_unread(s, &at) != NULL;
}

static bool is_waiting(const struct source *base)
{
    const struct s3_source *s = of_const(base);
    return s->known.watch.once && !is_full(s) && has_unplanned(s);
}

/* Only the last range of a plan can be a part of its file. */
static bool is_drained(const struct source *base)
{
    const struct s3_source *s = of_const(base);
    const struct file_range *last = s->plan.count == 0 ? NULL : &s->plan.ranges[s->plan.count - 1];
    bool is_whole = last == NULL || last->end >= (last->is_packed ? UINT64_MAX : last->limit);
    return is_whole && !has_unplanned(s);
}

static void mark(struct source *base)
{
    of(base)->has_listing = false;
}

/* The next listing is asked for only when the last one is read. */
static enum source_progress progress(struct source *base)
{
    const struct s3_source *s = of_const(base);
    if (!is_drained(base) || !file_plan_is_through(&s->plan)) {
        return SOURCE_HAS_MORE;
    }
    return s->has_listing ? SOURCE_PAST_MARK : SOURCE_UNSEEN;
}

/* @return false: no other object joins the plan now */
static bool plan_more(struct s3_source *s)
{
    struct known_file *f = is_full(s) ? NULL : find_unread(s, &s->next);
    if (f == NULL || (s->next >= s->fetched && !take_copy(s, f))) {
        return false;
    }
    s->next++;
    s->has_moved = true;
    (void)file_plan_add(&s->plan, f);
    return true;
}

/* --- blocks --- */

/* The range is dropped if the object has no text. */
static int open_range(struct s3_source *s, struct file_range *range, struct error *e)
{
    struct file_watch *w = &s->known.watch;
    struct known_file *known = known_of(s, range->serial);
    OWNED char *path = path_of(s, range->serial);
    range->path = range->path != NULL ? range->path : file_watch_path(w, known);
    file_registry_touch(&w->registry, known);
    if (input_file_open(path, known, &w->reading, &range->file, e) != INPUT_OPENED) {
        return error_prefix(e, "the copy of %s: ", range->path);
    }
    struct listed_file copy;
    if (range->file->is_packed && file_fstat(range->file->fd, &copy) == 0) {
        range->file->size = copy.size; /* it may have been packed again (object_copy.h) */
    }
    last_line_say_split(w, known, range->file);
    if (packed_file_begin(w, &s->plan, known)) {
        range->is_stream = input_file_is_stream(range->file, range->limit, s->plan.graph);
    } else {
        input_file_close(range->file);
        range->file = NULL;
        file_plan_drop(&s->plan);
        if (known_file_unread(known) == 0) { /* no batch limit counts such copies, so remove now */
            downloader_remove_copy(s->downloader, memory_text(path));
        }
    }
    file_backlog_update(&w->registry.backlog, known);
    return 0;
}

static int next_block(struct source *base, struct source_block *block, struct error *e)
{
    struct s3_source *s = of(base);
    s->plan.is_noted = base->is_noted;
    int rc = downloader_check(s->downloader, e);
    rc = rc == 0 ? take_listing(s, e) : rc;
    while (rc == 0) {
        struct file_range *range = file_plan_current(&s->plan);
        if (range == NULL) {
            if (!plan_more(s)) {
                return check_lockout(s, e);
            }
        } else if (range->file == NULL) {
            rc = open_range(s, range, e);
        } else {
            rc = file_chain_check(&s->known.watch, &s->plan, e);
            rc = rc != 0 ? rc : file_plan_cut(&s->plan, &s->limit, base->index, block, e);
        }
    }
    return rc;
}

static void block_done(struct source *base, const struct source_block *block,
                       const struct source_done *done)
{
    struct s3_source *s = of(base);
    struct file_watch *w = &s->known.watch;
    const struct input_file *copy = block->input;
    struct packed_text packed = copy->packed;
    uint64_t copy_size = copy->size;
    const struct file_range *range = file_plan_done(&s->plan, block); /* may close the file */
    struct known_file *known = known_of(s, range->serial);
    s->has_moved = true;
    packed.read = packed.read == copy_size ? known->size : packed.read;
    if (range->is_packed && !packed_file_done(w, range, &packed, done->next, known)) {
        file_backlog_update(&w->registry.backlog, known);
        return;
    }
    known->next_offset = done->next > known->next_offset ? done->next : known->next_offset;
    known->is_dirty = true;
}

static bool leave_out(struct source *base, const struct source_block *block, struct error *why)
{
    (void)base;
    (void)input_file_explain_refusal(block->input, block->partition_name, why);
    return false;
}

/* --- the end of an epoch --- */

static int prepare(struct source *base, struct error *e)
{
    return file_chain_check_epoch(&of(base)->known.watch, &of(base)->plan, e);
}

static int commit_into(struct source *base, struct store_batch *batch, struct error *e)
{
    (void)e;
    check(of(base)->plan.in_flight == 0);
    file_registry_commit_into(&of(base)->known.watch.registry, base->store_id, batch);
    return 0;
}

static bool wants_commit(const struct source *base)
{
    const struct file_watch *w = &of_const(base)->known.watch;
    return of_const(base)->known.has_retired || (w->new_files_only && w->registry.is_source_dirty);
}

static void committed(struct source *base)
{
    struct s3_source *s = of(base);
    file_registry_committed(&s->known.watch.registry);
    s->known.has_retired = false;
    for (uint32_t i = 0; i < s->plan.count; i++) {
        struct known_file *known = known_of(s, s->plan.ranges[i].serial);
        file_backlog_update(&s->known.watch.registry.backlog, known);
        if (known_file_unread(known) == 0) {
            file_numbers_add(&s->spent, known->serial);
        }
    }
    file_plan_clear(&s->plan);
}

static void abandon(struct source *base)
{
    struct s3_source *s = of(base);
    file_registry_abandon(&s->known.watch.registry);
    file_plan_rewind(&s->plan);
    s->has_moved = true;
}

/* An epoch without records is silence only if the bucket is known to have no new records. The clock
 * stays `idle` behind the records, so a listing is valid evidence for that long. */
static bool holds_watermark(const struct s3_source *s)
{
    const struct file_watch *w = &s->known.watch;
    struct outage down;
    if (s->idle_ms == 0 || s->plan.sequence > 0) {
        return false;
    }
    return !w->was_listed || w->registry.backlog.bytes > 0 ||
           (!w->once && (!s->is_current || find_outage(&s->base, &down)));
}

static void each_partition(const struct source *base, source_partition_fn fn, void *context)
{
    const struct s3_source *s = of_const(base);
    file_partitions_each(&s->known.watch.registry, s->known.watch.list.by_name, fn, context);
    if (holds_watermark(s)) {
        fn(context, UNKNOWN_OBJECTS, PARTITION_WAITS);
    }
}

/* --- opening and closing --- */

static void close_source(struct source *base)
{
    struct s3_source *s = of(base);
    const struct file_registry *r = &s->known.watch.registry;
    for (uint32_t i = r->backlog.from; i < s->fetched; i++) {
        file_numbers_add(&s->spent, r->files[r->backlog.files.items[i]].serial);
    }
    remove_spent(s);
    downloader_close(s->downloader);
    file_plan_deinit(&s->plan);
    line_limit_deinit(&s->limit);
    known_objects_deinit(&s->known);
    arena_deinit(&s->arena);
    memory_free(s->spent.items);
    memory_free(s->copies);
    memory_free(s->label);
}

/* Sets the options that another script may change. Listings begin only with batches, so the batch
 * nearest to the poll time lists. */
static void set_options(struct s3_source *s, const struct source_options *o)
{
    struct file_watch *w = &s->known.watch;
    int64_t poll_ms = (int64_t)settings_count(&s->settings, "poll_ms");
    poll_ms = o->idle_ms > 0 && o->idle_ms / 2 < poll_ms ? o->idle_ms / 2 : poll_ms;
    s->apart_ms = poll_ms - (o->batch_ms < poll_ms ? o->batch_ms : poll_ms) / 2;
    s->idle_ms = o->idle_ms;
    memory_free(s->label);
    s->label = memory_text(o->label);
    s->has_moved = true;
    w->reading = s->lines.reading = file_reading_of(o->graph);
    w->rejects = o->rejects;
    w->operator_id = o->graph->operator_id;
    w->graph = s->plan.graph = o->graph;
    line_limit_init(&s->limit, o->graph->records_max);
}

static int open_source(struct source *base, const struct source_options *o, struct error *e)
{
    struct s3_source *s = of(base);
    struct file_watch *w = &s->known.watch;
    s->settings = settings_copy(&o->graph->settings, &s->arena);
    s->copies = object_copy_make_path(o->spill);
    file_watch_init(w, o->graph->target, settings_text(&s->settings, "pattern"));
    s->known.started_ms = clock_now_ms(&clock_machine); /* also with --clock virtual */
    w->once = o->mode.is_bounded;
    w->new_files_only = settings_flag(&s->settings, "new_files_only");
    w->list.by_name = settings_flag(&s->settings, "by_name");
    w->is_chain = settings_flag(&s->settings, "is_chain");
    set_options(s, o);
    int rc = file_registry_load(&w->registry, o->store_id, o->store, e);
    return rc == 0 ? downloader_open(o, !w->registry.source.was_polled, &s->downloader, e) : rc;
}

/* Keeps the source across a reload, so that its copies need not be fetched again. */
static bool keep(struct source *base, const struct source_options *o)
{
    struct s3_source *s = of(base);
    if (strcmp(s->known.watch.folder, o->graph->target) != 0 ||
        !settings_are_equal(&s->settings, &o->graph->settings)) {
        return false;
    }
    if (s->plan.count > 0) {
        abandon(base); /* the epoch that failed had these objects */
    }
    for (uint32_t i = 0; i < s->plan.count; i++) { /* open files borrow from the old script */
        input_file_close(s->plan.ranges[i].file);
        s->plan.ranges[i].file = NULL;
    }
    line_limit_deinit(&s->limit);
    set_options(s, o);
    return true;
}

static int probe(const struct source_options *o, bool is_new, struct error *e)
{
    (void)is_new;
    struct s3 *client = NULL;
    int rc = s3_open(&client, o->graph->target, &o->graph->settings, NULL, e);
    rc = rc == 0 ? object_list_probe(client, e) : rc;
    s3_close(client);
    return rc == 0 ? 0 : error_prefix(e, "%s: ", o->label);
}

/* --- reports and overrides --- */

static void count(const struct source *base, struct source_count *count)
{
    file_watch_count(&of_const(base)->known.watch, count);
    count->is_unlisted = count->is_unlisted || !of_const(base)->known.watch.was_listed;
}

static uint64_t find_line(struct source *base, const struct reason_location *at, uint64_t bytes_max)
{
    OWNED char *path = path_of(of(base), at->partition);
    struct reason_location in_copy = *at;
    in_copy.name = path;
    return line_number_find(&of(base)->lines, &in_copy, bytes_max);
}

static char *name_partition(struct source *base, uint64_t partition)
{
    struct file_watch *w = &of(base)->known.watch;
    if (partition == UNKNOWN_OBJECTS) {
        return memory_text(w->folder);
    }
    const struct known_file *f = file_registry_find(&w->registry, (uint32_t)partition);
    return f == NULL ? NULL : file_watch_path(w, f);
}

static int apply_override(struct source *base, const struct override *c)
{
    struct known_objects *k = &of(base)->known;
    return c->kind == OVERRIDE_ACCEPT_LOSS ? file_chain_accept_loss(&k->watch, c)
                                           : known_objects_choose(k, c);
}

/* --- the past --- */

static void describe(struct source *base, const struct source_block *block,
                     const struct source_done *done, struct buffer *details)
{
    object_past_describe(known_of(of(base), block->partition), block, done, details);
}

/* Succeeds only if no partition has moved, which keeps silent epochs cheap. */
static bool each_moved(struct source *base, source_partition_fn fn, void *context)
{
    (void)fn;
    (void)context;
    bool is_still = !of(base)->has_moved && of(base)->idle_ms == 0;
    of(base)->has_moved = false;
    return is_still;
}

static const struct source_past_ops past_ops = {
    .letter = 'o',
    .describe = describe,
    .each_moved = each_moved,
    .size = sizeof(struct object_finder),
    .cuts_bytes = true,
    .open = object_past_open,
    .close = object_past_close,
    .find = object_past_find,
    .take = object_past_take,
    .give_back = file_past_give_back,
    .earlier = &object_earlier_ops,
    .find_line = object_past_find_line,
    .add_location = file_watch_add_location,
};

static const struct source_epoch_ops epoch_ops = {
    .poll = poll,
    .set_wakeup = set_wakeup,
    .is_waiting = is_waiting,
    .set_clock = set_clock,
    .leave_out = leave_out,
    .prepare = prepare,
    .wants_commit = wants_commit,
    .mark = mark,
    .progress = progress,
};

static const struct source_report_ops report_ops = {
    .count = count,
    .find_line = find_line,
    .add_location = file_watch_add_location,
    .name_partition = name_partition,
};

const struct source_ops source_s3 = {
    .name = "s3",
    .size = sizeof(struct s3_source),
    .open = open_source,
    .plan = plan,
    .next_block = next_block,
    .block_done = block_done,
    .commit_into = commit_into,
    .committed = committed,
    .abandon = abandon,
    .is_drained = is_drained,
    .each_partition = each_partition,
    .close = close_source,
    .find_outage = find_outage,
    .apply_override = apply_override,
    .keep = keep,
    .probe = probe,
    .recognize = object_likeness_find,
    .epoch = &epoch_ops,
    .report = &report_ops,
    .past = &past_ops,
};
