#include "connectors/files/source/again/file_earlier.h"

#include "base/min_max.h"
#include "base/text.h"
#include "connectors/files/source/again/file_past.h"

/* The search for the first record gives up after so many headers, comments and bad lines. */
#define FIRST_SCANS_MAX 256

static struct file_earlier *of(struct source_earlier *x)
{
    return (struct file_earlier *)x;
}

/* @return it borrows from `x`, until the next call */
static struct recorded_block describe(struct file_earlier *x, const struct known_file *f,
                                      uint64_t start, uint64_t end)
{
    const struct graph_source *graph = x->base.finder->graph;
    buffer_clear(&x->details);
    if (x->add_details != NULL) {
        x->add_details(f, &x->details);
    }
    file_past_describe_known(f, graph, &x->details);
    memory_free(x->path);
    x->path = text_path(graph->target, f->name);
    return (struct recorded_block){
        .block = {.partition = f->serial,
                  .partition_name = x->path,
                  .start = start,
                  .end = end,
                  .limit = f->offset,
                  .bytes = end - start,
                  .starts_a_record = x->is_border,
                  .takes_unfinished = true,
                  .graph = graph},
        .next = f->offset,
        .details = buffer_slice(&x->details),
        .is_earlier = true,
    };
}

/* --- what is missing --- */

/* If a replaced object is still the beginning of its key, the next version gives its records. */
static int look_for(struct file_earlier *x, struct known_file *f, struct file_losses *gone,
                    struct error *e)
{
    struct recorded_block whole = describe(x, f, 0, f->offset);
    struct error why = {0};
    int rc = x->base.kind->find(x->base.finder, &whole, &why);
    if (rc == MILL_ENOENT) {
        file_losses_add(gone, f, f->offset);
    } else if (rc != 0) {
        return error_set(e, rc, "%s", why.message);
    }
    bool is_replaced = (f->flags & (FILE_OBJECT | FILE_RETIRED)) == (FILE_OBJECT | FILE_RETIRED);
    f->offset = rc == 0 && !is_replaced ? f->offset : 0;
    return 0;
}

static void say_missing(struct source_earlier *x, const struct file_losses *gone)
{
    const char *target = x->finder->graph->target;
    OWNED char *folder = text_format("%s%s", target, text_ends_with(target, "/") ? "" : "/");
    struct earlier_amount files = earlier_count(gone->files, "file", "files");
    struct earlier_amount bytes = earlier_bytes(gone->bytes);
    if (gone->files > 0) {
        earlier_miss(x, text_format("%s of %s with %s %s gone", files.text, folder, bytes.text,
                                    earlier_verb(gone->files)));
    } else if (gone->bytes > 0) {
        earlier_miss(x, text_format("%s of the files of %s %s gone", bytes.text, folder,
                                    earlier_verb(gone->bytes)));
    }
    if (gone->uncounted > 0) {
        files = earlier_count(gone->uncounted, "file", "files");
        earlier_miss(x, text_format("%s of %s " EARLIER_UNCOUNTED, files.text, folder));
    }
}

/* @return the file whose blocks come next; NULL: there are no more */
static const struct known_file *current(struct file_earlier *x)
{
    while (x->index < x->registry.count && x->at >= x->registry.files[x->index].offset) {
        x->index++;
        x->at = 0;
        x->is_border = true;
    }
    return x->index < x->registry.count ? &x->registry.files[x->index] : NULL;
}

int file_earlier_open(struct source_earlier *base, struct store *store, uint16_t store_id,
                      struct error *e)
{
    struct file_earlier *x = of(base);
    buffer_init(&x->details, (size_t)2 * FILE_RECORD_BYTES_MAX);
    x->is_border = true;
    int rc = file_registry_load(&x->registry, store_id, store, e);
    struct file_losses gone = x->registry.source.lost;
    for (uint32_t i = 0; i < x->registry.count && rc == 0; i++) {
        struct known_file *f = &x->registry.files[i];
        rc = f->offset > 0 ? look_for(x, f, &gone, e) : 0;
    }
    say_missing(base, &gone);
    const struct known_file *oldest = current(x);
    base->has_gap = oldest != NULL && gone.serial_end > oldest->serial;
    return rc;
}

