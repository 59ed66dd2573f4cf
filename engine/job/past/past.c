#include "job/past/past.h"

#include <inttypes.h>
#include <unistd.h>

#include "base/failpoint.h"
#include "base/hash.h"
#include "base/lock.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "job/past/blob.h"
#include "job/past/journal.h"
#include "job/past/usage.h"
#include "pipeline/state/store_folder.h"

#define RETRY_MS        60000 /* from a loss to the next beginning; twice as long after each */
#define RETRY_MS_MAX    3600000
#define MEASURE_MS      10000
#define MEASURE_IDLE_MS 300000
#define LOOK_MS         1000 /* at the disk's free space */
/* If the data directory's disk has this much free, an error that does not name the directory is
 * about another disk. */
#define ROOMY_BYTES GIB
/* If the store's log is longer, begin a new log first. Otherwise this checkpoint and the next would
 * both copy the log. */
#define COPY_BYTES_MAX MIB

#define DROPPED "the past is dropped, so diff, replay and reload --since cannot reach it: "

struct past {
    pthread_mutex_t lock;
    struct data_folder *data;
    struct retention keep;          /* of the batch that runs */
    struct checkpoints checkpoints; /* empty: nothing is kept */
    struct journal_writer journal;

    /* Of the newest batch. */
    uint64_t index;
    int64_t time_ms;
    uint64_t script;
    int64_t clock_ms; /* of the running batch */

    struct {
        bool is_open;
        int64_t time_ms;
        uint64_t script;
    } offer;
    bool is_recorded; /* whether the running batch is recorded */

    struct past_usage usage;
    uint64_t base_bytes;  /* usage.bytes right after the newest checkpoint, less what was dropped */
    uint64_t added_bytes; /* at most this much was added since the last measurement */
    int64_t measured_ms;
    int64_t looked_ms;
    uint64_t measured_number;

    int64_t retry_at_ms;
    int64_t retry_ms;
    uint64_t drops;
    uint64_t cuts;
};

static bool is_kept(const struct past *p)
{
    return p->checkpoints.count > 0;
}

static const struct checkpoint *newest(const struct past *p)
{
    return &p->checkpoints.items[p->checkpoints.count - 1];
}

/* Create past/received. Receivers move their log files there as long as that folder exists. */
static int make_received(const struct past *p, struct error *e)
{
    OWNED char *path = text_path(p->data->path, "past/received");
    return disk_make_folder(&disk_real, path, e);
}

/* --- dropping all --- */

/* The index skips a number, so that no reader takes the next past for a continuation of this
 * past. */
static void remove_all(struct past *p)
{
    struct error e;
    p->index += is_kept(p);
    checkpoints_clear(&p->checkpoints);
    journal_writer_deinit(&p->journal);
    journal_writer_init(&p->journal, p->data->path);
    p->offer.is_open = p->is_recorded = false;
    p->usage.bytes = p->base_bytes = p->added_bytes = 0;
    if (past_remove(p->data->path, &e) != 0) {
        log_warn("%s", e.message);
    }
}

static void lose(struct past *p, const char *why)
{
    p->retry_ms = p->retry_ms == 0 ? RETRY_MS : p->retry_ms;
    p->retry_at_ms = p->clock_ms + p->retry_ms;
    if (is_kept(p) || p->retry_ms == RETRY_MS) {
        log_warn(DROPPED "%s. The job goes on, and begins to keep it again when it can", why);
        p->drops++;
    }
    p->retry_ms = 2 * p->retry_ms < RETRY_MS_MAX ? 2 * p->retry_ms : RETRY_MS_MAX;
    remove_all(p);
}

static void lose_on_error(struct past *p, int rc, const struct error *e)
{
    if (rc != 0) {
        lose(p, e->message);
    }
}

static bool is_full_here(const char *data_path, const struct error *full)
{
    uint64_t reserve = 0;
    return strstr(full->message, data_path) != NULL ||
           past_usage_free(data_path, &reserve) < ROOMY_BYTES;
}

void past_make_room(struct past *p, const struct error *full)
{
    if (p == NULL) {
        return;
    }
    LOCKED(&p->lock);
    if (is_kept(p) && is_full_here(p->data->path, full)) {
        past_fork_folders_sweep(p->data->path);
        lose(p, "the disk is full");
    }
}

