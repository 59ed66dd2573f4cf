/*
 * The files of a folder as a source: text_file_stream, file_stream.
 *
 * A file is known by inode, birth time (without one: device) and a hash of its first bytes, not by
 * its name. It gets a serial number when it is first seen, which is its place in the order of
 * files. Each file is a partition. Its offset is the first byte that no committed epoch has read.
 *
 * The folder is listed again only after all input of the last listing was read, so a file that
 * grows fast does not delay the others. Meanwhile, event time looks at the sizes of the files that
 * are at their ends.
 *
 * A single file stops a job only if it became smaller than what was read of it (MILL_EREFUSED from
 * plan or next_block). A file that cannot be opened or unpacked gets one warning, and stays known.
 */
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/min_max.h"
#include "base/overrides.h"
#include "base/text.h"
#include "connectors/files/source/again/file_earlier.h"
#include "connectors/files/source/again/file_past.h"
#include "connectors/files/source/file_chain.h"
#include "connectors/files/source/file_likeness.h"
#include "connectors/files/source/file_plan.h"
#include "connectors/files/source/file_poll.h"
#include "connectors/files/source/file_preview.h"
#include "connectors/files/source/file_tree.h"
#include "connectors/files/source/file_watch.h"
#include "connectors/files/source/last_line.h"
#include "connectors/files/source/line_number.h"
#include "connectors/files/source/packed_file.h"
#include "connectors/files/source/unready_files.h"
#include "pipeline/source/files/input_file.h"
#include "pipeline/source/reader.h"
#include "pipeline/source/source.h"
#include "pipeline/source/source_report.h"

/* How many ranges are planned at a time if a limit on lines may end the epoch. */
#define RANGES_MAX 64

/* A file stands still if it did not change for an interval, or for this long. */
#define STILL_MS_MAX 1000

#define FOLDER_TICK_MS 10  /* the times of folders may lag by so much */
#define LOOKS_APART    100 /* looking at the ends of files takes at most 1% of the time */

struct file_source {
    struct source base;
    struct file_watch watch;
    struct file_tree *tree;        /* NULL: one folder is listed at each poll */
    struct source_options options; /* for opening the tree */
    struct file_plan plan;
    struct line_limit limit;
    struct input_file *kept; /* partly read by the last epoch; open, so it survives removal */
    uint32_t kept_serial;
    bool is_by_name; /* the files' names are in order of time */
    bool has_read;   /* anything, since it was opened */
    struct line_numbers lines;
    uint32_t held; /* serial + 1 of the last file that a gap in its chain has held back */

    bool may_turn_idle; /* event time gives up on its quiet files */
    bool must_list;     /* a file was not where the last listing had it */
    bool was_current;   /* the previous epoch has polled the folder */
    bool is_current;    /* the running epoch has polled the folder */
    bool is_unseen;     /* it has not even looked at the files that are at their ends */
    int64_t look_us;    /* elapsed time from which a look is affordable */
    int64_t marked_us;  /* the moment of the listing that was marked */

    /* Since the partitions were noted, only these files and those of the plan have moved... */
    struct file_numbers moved;
    int64_t noted_us; /* ...if this equals watch.listed_us. -1: any file may have moved */
};

static struct file_source *of(struct source *s)
{
    return (struct file_source *)s;
}

static const struct file_source *of_const(const struct source *s)
{
    return (const struct file_source *)s;
}

static void set_clock(struct source *base, struct source_clock clock)
{
    of(base)->watch.offset_ms = clock.offset_ms;
    of(base)->watch.doubted_ms = clock.doubted_ms;
    of(base)->watch.is_manual = clock.is_manual;
    of(base)->watch.frozen_ms = clock.frozen_ms;
}

static void each_file(const struct file_source *s, source_partition_fn fn, void *context)
{
    if (s->tree != NULL) {
        file_tree_each_partition(s->tree, fn, context);
    } else {
        file_partitions_each(&s->watch.registry, s->is_by_name, fn, context);
    }
}

static bool may_have_new_files(const struct file_watch *w, const char *folder)
{
    int64_t changed_ns = 0;
    return file_list_changed_at(folder, &changed_ns) != 0 ||
           changed_ns / 1000000 + FOLDER_TICK_MS >= w->registry.when.now_ms;
}

