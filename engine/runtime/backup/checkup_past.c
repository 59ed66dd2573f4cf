#include <inttypes.h>

#include "base/memory.h"
#include "job/past/blob.h"
#include "job/past/checkpoint.h"
#include "job/past/journal.h"
#include "job/start/store_swap.h"
#include "pipeline/source/received/received_record.h"
#include "pipeline/source/received/receiver_scan.h"
#include "runtime/backup/checkup_steps.h"

#define TRIES 3 /* while a running job drops what is being read */

static int read_checkpoint(struct checkup *c, const struct checkpoint *point)
{
    if (point->number == 0) {
        return 0; /* it needs no store */
    }
    struct store_scratch s;
    OWNED char *store = text_format("past/checkpoints/%016" PRIx64 "/store", point->index);
    int rc = checkup_store_open(c, store, FOUND_PAST, &s);
    if (rc == 1 && s.data.last.number != point->number) {
        findings_add(c->findings, FOUND_PAST, store,
                     "it ends at batch %" PRIu64 " instead of %" PRIu64, s.data.last.number,
                     point->number);
    }
    store_scratch_end(&s);
    return rc < 0 ? rc : 0;
}

static int read_journal(struct checkup *c, uint64_t first, struct past_numbers *blobs)
{
    OWNED_JOURNAL r;
    const struct past_batch *b = NULL;
    int rc = 0;
    journal_reader_open(&r, c->path, first);
    while (rc == 0 && (rc = journal_next(&r, &b, NULL)) == 1) {
        journal_add_blobs(blobs, b);
        rc = progress_add(c->progress, 0, c->e);
    }
    if (rc != 0 && rc != MILL_ESTOPPED) {
        OWNED char *file =
            text_format("past/batches/%016" PRIx64 ".log", r.fd < 0 ? first : r.file);
        findings_add(c->findings, FOUND_PAST, file, "%s",
                     r.fd < 0 ? "it is missing" : "it is damaged, or the next file is missing");
    }
    return rc == MILL_ESTOPPED ? rc : 0;
}

static int read_blob(struct checkup *c, uint64_t name)
{
    OWNED_BUFFER bytes = {.max = SIZE_MAX / 2};
    int rc = name == 0 ? 0 : blob_read(c->path, name, &bytes, NULL);
    if (rc != 0) {
        OWNED char *file = text_format("past/blobs/%016" PRIx64, name);
        findings_add(c->findings, FOUND_PAST, file, "it is %s",
                     rc == MILL_ENOENT ? "missing" : "damaged");
    }
    return progress_add(c->progress, bytes.size, c->e);
}

static int read_file(struct checkup *c, const char *folder, const struct receiver_file *g)
{
    OWNED char *file = receiver_file_path(folder, g->start, g->text);
    OWNED char *path = text_path(c->path, file);
    struct disk_file in = {.fd = -1};
    struct received_walk w;
    struct received_record record;
    struct slice bytes;
    received_walk_init(&w);
    w.disk = &disk_real;
    w.key = c->findings->store_id;
    received_walk_begin(&w, &in, g->start, g->start, g->end);
    int opened = disk_open(&disk_real, path, DISK_READ, &in, NULL);
    int rc = opened == 0;
    while (rc == 1) {
        rc = received_walk_next(&w, &record, &bytes, NULL);
    }
    if (rc != 0) {
        findings_add(c->findings, FOUND_PAST, file, "it is damaged at byte %" PRIu64,
                     w.at - g->start);
    }
    received_walk_deinit(&w);
    disk_close(&disk_real, &in);
    return progress_add(c->progress, g->end - g->start, c->e);
}

static int read_received(void *context, const char *source)
{
    struct checkup *c = context;
    struct receiver_files files = {.count = 0};
    OWNED char *folder = text_path("past/received", source);
    OWNED char *path = text_path(c->path, folder);
    (void)receiver_files_find(&disk_real, path, &files, NULL);
    int rc = 0;
    for (uint32_t i = 0; i < files.count && rc == 0; i++) {
        rc = read_file(c, folder, files.items[i]);
    }
    receiver_files_deinit(&files);
    return rc;
}

static int read_all(struct checkup *c, const struct checkpoints *points)
{
    OWNED_NUMBERS blobs = {.count = 0};
    OWNED char *received = text_path(c->path, "past/received");
    int rc = 0;
    for (uint32_t i = 0; i < points->count && rc == 0; i++) {
        rc = read_checkpoint(c, &points->items[i]);
    }
    progress_begin(c->progress, "reading the past", 0);
    rc = rc == 0 ? read_journal(c, points->items[0].index + 1, &blobs) : rc;
    for (uint32_t i = 0; i < blobs.count && rc == 0; i++) {
        rc = read_blob(c, blobs.items[i]);
    }
    bool has_key = c->findings->store_id == points->items[0].store_id;
    if (rc == 0 && has_key &&
        disk_list(&disk_real, received, read_received, c, NULL) == MILL_ESTOPPED) {
        return MILL_ESTOPPED;
    }
    return rc;
}

static bool is_still_there(const struct checkup *c, const struct checkpoints *points)
{
    bool is_there = true;
    for (uint32_t i = 0; i < points->count && is_there; i++) {
        struct disk_entry entry;
        OWNED char *path = past_path(c->path, "checkpoints", points->items[i].index, "");
        is_there = disk_stat(&disk_real, path, &entry, NULL) == 0 && entry.exists;
    }
    return is_there;
}

/* Findings count only if the job has dropped no checkpoint meanwhile. @return 1: try again */
static int read_once(struct checkup *c)
{
    struct error why;
    struct checkpoints points;
    if (checkpoints_read(c->path, &points, &why) != 0) {
        findings_add(c->findings, FOUND_PAST, "past/checkpoints", "%s", why.message);
        return 0;
    }
    struct findings *all = c->findings;
    struct findings found = {.store_id = all->store_id};
    c->findings = &found;
    int rc = points.count == 0 ? 0 : read_all(c, &points);
    c->findings = all;
    rc =
        rc != MILL_ESTOPPED && (rc != 0 || found.count > 0) && !is_still_there(c, &points) ? 1 : rc;
    for (uint32_t i = 0; i < found.count && rc == 0; i++) {
        findings_add(all, FOUND_PAST, found.items[i].file, "%s", found.items[i].what);
    }
    findings_deinit(&found);
    checkpoints_clear(&points);
    return rc;
}

/* Skips a past that a decided repair will rewrite, or that an interrupted --fresh will remove. */
int checkup_past_read(struct checkup *c)
{
    bool is_fresh = disk_has(&disk_real, c->path, "FRESH", NULL) == 1;
    int rc = is_fresh || store_swap_is_decided(&disk_real, c->path) ? 0 : 1;
    for (int i = 0; i < TRIES && rc == 1; i++) {
        rc = read_once(c);
    }
    if (rc == 1) {
        findings_add(c->findings, FOUND_NOTE, "past",
                     "the job drops it faster than it can be read");
    }
    return rc == 1 ? 0 : rc;
}
