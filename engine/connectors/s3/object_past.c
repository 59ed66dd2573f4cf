#include "connectors/s3/object_past.h"

#include <string.h>
#include <unistd.h>

#include "base/backoff.h"
#include "connectors/files/source/again/file_earlier.h"
#include "connectors/s3/object_list.h"
#include "pipeline/source/source_past.h"

#define TRIES       6
#define WAIT_MS_MIN 100
#define WAIT_MS_MAX 900

struct wanted {
    char key[S3_KEY_BYTES_MAX + 1];
    int64_t version;
    uint64_t size;
    int64_t mtime_ns;
    uint64_t sum;
    struct recorded_block as_file;
};

static struct object_finder *of(struct source_finder *f)
{
    return (struct object_finder *)f;
}

static void add_object(const struct known_file *known, struct buffer *details)
{
    (void)!bytes_add_string(details, known->name, strlen(known->name));
    (void)!bytes_add_u64(details, (uint64_t)known->identity.birth_ns);
    (void)!bytes_add_u64(details, known->size);
    (void)!bytes_add_u64(details, (uint64_t)known->mtime_ns);
    (void)!bytes_add_u64(details, known->identity.device);
}

void object_past_describe(const struct known_file *known, const struct source_block *block,
                          const struct source_done *done, struct buffer *details)
{
    add_object(known, details);
    file_past_describe(known, block, done, details);
}

static int read_details(const struct recorded_block *b, struct wanted *w, struct error *e)
{
    struct reader in = reader_of(b->details);
    struct slice key = reader_string(&in);
    *w = (struct wanted){.version = (int64_t)reader_u64(&in), .as_file = *b};
    w->size = reader_u64(&in);
    w->mtime_ns = (int64_t)reader_u64(&in);
    w->sum = reader_u64(&in);
    if (in.failed || key.size > S3_KEY_BYTES_MAX) {
        return section_fail(e);
    }
    memcpy(w->key, key.data, key.size);
    size_t left = reader_left(&in);
    w->as_file.details = (struct slice){b->details.data + b->details.size - left, left};
    return 0;
}

/* Workers that still read the copy have it open. */
static void forget_copy(struct object_finder *f)
{
    object_copy_remove(&f->copy);
    file_past_close(&f->files.base);
    f->files = (struct file_finder){.lines.reading = f->files.lines.reading};
}

static int fetch_patiently(struct object_finder *f, struct error *e)
{
    for (uint32_t failures = 0;;) {
        uint64_t before = f->copy.fetched;
        int rc = object_copy_fetch(&f->copy, f->client, NULL, e);
        failures = f->copy.fetched > before ? 1 : failures + 1;
        if (rc != MILL_EDOWN || failures == TRIES) {
            return rc;
        }
        usleep(1000 * backoff_ms(WAIT_MS_MIN, WAIT_MS_MAX, failures - 1, backoff_random()));
    }
}

static int fetch(struct object_finder *f, const struct wanted *w, struct error *e)
{
    if (f->copy.path != NULL && f->copy.sum == w->sum && f->copy.mtime_ns == w->mtime_ns) {
        return 0;
    }
    forget_copy(f);
    f->copy = (struct object_copy){
        .key = memory_text(w->key),
        .path = object_copy_make_path(f->base.where->scratch),
        .size = w->size,
        .mtime_ns = w->mtime_ns,
    };
    struct error why;
    int rc = fetch_patiently(f, &why);
    if (rc == MILL_ENOENT || (rc == 0 && f->copy.sum != w->sum)) {
        rc = error_set(&why, MILL_ENOENT, "%s was removed or replaced after the job had read it",
                       w->as_file.block.partition_name);
    }
    if (rc != 0) {
        forget_copy(f);
        return error_set(e, rc == MILL_ENOENT ? rc : MILL_EFAILED, "%s", why.message);
    }
    return 0;
}

int object_past_open(struct source_finder *f, const struct source_options *o, struct error *e)
{
    int rc = file_past_open(&of(f)->files.base, o, e);
    return rc == 0 ? s3_open(&of(f)->client, o->graph->target, &o->graph->settings, NULL, e) : rc;
}

void object_past_close(struct source_finder *f)
{
    forget_copy(of(f));
    s3_close(of(f)->client);
}

int object_past_find(struct source_finder *base, const struct recorded_block *b, struct error *e)
{
    struct object_finder *f = of(base);
    struct wanted w;
    int rc = read_details(b, &w, e);
    if (rc != 0 || f->client == NULL || (f->was_found && f->partition == b->block.partition)) {
        return rc;
    }
    struct s3_object now;
    struct error why; /* ignored: fetching reports a lasting error */
    if (s3_head(f->client, w.key, &now, &why) != 0 || object_version(w.key, &now) != w.version) {
        rc = fetch(f, &w, e);
    }
    f->partition = b->block.partition;
    f->was_found = rc == 0;
    return rc;
}

int object_past_take(struct source_finder *base, const struct recorded_block *b,
                     struct source_block *block, struct error *e)
{
    struct object_finder *f = of(base);
    struct wanted w;
    int rc = read_details(b, &w, e);
    rc = rc == 0 ? fetch(f, &w, e) : rc;
    f->partition = b->block.partition;
    f->was_found = rc == 0;
    f->files.base = f->base;
    f->files.copy = f->copy.path;
    return rc == 0 ? file_past_take(&f->files.base, &w.as_file, block, e) : rc;
}

uint64_t object_past_find_line(struct source_finder *base, const struct reason_location *at,
                               uint64_t bytes_max)
{
    struct object_finder *f = of(base);
    struct reason_location in_copy = *at;
    in_copy.name = f->copy.path;
    bool has_copy = f->copy.path != NULL && f->partition == at->partition;
    return has_copy ? file_past_find_line(&f->files.base, &in_copy, bytes_max) : 0;
}

/* --- earlier input --- */

static int open_earlier(struct source_earlier *x, struct store *store, uint16_t store_id,
                        struct error *e)
{
    ((struct file_earlier *)x)->add_details = add_object;
    return file_earlier_open(x, store, store_id, e);
}

const struct source_earlier_ops object_earlier_ops = {
    .size = sizeof(struct file_earlier),
    .open = open_earlier,
    .fill = file_earlier_fill,
    .close = file_earlier_close,
};