/* After a rotation, another file has the name. */
static void look_at_end(void *context, uint64_t serial, enum watermark_progress place)
{
    struct file_source *s = context;
    struct file_watch *w = &s->watch;
    struct known_file *f = file_registry_find(&w->registry, (uint32_t)serial);
    struct listed_file now;
    if (place != PARTITION_ENDED || !f->is_listed || f->copy_of != 0 || known_file_left(f) > 0) {
        return;
    }
    OWNED char *path = file_watch_path(w, f);
    f->wait.has_grown = file_stat(path, &now) == 0 &&
                        (now.size != f->size || !file_identity_equal(&now.identity, &f->identity));
    if (s->tree != NULL && !s->is_unseen) {
        OWNED char *folder = text_folder_of(path);
        s->is_unseen = may_have_new_files(w, folder);
    }
}

/* The files stay unseen if a look would cost too much now, or if their writers may have gone on in
 * new files. */
static void look_at_ends(struct file_source *s)
{
    int64_t begun_us = clock_elapsed_us();
    s->is_unseen = begun_us < s->look_us || may_have_new_files(&s->watch, s->watch.folder);
    if (begun_us >= s->look_us) {
        each_file(s, look_at_end, s);
        s->look_us = begun_us + (clock_elapsed_us() - begun_us) * LOOKS_APART;
    }
}

static int open_tree_if_needed(struct file_source *s, struct error *e)
{
    bool is_needed = s->tree == NULL && file_tree_is_needed(&s->watch);
    return is_needed ? file_tree_open(&s->watch, &s->options, &s->tree, e) : 0;
}

static int poll(struct source *base, int64_t now_ms, struct error *e)
{
    struct file_source *s = of(base);
    bool has_enough = s->watch.registry.backlog.bytes > 0 && !s->watch.is_manual && !s->must_list;
    s->was_current = s->is_current;
    s->is_current = !s->plan.is_rerun && s->plan.sequence == 0 && !has_enough;
    s->must_list = s->must_list && !s->is_current;
    s->is_unseen = false;
    if (!s->is_current && s->may_turn_idle) {
        look_at_ends(s);
    }
    if (!s->is_current) {
        return 0;
    }
    int rc = open_tree_if_needed(s, e);
    if (rc != 0) {
        return rc;
    }
    return s->tree != NULL ? file_tree_poll(s->tree, now_ms, e) : file_poll(&s->watch, now_ms, e);
}

static int plan(struct source *base, uint64_t bytes_max, uint64_t *bytes, struct error *e)
{
    struct file_source *s = of(base);
    *bytes = 0;
    if (s->watch.refused.code != 0) {
        return error_set(e, s->watch.refused.code, "%s", s->watch.refused.message);
    }
    if (!s->plan.is_rerun) {
        check(s->plan.sequence == 0);
        file_plan_make(&s->plan, &s->watch.registry, bytes_max);
        line_limit_begin(&s->limit);
    }
    *bytes = s->plan.has_more ? min_u64(bytes_max, s->watch.registry.backlog.bytes) : s->plan.bytes;
    return 0;
}

static bool is_drained(const struct source *base)
{
    const struct file_source *s = of_const(base);
    bool is_counted = s->limit.max == 0 || s->plan.is_rerun || file_plan_is_through(&s->plan);
    return is_counted && s->watch.registry.backlog.bytes <= s->plan.bytes;
}

/* A mark that is made during a backlog is of the next listing. */
static void mark(struct source *base)
{
    struct file_source *s = of(base);
    s->marked_us = s->is_current ? s->watch.registry.when.elapsed_us : INT64_MAX;
}

/* Only unpacking shows whether a new packed file is complete. */
static bool tries_marked_file(struct file_source *s)
{
    for (const struct file_range *r = s->plan.ranges; r < s->plan.ranges + s->plan.count; r++) {
        const struct known_file *f = file_registry_find(&s->watch.registry, r->serial);
        if (r->is_packed && !f->is_live && f->wait.is_recent && f->wait.found_us <= s->marked_us) {
            return true;
        }
    }
    return false;
}