void past_make_room_in(const char *data_path, const struct error *full)
{
    OWNED char *checkpoints = text_path(data_path, "past/checkpoints");
    past_fork_folders_sweep(data_path);
    if (access(checkpoints, F_OK) == 0 && is_full_here(data_path, full)) {
        log_warn(DROPPED "the disk is full");
        (void)past_remove(data_path, NULL); /* else the start says why */
    }
}

/* --- opening --- */

static bool is_newest_of_store(void *context, const struct past_batch *b)
{
    const struct epoch_record *last = &((const struct data_folder *)context)->last;
    bool is_same =
        b->time_ms == last->time_ms && b->clock_ms == last->clock_ms && b->seed == last->seed;
    return past_batch_stored_number(b) == last->number && (!b->is_stored || b->is_note || is_same);
}

/* @return 1: the past ends where the store does; 0: elsewhere; an error */
static int find_end(struct past *p, struct error *e)
{
    const struct checkpoint *c = newest(p);
    OWNED_PAST_BATCH last;
    past_batch_init(&last);
    int rc = journal_recover(&p->journal, is_newest_of_store, p->data, &last, e);
    bool has_batches = rc == 1 && last.index > c->index;
    bool fits = has_batches ? is_newest_of_store(p->data, &last)
                            : c->number == p->data->last.number &&
                                  (p->checkpoints.count == 1 || last.index == c->index);
    p->index = has_batches ? last.index : c->index;
    p->time_ms = has_batches ? last.time_ms : c->time_ms;
    p->script = has_batches ? last.script : c->script;
    p->clock_ms = has_batches ? last.clock_ms : c->clock_ms;
    rc = rc == 1 && !has_batches ? journal_roll(&p->journal, e) : rc;
    return rc < 0 ? rc : fits && c->store_id == p->data->store_id;
}

/* Whether each checkpoint has its journal file. A power cut may lose a file and keep a later
 * file. */
static bool has_all_files(const struct past *p)
{
    OWNED_NUMBERS files = {.count = 0};
    bool has_all = past_list(p->data->path, "batches", ".log", &files, NULL) == 0;
    for (uint32_t i = 0; i < p->checkpoints.count && has_all; i++) {
        uint64_t index = p->checkpoints.items[i].index;
        has_all = index == p->index || past_numbers_has(&files, index + 1);
    }
    return has_all;
}

static void recover(struct past *p)
{
    struct error e;
    const char *path = p->data->path;
    past_fork_folders_sweep(path);
    int rc = checkpoints_sweep(path, &e);
    rc = rc == 0 ? checkpoints_read(path, &p->checkpoints, &e) : rc;
    bool had_any = rc != 0 || is_kept(p);
    rc = rc == 0 && had_any ? find_end(p, &e) : rc;
    if (rc == 1 && has_all_files(p) && make_received(p, NULL) == 0) {
        return;
    }
    if (had_any) {
        log_warn("the past starts over, so diff, replay and reload --since cannot reach earlier "
                 "batches: %s",
                 rc < 0
                     ? e.message
                     : "it does not end with the last batch, as after a power cut or a run of an "
                       "older tidemill");
        p->drops++;
    }
    remove_all(p);
    p->time_ms = p->data->last.time_ms;
    p->script = 0;
}

struct past *past_open(struct data_folder *data, uint64_t index)
{
    struct past *p = memory_zero(1, sizeof *p);
    pthread_mutex_init(&p->lock, NULL);
    p->data = data;
    p->index = index;
    p->retry_at_ms = p->measured_ms = p->looked_ms = INT64_MIN / 2;
    journal_writer_init(&p->journal, data->path);
    recover(p);
    if (is_kept(p)) {
        p->usage = past_usage_measure(data->path);
        p->base_bytes = p->usage.bytes;
    } else if (p->index == 0) {
        p->index = data->last.number;
    }
    data->past = p;
    return p;
}

