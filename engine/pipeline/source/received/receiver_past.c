#include "pipeline/source/received/receiver_past.h"

#include <errno.h>
#include <unistd.h>

#include "base/text.h"
#include "pipeline/source/joined_reader.h"
#include "pipeline/source/source_past.h"

/* The details of a block. */
struct wanted {
    uint16_t number;
    uint64_t key; /* of the log's checksums */
    uint64_t at;  /* in the log: a record at or before the block's first line... */
    uint64_t end; /* ...and the end of a record at or after its last line */
};

static struct receiver_finder *of(struct source_finder *f)
{
    return (struct receiver_finder *)f;
}

void receiver_past_describe(struct receiver_log *log, uint16_t number,
                            const struct source_block *block, struct buffer *details)
{
    (void)!bytes_add_u16(details, number);
    (void)!bytes_add_u64(details, receiver_log_options_of(log)->key);
    (void)!bytes_add_u64(details, receiver_log_find(log, block->start).at);
    (void)!bytes_add_u64(details, receiver_log_end(log));
}

/* Links the log's files in `logs`. Skips a file that was moved to the past or dropped meanwhile. */
static int link_folder(const struct receiver_finder *f, const char *logs, struct error *e)
{
    OWNED char *folder = text_format("%s/%u", logs, f->number);
    struct receiver_files found = {0};
    int rc = receiver_files_find(&disk_real, folder, &found, e);
    rc = rc == MILL_ENOENT ? 0 : rc;
    for (uint32_t i = 0; i < found.count && rc == 0; i++) {
        const struct receiver_file *g = found.items[i];
        OWNED char *from = receiver_file_path(folder, g->start, g->text);
        OWNED char *to = receiver_file_path(f->folder, g->start, g->text);
        if (link(from, to) != 0 && errno != EEXIST && errno != ENOENT) {
            rc = error_set_system(e, errno, "cannot make a link to %s", from);
        }
    }
    receiver_files_deinit(&found);
    return rc;
}

/* Links the job's folder before the past: files move in that direction, so no file is missed. */
static int link_log(struct receiver_finder *f, uint16_t number, struct error *e)
{
    const struct source_recorded *where = f->base.where;
    f->number = number;
    memory_free(f->folder);
    f->folder = text_format("%s/log-%u", where->scratch, number);
    receiver_files_deinit(&f->files);
    int rc = disk_make_folder(&disk_real, f->folder, e);
    rc = rc == 0 ? link_folder(f, where->received, e) : rc;
    rc = rc == 0 ? link_folder(f, where->kept, e) : rc;
    return rc == 0 ? receiver_files_find(&disk_real, f->folder, &f->files, e) : rc;
}

static bool has_all(const struct receiver_finder *f, const struct wanted *w)
{
    uint64_t at = w->at;
    for (uint32_t i = 0; i < f->files.count && f->number == w->number; i++) {
        const struct receiver_file *g = f->files.items[i];
        at = g->start <= at && at < g->end ? g->end : at;
    }
    return at >= w->end;
}

static int find(struct receiver_finder *f, const struct recorded_block *b, struct wanted *w,
                struct error *e)
{
    struct reader in = reader_of(b->first_details);
    w->number = reader_u16(&in);
    w->key = reader_u64(&in);
    w->at = reader_u64(&in);
    w->end = reader_u64(&in);
    if (!in.failed && b->details.size == b->first_details.size) {
        w->end = bytes_get_u64(b->details.data + b->details.size - sizeof w->end);
    }
    if (in.failed || w->at >= w->end || b->block.start == b->block.end) {
        return section_fail(e);
    }
    int rc = has_all(f, w) ? 0 : link_log(f, w->number, e);
    if (rc == 0 && !has_all(f, w)) {
        return error_set(e, MILL_ENOENT, "what %s received then is not kept any more",
                         b->block.partition_name);
    }
    return rc;
}

int receiver_past_open(struct source_finder *f, const struct source_options *o, struct error *e)
{
    return link_log(of(f), o->store_id, e);
}

void receiver_past_close(struct source_finder *f)
{
    memory_free(of(f)->folder);
    receiver_files_deinit(&of(f)->files);
}

int receiver_past_find(struct source_finder *f, const struct recorded_block *b, struct error *e)
{
    struct wanted w;
    return find(of(f), b, &w, e);
}

int receiver_past_take(struct source_finder *base, const struct recorded_block *b,
                       struct source_block *block, struct error *e)
{
    struct receiver_finder *f = of(base);
    struct wanted w;
    int rc = find(f, b, &w, e);
    if (rc != 0) {
        return rc;
    }
    struct receiver_log_options log = {
        .disk = &disk_real, .folder = f->folder, .name = block->partition_name, .key = w.key};
    bool joins = graph_joins_lines(block->graph);
    block->input = receiver_log_view(&log, &f->files, w.at, w.end);
    block->reader = joins ? &joined_receiver_reader : &receiver_reader;
    block->starts_a_record = block->starts_a_record || joins;
    return 0;
}

void receiver_past_give_back(struct source_finder *f, void *input)
{
    (void)f;
    receiver_log_close(input);
}