static enum source_progress progress(struct source *base)
{
    struct file_source *s = of(base);
    if (s->marked_us == INT64_MAX && s->is_current) {
        mark(base);
    }
    bool has_more = s->must_list || s->marked_us == INT64_MAX ||
                    s->watch.registry.backlog.bytes > s->plan.bytes;
    if (has_more || !file_plan_is_through(&s->plan) || tries_marked_file(s)) {
        return SOURCE_HAS_MORE;
    }
    enum source_progress rest = unready_files_progress(&s->watch, s->marked_us);
    return rest == SOURCE_AT_END && !s->is_current ? SOURCE_PAST_MARK : rest;
}

/* --- blocks --- */

static struct known_file *known_of(struct file_source *s, const struct file_range *range)
{
    struct known_file *f = file_registry_find(&s->watch.registry, range->serial);
    check(f != NULL); /* no file is forgotten while an epoch runs */
    return f;
}

static enum input_opening open_kept(struct file_source *s, struct file_range *range,
                                    struct known_file *known, struct error *e)
{
    enum input_opening opening = input_file_check(s->kept, range->path, known, e);
    if (opening == INPUT_OPENED) {
        range->file = s->kept;
    } else {
        input_file_close(s->kept);
    }
    s->kept = NULL;
    return opening == INPUT_GONE
               ? input_file_open(range->path, known, &s->watch.reading, &range->file, e)
               : opening;
}

/* If a file changes again, its last line waits, even if the file stood still before. */
static void note_opened(struct file_source *s, struct file_range *range, struct known_file *known)
{
    known->was_warned = known->has_open_record = false;
    bool is_unpacked = range->file->is_packed && !known->is_live;
    if (range->file->has_changed && !is_unpacked) {
        range->takes_unfinished = false;
        known->is_still = false;
    }
    last_line_hold(&s->watch, known, range->file);
    last_line_say_split(&s->watch, known, range->file);
    range->takes_unfinished &= known->is_still && !file_watch_awaits_records(&s->watch, known);
}

/* The file has moved, or its content has. The rest of it comes before the files after it, so the
 * next epoch lists the folder. */
static void await_listing(struct file_source *s, struct known_file *known)
{
    s->must_list = known->wait.has_grown = !s->watch.once;
}

/* Nothing is lost if a log is truncated: the next listing finds where its content went, or refuses
 * the log. With --once, the next listing is in the next run. */
static void leave_to_next_listing(struct file_source *s, struct known_file *known, const char *path)
{
    known->is_blocked = true;
    await_listing(s, known);
    if (s->watch.once) {
        file_watch_say(
            &s->watch, path,
            "%s became shorter while it was read: its new content is left to the next run", path);
    }
}

static bool leave_out(struct source *base, const struct source_block *block, struct error *why)
{
    struct file_source *s = of(base);
    if (!input_file_explain_refusal(block->input, block->partition_name, why)) {
        return false;
    }
    file_plan_leave_out(&s->plan, block);
    struct known_file *known = file_registry_find(&s->watch.registry, (uint32_t)block->partition);
    leave_to_next_listing(s, known, block->partition_name);
    file_backlog_update(&s->watch.registry.backlog, known);
    return true;
}

static void drop(struct file_source *s, struct file_range *range)
{
    input_file_close(range->file);
    range->file = NULL;
    if (s->must_list && !s->plan.is_rerun) {
        file_plan_end(&s->plan, range->start);
    } else {
        file_plan_drop(&s->plan);
    }
}