void past_close(struct past *p)
{
    if (p == NULL) {
        return;
    }
    (void)past_flush(p);
    p->data->past = NULL;
    journal_writer_deinit(&p->journal);
    checkpoints_clear(&p->checkpoints);
    pthread_mutex_destroy(&p->lock);
    memory_free(p);
}

/* --- its size --- */

static void measure(struct past *p)
{
    p->usage = past_usage_measure(p->data->path);
    p->base_bytes = p->base_bytes < p->usage.bytes ? p->base_bytes : p->usage.bytes;
    p->added_bytes = p->journal.written = 0;
    p->measured_ms = p->clock_ms;
    p->measured_number = p->data->last.number;
}

static int drop_checkpoint(struct past *p, uint32_t place, struct error *e)
{
    struct checkpoints *list = &p->checkpoints;
    const char *path = p->data->path;
    measure(p);
    uint64_t grown = p->usage.bytes - p->base_bytes;
    int rc = checkpoint_remove(path, list->items[place].index, e);
    list->count--;
    memmove(list->items + place, list->items + place + 1,
            (list->count - place) * sizeof *list->items);
    rc = rc == 0 ? FAILPOINT_RESULT(past_after_drop, e) : rc;
    if (rc == 0 && place == 0) {
        rc = journal_drop(&p->journal, list->items[0].index, list->items[0].script, e);
        rc = rc == 0 ? checkpoint_drop_received(path, list->items[0].index, e) : rc;
    }
    measure(p);
    p->base_bytes = p->usage.bytes > grown ? p->usage.bytes - grown : 0;
    return rc;
}

enum shortage { SHORT_OF_NOTHING, SHORT_OF_KEEP_MAX, SHORT_OF_DISK };

/* @param more  bytes that are about to be added */
static enum shortage find_shortage(const struct past *p, uint64_t more)
{
    uint64_t reserve = 0;
    if (past_usage_free(p->data->path, &reserve) < reserve + more) {
        return SHORT_OF_DISK;
    }
    bool fits = p->usage.bytes + more + retention_margin(&p->keep) <= p->keep.bytes_max;
    return fits ? SHORT_OF_NOTHING : SHORT_OF_KEEP_MAX;
}

static void note_cut(struct past *p, enum shortage why)
{
    p->cuts++;
    if (why == SHORT_OF_DISK) {
        log_warn_once("past disk",
                      "the disk is nearly full, so the oldest part of the past is dropped before "
                      "`keep` is over; tidemill history shows what is left");
    } else {
        log_warn_once("past size", "the past has reached keep_max, so its oldest part is dropped "
                                   "before `keep` is over; tidemill history shows what is left");
    }
}

/* Drop the oldest checkpoints until `more` bytes fit, but keep the newest checkpoint.
 * @return the shortage that remains */
static enum shortage cut(struct past *p, uint64_t more)
{
    struct error e;
    enum shortage why = find_shortage(p, more);
    if (why == SHORT_OF_DISK) {
        past_fork_folders_sweep(p->data->path);
    }
    for (; why != SHORT_OF_NOTHING && p->checkpoints.count > 1; why = find_shortage(p, more)) {
        note_cut(p, why);
        lose_on_error(p, drop_checkpoint(p, 0, &e), &e);
    }
    return why;
}

/* The size is measured when it may have grown by a quarter of the margin, and from time to time: a
 * compaction of the store leaves files to the checkpoints. */
static bool is_measuring_due(const struct past *p)
{
    int64_t gap_ms = p->measured_number == p->data->last.number ? MEASURE_IDLE_MS : MEASURE_MS;
    return p->added_bytes + p->journal.written >= retention_margin(&p->keep) / 4 ||
           p->clock_ms - p->measured_ms >= gap_ms;
}

static void trim(struct past *p)
{
    struct error e;
    uint32_t place = 0;
    while ((place = retention_find_needless(&p->keep, &p->checkpoints, p->clock_ms)) <
           p->checkpoints.count) {
        lose_on_error(p, drop_checkpoint(p, place, &e), &e);
    }
    if (!is_kept(p)) {
        return;
    }
    if (is_measuring_due(p)) {
        measure(p);
    } else if (p->clock_ms - p->looked_ms < LOOK_MS) {
        return;
    }
    p->looked_ms = p->clock_ms;
    enum shortage why = cut(p, 0);
    if (why == SHORT_OF_DISK && is_kept(p)) {
        lose(p, "the disk is nearly full");
    } else if (why == SHORT_OF_KEEP_MAX && is_kept(p)) {
        note_cut(p, why);
        remove_all(p);
    }
}

