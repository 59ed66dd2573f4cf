#include "connectors/files/output/old_parts.h"

#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/min_max.h"
#include "base/text.h"
#include "pipeline/data/sort.h"
#include "pipeline/flow/reject_outputs.h"
#include "pipeline/output/files/part.h"

#define BLOCK_BYTES ((uint64_t)4 * KIB)
#define STEP_MS_MIN 1000
#define ROOM_PARTS  16 /* a sweep for size frees one part in so many of bytes_max */
#define NO_EPOCH    UINT64_MAX
#define ANY_LEVELS  "*"

struct part_size {
    uint64_t epoch;
    uint64_t bytes;
    int64_t modified_ms;
};

struct sweep {
    struct old_parts *o;
    int64_t clock_ms;
    int64_t machine_ms;
    bool by_age;
    uint64_t kept_epochs[2]; /* parts of earlier epochs are removed; indexed by is_stale */
    uint64_t files;
    uint64_t bytes;
    struct part_size *sizes; /* only with bytes_max */
    uint32_t count;
    uint32_t capacity;
    uint64_t removed;
    uint64_t lines; /* of the rejects that were removed */
    struct error failure;
};

static bool has_limit(const struct old_parts *o)
{
    return o->keep_ms > 0 || o->bytes_max > 0;
}