/* @return 0, even if the range was dropped; or MILL_EREFUSED */
static int open_range(struct file_source *s, struct file_range *range, struct error *e)
{
    struct known_file *known = known_of(s, range);
    struct error why = {0};
    if (range->path == NULL) {
        range->path = file_watch_path(&s->watch, known);
    }
    bool is_kept = s->kept != NULL && s->kept_serial == range->serial;
    bool is_unknown = known->head.size == 0 && !s->is_current && !s->plan.is_rerun;
    enum input_opening opening =
        is_kept ? open_kept(s, range, known, &why)
                : input_file_open(range->path, known, &s->watch.reading, &range->file, &why);
    /* Only a listing shows whether a log was rotated before its first bytes were known. */
    bool is_in_doubt = opening == INPUT_OPENED && is_unknown && range->file->has_changed;
    if (opening == INPUT_OPENED && !range->file->is_shorter && (!is_in_doubt || s->watch.once)) {
        note_opened(s, range, known);
        if (packed_file_begin(&s->watch, &s->plan, known)) {
            range->is_stream = input_file_is_stream(range->file, range->limit, s->plan.graph);
        } else {
            drop(s, range);
        }
        return 0;
    }
    if (opening == INPUT_SHRUNK && s->watch.once) {
        return error_set(e, why.code, "%s", why.message);
    }
    if (opening == INPUT_OPENED || opening == INPUT_SHRUNK) {
        leave_to_next_listing(s, known, range->path);
        drop(s, range);
        return 0;
    }
    known->is_another = opening == INPUT_REWRITTEN;
    s->watch.refused_count += opening == INPUT_UNREADABLE;
    if (opening != INPUT_UNREADABLE && !known->was_warned) {
        await_listing(s, known);
    }
    file_watch_block(&s->watch, known, &why);
    drop(s, range);
    return 0;
}

static int open_and_count(struct file_source *s, struct file_range *range, struct error *e)
{
    struct known_file *known = known_of(s, range);
    file_registry_touch(&s->watch.registry, known);
    int rc = open_range(s, range, e);
    file_backlog_update(&s->watch.registry.backlog, known);
    return rc;
}

/* Ends the plan before the block, whose file was truncated while its lines were counted. */
static void end_before(struct file_source *s, const struct source_block *block)
{
    struct known_file *known = known_of(s, file_plan_current(&s->plan));
    file_plan_end(&s->plan, block->start);
    leave_to_next_listing(s, known, block->partition_name);
    file_backlog_update(&s->watch.registry.backlog, known);
}

static int cut_block(struct file_source *s, struct source_block *block, struct error *e)
{
    int rc = file_plan_cut(&s->plan, &s->limit, s->base.index, block, e);
    if (rc == MILL_EREFUSED && input_file_was_cut(block->input)) {
        error_clear(e);
        end_before(s, block);
        return 0;
    }
    return rc;
}

/* A listing can miss a file that comes meanwhile, so the folder is listed again before a gap stops
 * the job. With --once, file_poll has done that already, and the epoch must not end here: as the
 * last one, it would close the windows. */
static int hold_at_gap(struct file_source *s, const struct file_range *range, struct error *e)
{
    if (s->watch.once || s->held == range->serial + 1) {
        return e->code;
    }
    error_clear(e);
    s->held = range->serial + 1;
    s->must_list = true;
    file_plan_end(&s->plan, range->start);
    return 0;
}

static int next_block(struct source *base, struct source_block *block, struct error *e)
{
    struct file_source *s = of(base);
    s->plan.is_noted = base->is_noted;
    for (;;) {
        struct file_range *range = file_plan_current(&s->plan);
        if (range == NULL && file_plan_more(&s->plan, &s->watch.registry)) {
            continue;
        }
        if (range == NULL) {
            return 0;
        }
        int rc = range->file == NULL ? open_and_count(s, range, e) : 0;
        if (rc != 0) {
            return rc;
        }
        if (range->file != NULL) {
            return file_chain_check(&s->watch, &s->plan, e) == 0 ? cut_block(s, block, e)
                                                                 : hold_at_gap(s, range, e);
        }
    }
}

/* A log may have been truncated since the block was read, and have other lines there. */
static uint64_t tail_before(const struct input_file *file, uint64_t offset)
{
    uint64_t tail = input_file_tail(file, offset);
    return input_file_is_rewritten(file) ? 0 : tail;
}