/* --- checkpoints --- */

static int write_checkpoint(struct past *p, const struct past_moment *now,
                            enum checkpoint_cause cause, struct error *e)
{
    struct checkpoints *list = &p->checkpoints;
    const struct data_folder *d = p->data;
    struct checkpoint c = {p->index,
                           d->last.number,
                           p->time_ms,
                           now->clock_ms,
                           p->script,
                           d->store_id,
                           is_kept(p) ? cause : CHECKPOINT_BEGINNING};
    const struct checkpoint *same = is_kept(p) && newest(p)->number == c.number ? newest(p) : NULL;
    OWNED_BUFFER memory = {.max = PAST_RECORD_BYTES_MAX};
    now->save(now->context, &memory);
    int rc = journal_roll(&p->journal, e);
    rc = rc == 0 ? make_received(p, e) : rc;
    if (rc == 0 && same == NULL && c.number > 0 && p->usage.copy_bytes > COPY_BYTES_MAX) {
        rc = store_folder_begin_log(d->store, e);
    }
    rc = rc == 0 ? checkpoint_take(d->path, &c, d->store, same, buffer_slice(&memory), e) : rc;
    if (rc == 0) {
        list->items = memory_grow(list->items, (list->count + 1) * sizeof *list->items);
        list->items[list->count++] = c;
    }
    return rc;
}

static void take_checkpoint(struct past *p, const struct past_moment *now,
                            enum checkpoint_cause cause)
{
    struct error e;
    past_fork_folders_sweep(p->data->path);
    measure(p);
    uint64_t more = p->data->last.number > 0 ? p->usage.copy_bytes : 0;
    enum shortage why = cut(p, more);
    if (why != SHORT_OF_NOTHING && is_kept(p)) {
        note_cut(p, why);
        remove_all(p);
        why = find_shortage(p, more);
    }
    if (why != SHORT_OF_NOTHING) {
        lose(p, why == SHORT_OF_DISK ? "the disk is nearly full"
                                     : "one checkpoint is too large for keep_max; raise that");
        return;
    }
    lose_on_error(p, write_checkpoint(p, now, cause, &e), &e);
    if (is_kept(p)) {
        p->retry_ms = p->checkpoints.count > 1 ? 0 : p->retry_ms;
        measure(p);
        p->base_bytes = p->usage.bytes;
    }
}

static enum checkpoint_cause find_due(const struct past *p, const struct past_moment *now)
{
    if (!is_kept(p)) {
        bool is_time = now->clock_ms >= p->retry_at_ms || now->is_new_script;
        return is_time ? CHECKPOINT_BEGINNING : CHECKPOINT_NONE;
    }
    const struct checkpoint *c = newest(p);
    struct retention_growth since = {now->clock_ms - c->clock_ms, p->index - c->index,
                                     p->usage.bytes - p->base_bytes,
                                     p->data->last.number != c->number};
    return now->is_new_script && since.batches > 0 ? CHECKPOINT_SCRIPT
                                                   : retention_due(&p->keep, &since);
}

/* A script that may still be withdrawn does not lower the limit. */
bool past_tend(struct past *p, const struct past_moment *now)
{
    LOCKED(&p->lock);
    uint64_t bytes_max = p->keep.bytes_max;
    p->keep = now->keep;
    p->clock_ms = now->clock_ms;
    if (now->is_new_script && is_kept(p) && bytes_max > p->keep.bytes_max) {
        p->keep.bytes_max = bytes_max;
    }
    enum checkpoint_cause cause = p->keep.keep_ms > 0 ? find_due(p, now) : CHECKPOINT_NONE;
    if (cause != CHECKPOINT_NONE) {
        take_checkpoint(p, now, cause);
    }
    p->keep = now->keep;
    p->offer.is_open = false;
    p->is_recorded = is_kept(p) && p->keep.keep_ms > 0;
    return p->is_recorded;
}