/* --- sections --- */

/**
 * Finds the first border that is not before `end`.
 * @param start       a border before `end`
 * @param is_wanted   also in a text that can be cut anywhere
 * @return 1: `end` was moved there; 0: it stays; or an error
 */
static int find_border(struct file_earlier *x, uint64_t start, uint64_t *end, bool is_wanted,
                       struct error *e)
{
    const struct source_past_ops *kind = x->base.kind;
    struct recorded_block b = describe(x, current(x), start, *end);
    struct source_block block = b.block;
    int rc = kind->take(x->base.finder, &b, &block, e);
    if (rc != 0) {
        return rc;
    }
    bool reads = is_wanted || block.is_stream;
    rc = reads ? record_scan_read(&x->scan, &block, end, e) : 0;
    kind->give_back(x->base.finder, block.input);
    return rc == 0 ? reads : rc;
}

static void add_block(struct file_earlier *x, uint64_t end, bool is_border)
{
    earlier_add(&x->base, describe(x, current(x), x->at, end));
    x->at = end;
    x->is_border = is_border;
}

static bool seeks_first(const struct file_earlier *x)
{
    return !x->scan.has_record && x->scan_count < FIRST_SCANS_MAX;
}

/* Adds the file up to the end of its first record. */
static int add_first(struct file_earlier *x, const struct known_file *f, struct error *e)
{
    uint64_t end = 0;
    while (end < f->offset && seeks_first(x)) {
        uint64_t start = end++;
        int rc = find_border(x, start, &end, true, e);
        if (rc < 0) {
            return rc;
        }
        x->scan_count++;
    }
    add_block(x, end, true);
    return 0;
}

/* Such a file is unpacked or fetched whenever the finder comes back to it. */
static bool is_copied(const struct known_file *f)
{
    return (f->flags & (FILE_PACKED | FILE_OBJECT)) != 0;
}

/* Lines are cut anywhere. A stream has one block in a section, which ends at a border. */
static int add_part(struct file_earlier *x, const struct known_file *f, struct error *e)
{
    uint64_t end = x->at + min_u64(f->offset - x->at, x->base.room);
    uint64_t block_end = min_u64(end, x->at + LIMIT_BLOCK_BYTES);
    if (x->is_border && end == f->offset && (block_end == end || is_copied(f))) {
        add_block(x, end, true);
        return 0;
    }
    uint64_t first_end = x->at + 1;
    int is_stream = x->is_border ? find_border(x, x->at, &first_end, false, e) : 0;
    int rc = is_stream == 1 && end < f->offset ? find_border(x, x->at, &end, true, e) : is_stream;
    if (rc >= 0) {
        add_block(x, is_stream == 1 ? end : block_end, is_stream == 1);
    }
    return rc < 0 ? rc : 0;
}

static bool takes(const struct file_earlier *x, const struct known_file *f)
{
    if (x->base.is_first) {
        return seeks_first(x);
    }
    bool is_cut = x->at == 0 && is_copied(f) && f->offset > x->base.room;
    return !earlier_is_full(&x->base) && !(is_cut && x->base.section.block_count > 0);
}

int file_earlier_fill(struct source_earlier *base, struct error *e)
{
    struct file_earlier *x = of(base);
    int rc = 0;
    for (const struct known_file *f; rc == 0 && (f = current(x)) != NULL && takes(x, f);) {
        rc = base->is_first ? add_first(x, f, e) : add_part(x, f, e);
    }
    return rc;
}

void file_earlier_close(struct source_earlier *base)
{
    struct file_earlier *x = of(base);
    file_registry_deinit(&x->registry);
    record_scan_deinit(&x->scan);
    buffer_deinit(&x->details);
    memory_free(x->path);
}

const struct source_earlier_ops file_earlier_ops = {
    .size = sizeof(struct file_earlier),
    .open = file_earlier_open,
    .fill = file_earlier_fill,
    .close = file_earlier_close,
};