static void block_done(struct source *base, const struct source_block *block,
                       const struct source_done *done)
{
    struct file_source *s = of(base);
    const struct input_file *file = block->input; /* file_plan_done may close the file */
    struct packed_text packed = file->packed;
    if (file->is_packed && done->next < packed.end) { /* a record of several lines is left */
        packed.tail = 0;
        packed.read_to = input_file_before_lines(file, done->lines_left);
    }
    uint64_t tail = file->is_packed ? packed.tail : tail_before(file, done->next);
    const struct file_range *range = file_plan_done(&s->plan, block);
    struct known_file *known = known_of(s, range);
    if (range->is_packed && !packed_file_done(&s->watch, range, &packed, done->next, known)) {
        file_backlog_update(&s->watch.registry.backlog, known);
        return;
    }
    if (done->next > known->next_offset) {
        s->has_read = true;
        known->next_offset = done->next;
        known->next_tail = tail;
    }
    known->is_dirty = true;
}

/* --- the end of an epoch --- */

static int prepare(struct source *base, struct error *e)
{
    return file_chain_check_epoch(&of(base)->watch, &of(base)->plan, e);
}

static int commit_into(struct source *base, struct store_batch *batch, struct error *e)
{
    (void)e;
    struct file_source *s = of(base);
    check(s->plan.in_flight == 0);
    file_registry_commit_into(&s->watch.registry, base->store_id, batch);
    return 0;
}

static bool wants_commit(const struct source *base)
{
    const struct file_watch *w = &of_const(base)->watch;
    return w->new_files_only && w->registry.is_source_dirty;
}

static bool is_idle(const struct source *base)
{
    return of_const(base)->tree == NULL || file_tree_is_idle(of_const(base)->tree);
}

static void note_unfinished(const struct file_source *s, const struct file_range *range,
                            struct known_file *known)
{
    if (!file_range_is_unfinished(range, known)) {
        return;
    }
    known->is_stuck = true;
    known->has_open_record = graph_joins_lines(s->plan.graph);
    bool is_awaited = known->is_still && file_watch_awaits_records(&s->watch, known);
    if (s->watch.once && !is_awaited) {
        log_info("%s is still being written: its %s is left to the next run", range->path,
                 known->has_open_record ? "last record" : "unfinished last line");
    }
    if (is_awaited) {
        if (known->awaited == 0) {
            log_warn("%s ends within a record, which is read when the rest arrives", range->path);
        }
        known->awaited = known->size;
    }
}

static void keep_open(struct file_source *s, struct file_range *range)
{
    input_file_close(s->kept);
    s->kept = range->file;
    s->kept_serial = range->serial;
    range->file = NULL;
}

static void committed(struct source *base)
{
    struct file_source *s = of(base);
    file_registry_committed(&s->watch.registry);
    if (s->tree != NULL) {
        file_tree_committed(s->tree);
    }
    s->moved.count = 0;
    s->noted_us = base->is_noted ? s->noted_us : -1;
    for (uint32_t i = 0; i < s->plan.count; i++) {
        struct file_range *range = &s->plan.ranges[i];
        struct known_file *known = known_of(s, range);
        file_numbers_add(&s->moved, range->serial);
        note_unfinished(s, range, known);
        file_backlog_update(&s->watch.registry.backlog, known);
        if (range->file != NULL && known_file_unread(known) > 0) {
            keep_open(s, range);
        }
    }
    file_plan_clear(&s->plan);
}

static void abandon(struct source *base)
{
    struct file_source *s = of(base);
    file_registry_abandon(&s->watch.registry);
    file_plan_rewind(&s->plan);
    s->noted_us = -1;
}

/* No preview with a limit on lines: the coordinator would have to count the lines twice. */
static struct source_preview *open_preview(const struct source *base, uint64_t bytes_max)
{
    const struct file_source *s = of_const(base);
    return s->limit.max > 0 ? NULL : file_preview_open(base, &s->watch, &s->plan, bytes_max);
}

struct telling {
    const struct file_source *s;
    source_partition_fn fn;
    void *context;
};

/* A file that is found after a backlog or a start may have come long before. */
static void tell(void *context, uint64_t serial, enum watermark_progress place)
{
    const struct telling *t = context;
    if (place == PARTITION_ENDED && t->s->is_unseen) {
        place = PARTITION_UNSEEN;
    } else if (place == PARTITION_HAS_COME && !(t->s->was_current && t->s->is_current)) {
        place = PARTITION_NOT_READY;
    }
    t->fn(t->context, serial, place);
}