/* Without a script the limits are not known; the job's next start applies them. */
void past_begin_note(struct past *p, struct past_batch *b)
{
    LOCKED(&p->lock);
    if (p->keep.bytes_max == 0) {
        p->keep = (struct retention){INT64_MAX / 4, INT64_MAX / 4};
    }
    p->offer.is_open = false;
    p->is_recorded = is_kept(p);
    b->is_note = b->is_stored = true;
    b->script = p->script;
}

/* --- records --- */

static void name_blob(struct past_batch *b, uint64_t name)
{
    char bytes[sizeof name];
    bytes_put_u64(bytes, name);
    if (b != NULL) {
        past_add(b, PAST_BLOB, 0, (struct slice){bytes, sizeof bytes});
    }
}

bool past_use_blob(struct past *p, struct past_batch *b, uint64_t name)
{
    LOCKED(&p->lock);
    if (p->is_recorded && !past_numbers_has(&p->journal.blobs, name)) {
        OWNED char *path = past_path(p->data->path, "blobs", name, "");
        if (access(path, F_OK) != 0) {
            return false;
        }
    }
    name_blob(b, name);
    return true;
}

uint64_t past_put_blob(struct past *p, struct past_batch *b, struct slice bytes)
{
    LOCKED(&p->lock);
    struct error e;
    uint64_t name = hash_bytes(bytes.data, bytes.size);
    if (p->is_recorded && bytes.size + retention_margin(&p->keep) > p->keep.bytes_max) {
        lose(p, "a table or an import is too large for keep_max; raise that");
    } else if (p->is_recorded && !past_numbers_has(&p->journal.blobs, name)) {
        lose_on_error(p, blob_write(p->data->path, name, bytes, &e), &e);
        p->added_bytes += bytes.size;
    }
    name_blob(b, name);
    return name;
}

void past_offer(struct past *p, struct past_batch *b, uint64_t input_bytes)
{
    LOCKED(&p->lock);
    struct error e;
    if (p->is_recorded) {
        b->index = p->index + 1;
        p->offer.is_open = true;
        p->offer.time_ms = b->time_ms;
        p->offer.script = b->script;
        p->added_bytes += input_bytes;
        lose_on_error(p, journal_offer(&p->journal, b, &e), &e);
    }
}

/* A batch that is not recorded ends the past. */
static void end_batch(struct past *p)
{
    if (!p->is_recorded && is_kept(p)) {
        remove_all(p);
    }
    if (!p->is_recorded) {
        p->time_ms = p->data->last.time_ms;
        p->script = 0;
    }
    p->index++;
    p->offer.is_open = false;
    trim(p);
}

void past_confirm(struct past *p)
{
    LOCKED(&p->lock);
    struct error e;
    p->is_recorded = p->is_recorded && p->offer.is_open;
    if (p->is_recorded) {
        p->time_ms = p->offer.time_ms;
        p->script = p->offer.script;
        lose_on_error(p, journal_confirm(&p->journal, &e), &e);
    }
    end_batch(p);
}

void past_add_committed(struct past *p, struct past_batch *b)
{
    LOCKED(&p->lock);
    struct error e;
    if (p->is_recorded) {
        b->index = p->index + 1;
        p->time_ms = b->time_ms;
        p->script = b->script;
        lose_on_error(p, journal_add(&p->journal, b, &e), &e);
    }
    end_batch(p);
}

uint64_t past_flush(struct past *p)
{
    if (p == NULL) {
        return 0;
    }
    LOCKED(&p->lock);
    struct error e;
    lose_on_error(p, journal_flush(&p->journal, &e), &e);
    return is_kept(p) ? p->index : 0;
}

struct past_figures past_figures(struct past *p)
{
    if (p == NULL) {
        return (struct past_figures){.is_kept = false};
    }
    LOCKED(&p->lock);
    struct past_figures f = {is_kept(p), p->usage.bytes, p->checkpoints.count, 0, 0,
                             p->drops,   p->cuts};
    if (f.is_kept) {
        f.first_batch = p->checkpoints.items[0].number + 1;
        f.span_ms = p->clock_ms - p->checkpoints.items[0].clock_ms;
    }
    return f;
}