static uint64_t space_of(const struct old_parts *o, uint64_t bytes)
{
    return o->counts_blocks ? (bytes + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES : bytes;
}

/* --- the folder's own parts --- */

/* A copy that somebody has made, such as part-...json.bak, is not a part. */
static bool has_own_ending(const char *name)
{
    const char *dot = strchr(name, '.');
    const char *number = strrchr(name, '-') + 1;
    if (dot == NULL || number + strspn(number, "0123456789") != dot) {
        return false;
    }
    const char *rest = dot + 1 + strcspn(dot + 1, ".~ ");
    return *rest == '\0' || strcmp(rest, ".gz") == 0 || strcmp(rest, ".zst") == 0;
}

/* Rejects of an earlier store are the oldest: their epoch is 0.
 * @return NO_EPOCH: the file is not ours to remove */
static uint64_t epoch_of(const struct old_parts *o, const char *name)
{
    char store8[STORE8_BYTES + 1];
    uint64_t epoch = 0;
    if (!target_parse_part(name, store8, &epoch) || !has_own_ending(name)) {
        return NO_EPOCH;
    }
    return strcmp(store8, o->target->store8) == 0 ? epoch : o->has_rejects ? 0 : NO_EPOCH;
}

static int find_hidden(void *context, const char *name)
{
    (void)context;
    return text_starts_with(name, HIDDEN_PREFIX);
}

/* A subfolder with a hidden folder belongs to another output.
 * @param levels  what is left of partition_levels in the file's folder
 * @return what is left of them inside the file; NULL: it is not a partition */
static const char *enter_partition(const struct disk_cursor *file, const char *levels)
{
    bool is_any = strcmp(levels, ANY_LEVELS) == 0;
    size_t size = strcspn(levels, "/");
    bool has_name = is_any ? strchr(file->name, '=') != NULL
                           : size > 0 && strncmp(file->name, levels, size) == 0;
    if (!has_name || disk_list(file->disk, file->path, find_hidden, NULL, NULL) != 0) {
        return NULL;
    }
    return is_any ? levels : levels + size + 1;
}

/* --- which parts go --- */

/* After --publish-again, a remote folder may have later epochs than the one just published. They
 * are from before the restore, so their numbers order them only among themselves. */
static bool is_stale(const struct old_parts *o, uint64_t epoch)
{
    return o->last_epoch != 0 && epoch > o->last_epoch;
}

static bool goes(const struct sweep *s, uint64_t epoch)
{
    return epoch < s->kept_epochs[is_stale(s->o, epoch)];
}

static bool is_old(const struct sweep *s, const char *path, uint64_t epoch)
{
    const struct old_parts *o = s->o;
    if (o->first_epoch != 0 && epoch >= o->first_epoch && epoch <= o->last_epoch) {
        return epoch <= o->expired_epoch;
    }
    struct disk_entry entry;
    if (disk_stat(o->target->disk, path, &entry, NULL) != 0) {
        return false;
    }
    /* A remote folder may have a part of this run whose sending has failed after the rename. */
    bool is_earlier = entry.modified_ms <= o->first_machine_ms || entry.modified_ms > s->machine_ms;
    int64_t now_ms = min_i64(s->machine_ms, o->first_machine_ms + s->clock_ms - o->first_clock_ms);
    return !entry.exists || (is_earlier && o->are_earlier_old) ||
           (entry.modified_ms > 0 && now_ms - entry.modified_ms >= o->keep_ms);
}

static void add_size(struct sweep *s, const char *path, uint64_t epoch)
{
    struct disk_entry entry;
    if (disk_stat(s->o->target->disk, path, &entry, NULL) == 0 && entry.exists) {
        s->sizes = memory_room(s->sizes, s->count, &s->capacity, sizeof *s->sizes);
        s->sizes[s->count] =
            (struct part_size){epoch, space_of(s->o, entry.size), entry.modified_ms};
        s->bytes += s->sizes[s->count++].bytes;
    }
}

/* A part that is too young protects all later ones, whatever a wrong clock has made of them. */
static void survey(struct sweep *s, const char *folder, const char *levels)
{
    FOR_EACH_FILE (file, s->o->target->disk, folder, NULL, NULL) {
        uint64_t epoch = epoch_of(s->o, file.name);
        if (epoch == NO_EPOCH) {
            const char *inner = enter_partition(&file, levels);
            if (inner != NULL) {
                survey(s, file.path, inner);
            }
            continue;
        }
        s->files++;
        if (goes(s, epoch) && !is_old(s, file.path, epoch)) {
            s->kept_epochs[is_stale(s->o, epoch)] = epoch;
        }
        if (s->o->bytes_max > 0) {
            add_size(s, file.path, epoch);
        }
    }
}

/* An epoch's newest part comes first: after a restore, the epoch may have stale parts too. */
static int compare_parts(const void *left, const void *right)
{
    const struct part_size *a = left;
    const struct part_size *b = right;
    return a->epoch != b->epoch
               ? (a->epoch > b->epoch) - (a->epoch < b->epoch)
               : (a->modified_ms < b->modified_ms) - (a->modified_ms > b->modified_ms);
}

/* Whether to look at a stale part before one of the others. */
static bool comes_before(const struct sweep *s, const struct part_size *stale,
                         const struct part_size *other)
{
    return goes(s, stale->epoch) ||
           (!goes(s, other->epoch) && stale->modified_ms < other->modified_ms);
}

/* Merges the stale parts and the others by their times, each in the order of their epochs. */
static void make_room(struct sweep *s)
{
    const struct old_parts *o = s->o;
    uint64_t wanted = o->bytes_max - (s->bytes > o->bytes_max ? o->bytes_max / ROOM_PARTS : 0);
    sort_array(s->sizes, s->count, sizeof *s->sizes, compare_parts);
    uint32_t end = 0; /* of the parts that are not stale */
    while (end < s->count && !is_stale(o, s->sizes[end].epoch)) {
        end++;
    }
    for (uint32_t next = 0, stale = end; next < end;) {
        bool takes_stale = stale < s->count && comes_before(s, &s->sizes[stale], &s->sizes[next]);
        const struct part_size *p = &s->sizes[takes_stale ? stale++ : next++];
        if (!goes(s, p->epoch)) {
            if (s->bytes <= wanted || p->epoch == s->sizes[end - 1].epoch) {
                return;
            }
            s->kept_epochs[takes_stale] = p->epoch + 1;
        }
        s->bytes -= p->bytes;
    }
}

/* --- removing --- */

static int count_lines(void *context, struct slice bytes, struct error *e)
{
    (void)e;
    for (size_t i = 0; i < bytes.size; i++) {
        *(uint64_t *)context += bytes.data[i] == '\n';
    }
    return 0;
}

static void remove_part(struct sweep *s, const char *path)
{
    const struct disk *disk = s->o->target->disk;
    uint64_t lines = 0;
    if (s->o->has_rejects) {
        (void)file_pieces_each(disk, path, count_lines, &lines, NULL);
    }
    if (disk_remove(disk, path, &s->failure) == 0) {
        s->removed++;
        s->lines += lines;
    }
}

static void remove_parts(struct sweep *s, const char *folder, const char *levels)
{
    FOR_EACH_FILE (file, s->o->target->disk, folder, NULL, NULL) {
        uint64_t epoch = epoch_of(s->o, file.name);
        uint64_t before = s->removed;
        const char *inner = epoch == NO_EPOCH ? enter_partition(&file, levels) : NULL;
        if (goes(s, epoch)) {
            remove_part(s, file.path);
        } else if (inner != NULL) {
            remove_parts(s, file.path, inner);
            if (s->removed > before && disk_has_any(file.disk, file.path, NULL) == 0) {
                (void)disk_remove_folder(file.disk, file.path, NULL);
            }
        }
    }
}

void old_parts_note_dropped(const struct old_parts *o, uint64_t rows)
{
    bool is_late = o->output->number == REJECT_OUTPUTS_LATE_NUMBER;
    if (rows > 0) {
        (void)figures_add(&o->output->figures,
                          is_late ? "dropped_late_records" : "dropped_dead_letters", (double)rows);
    }
}

static void report(const struct sweep *s)
{
    const struct old_parts *o = s->o;
    const char *label = o->output->graph->label;
    if (s->failure.code != 0) {
        OWNED char *topic = text_format("old parts of %s", o->target->folder);
        log_warn_once(topic, "%s: old files stay: %s", label, s->failure.message);
    }
    if (s->removed > 0 && o->has_rejects) {
        log_warn("%s have more than %" PRIu64 " MiB: the oldest %" PRIu64
                 " files of %s were removed",
                 label, (uint64_t)(o->bytes_max / MIB), s->removed, o->target->folder);
        old_parts_note_dropped(o, s->lines);
    } else if (s->removed > 0) {
        (void)figures_add(&o->output->figures, "expired_files", (double)s->removed);
    }
}

/* --- sweeps --- */

/* The clock stands still while no epoch runs, and publishing may go on meanwhile. So a time is
 * given only to the parts that the previous sweep has seen. */
static void stamp(struct old_parts *o, int64_t clock_ms)
{
    uint32_t passed = 0;
    while (passed < o->stamp_count && clock_ms - o->stamps[passed].clock_ms >= o->keep_ms) {
        o->are_earlier_old = o->stamps[passed].has_earlier;
        o->expired_epoch = o->stamps[passed++].epoch;
    }
    o->stamp_count -= passed;
    memmove(o->stamps, o->stamps + passed, o->stamp_count * sizeof *o->stamps);
    if (o->stamp_count < sizeof o->stamps / sizeof *o->stamps) {
        o->stamps[o->stamp_count++] =
            (struct parts_stamp){o->was_stamped, o->swept_epoch, clock_ms};
    }
    o->was_stamped = true;
    o->swept_epoch = o->last_epoch;
    o->due_ms = clock_ms + max_i64(o->keep_ms / OLD_PARTS_STEPS, STEP_MS_MIN);
}

static void sweep_if_due(struct old_parts *o)
{
    struct sweep s = {.o = o, .machine_ms = clock_now_ms(&clock_machine)};
    s.by_age = o->has_clock && o->clock_ms >= o->due_ms;
    s.clock_ms = o->clock_ms;
    bool by_size = o->bytes_max > 0 && (!o->was_swept || o->bytes > o->bytes_max);
    if (!(s.by_age || by_size) || o->output->keeps_all) {
        return;
    }
    if (s.by_age) {
        stamp(o, s.clock_ms);
        s.kept_epochs[0] = s.kept_epochs[1] = NO_EPOCH;
    }
    survey(&s, o->target->folder, o->levels);
    make_room(&s);
    if ((s.kept_epochs[0] > 0 || s.kept_epochs[1] > 0) && s.files > 0) {
        remove_parts(&s, o->target->folder, o->levels);
    }
    report(&s);
    o->was_swept = true;
    o->files = s.files - min_u64(s.files, s.removed);
    o->bytes = s.bytes;
    o->due_ms = o->files == 0 ? INT64_MAX : o->due_ms; /* an empty folder lets the job rest */
    memory_free(s.sizes);
}

void old_parts_open(struct old_parts *o, struct output *output, const struct target *target)
{
    const struct settings *settings = &output->graph->settings;
    const char *levels = settings_text(settings, "partition_levels");
    *o = (struct old_parts){
        .levels = levels != NULL ? levels : "",
        .output = output,
        .target = target,
        .keep_ms = (int64_t)settings_count_or_zero(settings, "keep_ms"),
        .bytes_max = settings_count_or_zero(settings, "bytes_max"),
        .counts_blocks = settings_flag(settings, "counts_blocks"),
        .has_rejects = settings_flag(settings, "in_data_folder"),
        .due_ms = INT64_MIN,
    };
    pthread_mutex_init(&o->lock, NULL);
}

void old_parts_close(struct old_parts *o)
{
    if (o->output != NULL) {
        pthread_mutex_destroy(&o->lock);
    }
}

void old_parts_see_time(struct old_parts *o, int64_t clock_ms)
{
    if (o->keep_ms == 0) {
        return;
    }
    o->clock_ms = clock_ms;
    if (!o->has_clock) {
        o->first_clock_ms = clock_ms;
        o->first_machine_ms = clock_now_ms(&clock_machine);
        o->has_clock = true;
    }
}

bool old_parts_are_due(const struct old_parts *o, int64_t clock_ms)
{
    return o->keep_ms > 0 && clock_ms >= o->due_ms;
}

void old_parts_expire(struct old_parts *o)
{
    if (pthread_mutex_trylock(&o->lock) == 0) {
        sweep_if_due(o);
        pthread_mutex_unlock(&o->lock);
    }
}

uint64_t old_parts_limit(const struct old_parts *o, struct rows_reader *rows)
{
    uint64_t count = rows->row_count;
    if (o->has_rejects && o->bytes_max > 0 && !o->output->keeps_all) {
        rows_reader_limit(rows, o->bytes_max);
    }
    return count - rows->row_count;
}

void old_parts_count(struct old_parts *o, uint64_t part_bytes)
{
    o->files++;
    o->bytes += space_of(o, part_bytes);
}

void old_parts_published(struct old_parts *o, uint64_t epoch)
{
    if (has_limit(o)) {
        o->first_epoch = o->first_epoch == 0 ? epoch : o->first_epoch;
        o->last_epoch = epoch;
        o->due_ms = o->due_ms == INT64_MAX ? INT64_MIN : o->due_ms;
        sweep_if_due(o);
    }
}

bool old_parts_are_fewer(const struct old_parts *o, uint64_t count)
{
    return has_limit(o) && o->files < count;
}