static void each_partition(const struct source *base, source_partition_fn fn, void *context)
{
    each_file(of_const(base), tell, &(struct telling){of_const(base), fn, context});
}

static bool find_outage(const struct source *base, struct outage *found)
{
    return of_const(base)->tree != NULL && file_tree_find_outage(of_const(base)->tree, found);
}

static void close_source(struct source *base)
{
    struct file_source *s = of(base);
    input_file_close(s->kept);
    file_plan_deinit(&s->plan);
    line_limit_deinit(&s->limit);
    memory_free(s->moved.items);
    file_tree_close(s->tree);
    file_watch_deinit(&s->watch);
}

/* Sets the options that another script may change while it reads the same files. */
static void set_options(struct file_source *s, const struct source_options *o)
{
    s->options = *o;
    s->watch.still_ms = o->batch_ms < STILL_MS_MAX ? o->batch_ms : STILL_MS_MAX;
    bool waits = graph_joins_lines(o->graph) && (!o->mode.is_bounded || o->keep_open);
    s->watch.record_wait_ms = waits ? o->graph->record_wait_ms : 0;
    s->watch.reading = s->lines.reading = file_reading_of(o->graph);
    if (s->kept != NULL) {
        s->kept->reading = s->watch.reading;
    }
    s->noted_us = -1;
    s->may_turn_idle = o->idle_ms != 0 && o->idle_ms != WATERMARK_NEVER && !o->mode.is_bounded;
    s->watch.max_outage_ms = o->max_outage_ms;
    s->watch.ignores_folders = settings_flag(&o->graph->settings, "ignores_folders");
    s->watch.is_chain = settings_flag(&o->graph->settings, "is_chain");
    s->watch.rejects = o->rejects;
    s->watch.operator_id = o->graph->operator_id;
    s->plan.graph = s->watch.graph = o->graph;
    s->plan.ranges_max = o->graph->records_max == 0 ? 0 : RANGES_MAX;
    line_limit_init(&s->limit, o->graph->records_max);
}

static int open_source(struct source *base, const struct source_options *o, struct error *e)
{
    const struct settings *settings = &o->graph->settings;
    struct file_source *s = of(base);
    file_watch_init(&s->watch, o->graph->target, settings_text(settings, "pattern"));
    s->watch.once = o->mode.is_bounded;
    s->watch.is_recursive = settings_flag(settings, "recursive");
    s->watch.own = own_files_of(o->key, o->spill);
    s->watch.new_files_only = settings_flag(settings, "new_files_only");
    s->is_by_name = s->watch.list.by_name = settings_flag(settings, "by_name");
    set_options(s, o);
    int rc = file_registry_load(&s->watch.registry, o->store_id, o->store, e);
    return rc == 0 ? open_tree_if_needed(s, e) : rc;
}

/* Keeps the source across a reload: it may have a removed file open, and know a million files. */
static bool keep(struct source *base, const struct source_options *o)
{
    struct file_source *s = of(base);
    const struct settings *settings = &o->graph->settings;
    const char *pattern = settings_text(settings, "pattern");
    if (strcmp(s->watch.folder, o->graph->target) != 0 ||
        strcmp(s->watch.pattern, pattern == NULL ? "*" : pattern) != 0 ||
        s->watch.new_files_only != settings_flag(settings, "new_files_only") ||
        s->is_by_name != settings_flag(settings, "by_name") ||
        s->watch.is_recursive != settings_flag(settings, "recursive") ||
        (s->tree != NULL && !file_tree_keep(s->tree, o))) {
        return false;
    }
    if (s->plan.sequence > 0) {
        abandon(base); /* the epoch that failed had these files */
    }
    for (uint32_t i = 0; i < s->watch.registry.count; i++) {
        struct known_file *f = &s->watch.registry.files[i];
        f->is_stuck = f->is_stuck && !f->has_open_record; /* the record may end elsewhere now */
        file_backlog_update(&s->watch.registry.backlog, f);
    }
    line_limit_deinit(&s->limit);
    set_options(s, o);
    return true;
}

/* --- reports and overrides --- */

static void count(const struct source *base, struct source_count *count)
{
    const struct file_source *s = of_const(base);
    if (s->tree != NULL) {
        file_tree_count(s->tree, count);
    } else {
        file_watch_count(&s->watch, count);
    }
}

/* Beside files that were read before, one that is no text is probably not meant as input. */
static int check_read(const struct source *base, struct error *e)
{
    const struct file_source *s = of_const(base);
    const struct file_watch *w = &s->watch;
    struct source_count all = {0};
    count(base, &all);
    if (s->has_read || (w->refused_count == 0 && (w->not_text_count == 0 || all.files_done > 0))) {
        return 0;
    }
    return error_set(e, MILL_EFAILED,
                     "nothing was read from %s, because all of its new input was left out; fix "
                     "what the warnings say, or leave a file out with --skip-file FILE",
                     w->folder);
}

static uint64_t find_line(struct source *base, const struct reason_location *at, uint64_t bytes_max)
{
    return line_number_find(&of(base)->lines, at, bytes_max);
}

static char *name_partition(struct source *base, uint64_t partition)
{
    struct file_watch *w = &of(base)->watch;
    if (partition == FILE_TREE_REFUSED && of(base)->tree != NULL) {
        return file_tree_name_refused(of(base)->tree);
    }
    const struct known_file *f = file_registry_find(&w->registry, (uint32_t)partition);
    return f == NULL ? NULL : file_watch_path(w, f);
}

static int apply_override(struct source *base, const struct override *c)
{
    struct file_watch *w = &of(base)->watch;
    return c->kind == OVERRIDE_ACCEPT_LOSS ? file_chain_accept_loss(w, c) : file_choose(w, c);
}

static void add_override_names(struct source *base, struct buffer *names)
{
    file_add_overrides(&of(base)->watch, names);
}

/* --- the past --- */

static void describe(struct source *base, const struct source_block *block,
                     const struct source_done *done, struct buffer *details)
{
    struct file_registry *r = &of(base)->watch.registry;
    file_past_describe(file_registry_find(r, (uint32_t)block->partition), block, done, details);
}

static bool each_moved(struct source *base, source_partition_fn fn, void *context)
{
    struct file_source *s = of(base);
    struct file_registry *r = &s->watch.registry;
    bool is_known = s->noted_us == s->watch.listed_us && !s->is_by_name && s->tree == NULL;
    for (uint32_t i = 0; i < s->moved.count && is_known; i++) {
        file_partition_tell(file_registry_find(r, s->moved.items[i]), fn, context);
    }
    for (uint32_t i = 0; i < s->plan.count && is_known; i++) {
        file_partition_tell(known_of(s, &s->plan.ranges[i]), fn, context);
    }
    s->noted_us = s->watch.listed_us;
    return is_known;
}

static const struct source_past_ops past_ops = {
    .letter = 'f',
    .describe = describe,
    .each_moved = each_moved,
    .size = sizeof(struct file_finder),
    .cuts_bytes = true,
    .open = file_past_open,
    .close = file_past_close,
    .find = file_past_find,
    .take = file_past_take,
    .give_back = file_past_give_back,
    .earlier = &file_earlier_ops,
    .find_line = file_past_find_line,
    .add_location = file_watch_add_location,
};

static const struct source_epoch_ops epoch_ops = {
    .poll = poll,
    .set_clock = set_clock,
    .leave_out = leave_out,
    .prepare = prepare,
    .wants_commit = wants_commit,
    .is_idle = is_idle,
    .mark = mark,
    .progress = progress,
};

static const struct source_report_ops report_ops = {
    .count = count,
    .find_line = find_line,
    .add_location = file_watch_add_location,
    .name_partition = name_partition,
    .check_read = check_read,
};

static const struct source_preview_ops preview_ops = {
    .open = open_preview,
    .next_block = file_preview_next_block,
    .has_same_input = file_preview_has_same_input,
    .close = file_preview_close,
};

const struct source_ops source_files = {
    .name = "files",
    .size = sizeof(struct file_source),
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
    .add_override_names = add_override_names,
    .keep = keep,
    .recognize = file_likeness_find,
    .epoch = &epoch_ops,
    .report = &report_ops,
    .preview = &preview_ops,
    .past = &past_ops,
};
