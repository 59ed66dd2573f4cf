#include "connectors/files/source/file_plan.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/min_max.h"
#include "base/search.h"
#include "pipeline/source/joined_reader.h"

#define OPEN_FILES_MAX 64

/* A checksum would slow down a job that reads whole files as fast as it can. So an unchanging file
 * with this much to read is later recognized by its time (again/file_past.h). */
#define UNSUMMED_BYTES_MIN (2 * (uint64_t)LIMIT_BLOCK_BYTES)

void file_plan_deinit(struct file_plan *p)
{
    file_plan_clear(p);
    memory_free(p->ranges);
    *p = (struct file_plan){0};
}

static void forget(struct file_range *range)
{
    memory_free(range->path);
    input_file_close(range->file);
}

void file_plan_clear(struct file_plan *p)
{
    for (uint32_t i = 0; i < p->count; i++) {
        forget(&p->ranges[i]);
    }
    p->count = 0;
    p->has_more = false;
    p->is_rerun = false;
    p->cursor = 0;
    p->bytes = 0;
    p->sequence = 0;
    p->in_flight = 0;
}

static struct file_range *append(struct file_plan *p)
{
    p->ranges = memory_room(p->ranges, p->count, &p->capacity, sizeof *p->ranges);
    return &p->ranges[p->count++];
}

/* Returns how many bytes of the file the plan takes. A packed file is never split. */
static uint64_t share_of(const struct file_plan *p, const struct known_file *f)
{
    uint64_t unread = known_file_unread(f);
    return (f->flags & FILE_PACKED) != 0 ? unread : min_u64(unread, p->bytes_max - p->bytes);
}

static void set_share(struct file_plan *p, struct file_range *range, const struct known_file *f,
                      uint64_t share)
{
    range->is_packed = (f->flags & FILE_PACKED) != 0;
    range->end = range->is_packed ? UINT64_MAX : range->start + share;
    range->share = share;
    p->bytes += share;
}

bool file_plan_add(struct file_plan *p, const struct known_file *f)
{
    uint64_t share = share_of(p, f);
    if (share == 0) {
        return false;
    }
    struct file_range *range = append(p);
    *range = (struct file_range){
        .serial = f->serial,
        .takes_unfinished = f->is_still,
        .start = f->offset,
        .at = f->offset,
        .limit = f->size,
    };
    set_share(p, range, f, share);
    return true;
}

bool file_plan_change(struct file_plan *p, const struct known_file *f)
{
    struct file_range *range = file_plan_current(p);
    check(range != NULL && range->at == range->start);
    p->bytes -= range->share;
    set_share(p, range, f, share_of(p, f));
    return range->share > 0;
}

bool file_plan_more(struct file_plan *p, const struct file_registry *r)
{
    const struct file_backlog *b = &r->backlog;
    uint32_t count = 0;
    while (p->has_more && (p->ranges_max == 0 || count < p->ranges_max)) {
        p->has_more = p->next < b->files.count && p->bytes < p->bytes_max;
        count += p->has_more && file_plan_add(p, &r->files[b->files.items[p->next++]]);
    }
    return count > 0;
}

void file_plan_make(struct file_plan *p, struct file_registry *r, uint64_t bytes_max)
{
    struct file_backlog *b = &r->backlog;
    file_plan_clear(p);
    p->bytes_max = bytes_max;
    p->has_more = !file_backlog_is_empty(b, r->files);
    p->next = b->from;
    (void)file_plan_more(p, r);
}

struct file_range *file_plan_current(struct file_plan *p)
{
    while (p->cursor < p->count && p->ranges[p->cursor].at >= p->ranges[p->cursor].end) {
        p->cursor++;
    }
    return p->cursor < p->count ? &p->ranges[p->cursor] : NULL;
}

bool file_plan_is_through(const struct file_plan *p)
{
    for (uint32_t i = p->cursor; i < p->count; i++) {
        if (p->ranges[i].at < p->ranges[i].end) {
            return false;
        }
    }
    return !p->has_more;
}

struct file_range *file_plan_find(const struct file_plan *p, uint64_t serial)
{
    uint32_t low = SEARCH_COUNT(i, p->count, p->ranges[i].serial < serial);
    return low < p->count && p->ranges[low].serial == serial ? &p->ranges[low] : NULL;
}

bool file_range_is_unfinished(const struct file_range *range, const struct known_file *known)
{
    bool is_left = range->is_packed ? known->is_live && known->packed_size < range->limit
                                    : known->offset < range->at;
    return range->at != range->start && is_left;
}

void file_plan_drop(struct file_plan *p)
{
    struct file_range *range = file_plan_current(p);
    check(range != NULL && range->at == range->start);
    range->end = range->at;
    p->bytes -= range->share;
    range->share = 0;
}

static uint64_t block_end(const struct file_range *range)
{
    if (range->is_packed || range->is_stream) {
        return range->end;
    }
    uint64_t boundary = (range->at / LIMIT_BLOCK_BYTES + 1) * LIMIT_BLOCK_BYTES;
    return boundary < range->end ? boundary : range->end;
}

/* Files stay open until the epoch is committed, because a rerun may find them removed. If there are
 * too many, only the files that are being read stay open. */
static void close_if_many(const struct file_plan *p, struct file_range *range)
{
    if (p->count > OPEN_FILES_MAX && range->in_flight == 0 && range->at >= range->limit) {
        input_file_close(range->file);
        range->file = NULL;
    }
}

void file_plan_peek(struct file_plan *p, uint32_t source, struct source_block *block)
{
    const struct file_range *range = file_plan_current(p);
    check(range != NULL && range->file != NULL);
    bool is_bulk = range->takes_unfinished && !range->is_packed &&
                   range->limit - range->start >= UNSUMMED_BYTES_MIN;
    *block = (struct source_block){
        .source = source,
        .order = SOURCE_ORDER(source, p->sequence),
        .partition = range->serial,
        .partition_name = range->path,
        .reader =
            p->graph != NULL && graph_joins_lines(p->graph) ? &joined_file_reader : &file_reader,
        .input = range->file,
        .start = range->at,
        .end = block_end(range),
        .limit = range->is_packed ? UINT64_MAX : range->limit,
        .bytes = range->is_packed ? range->share : block_end(range) - range->at,
        .starts_a_record = range->at == range->start,
        .takes_unfinished = range->takes_unfinished,
        .is_stream = range->is_stream,
        .is_summed = p->is_noted && !is_bulk,
        .graph = p->graph,
    };
}

void file_plan_take(struct file_plan *p, const struct source_block *block)
{
    struct file_range *range = file_plan_current(p);
    check(range != NULL && range->serial == block->partition && range->at == block->start);
    range->at = block->end;
    range->in_flight++;
    p->sequence++;
    p->in_flight++;
}

static void shorten(struct file_plan *p, struct file_range *range, uint64_t end)
{
    check(end >= range->at);
    uint64_t dropped = range->is_packed ? range->share : range->end - end;
    range->end = end;
    range->share -= dropped;
    p->bytes -= dropped;
}

void file_plan_end(struct file_plan *p, uint64_t end)
{
    struct file_range *range = file_plan_current(p);
    check(range != NULL);
    if (end < range->end) {
        shorten(p, range, end);
    }
    p->has_more = false;
    while (p->count > p->cursor + 1) {
        p->bytes -= p->ranges[--p->count].share;
        forget(&p->ranges[p->count]);
    }
}

/* A .gz cannot be cut, so with a limit on lines it is the only file of its epoch. @return 1; 0: the
 * file is left to the next epoch */
static int limit_packed(struct file_plan *p, struct line_limit *limit,
                        const struct source_block *block)
{
    bool is_alone = limit->left == limit->max;
    file_plan_end(p, is_alone ? UINT64_MAX : block->start);
    line_limit_use_up(limit);
    return is_alone;
}

/* End the plan after the last line that the epoch may take. @return 1; 0: the plan ends before the
 * block; or why the block cannot be read */
static int limit_lines(struct file_plan *p, struct line_limit *limit, struct source_block *block,
                       struct error *e)
{
    if (limit->max == 0 || p->is_rerun) {
        return 1;
    }
    if (file_plan_current(p)->is_packed) {
        return limit_packed(p, limit, block);
    }
    int rc = line_limit_cut(limit, block, e);
    if (rc == 0 && line_limit_is_reached(limit)) {
        file_plan_end(p, block->end);
    }
    return rc == 0 ? 1 : rc;
}

int file_plan_cut(struct file_plan *p, struct line_limit *limit, uint32_t source,
                  struct source_block *block, struct error *e)
{
    file_plan_peek(p, source, block);
    int rc = limit_lines(p, limit, block, e);
    if (rc == 1) {
        file_plan_take(p, block);
    }
    return rc;
}

struct file_range *file_plan_done(struct file_plan *p, const struct source_block *block)
{
    struct file_range *range = file_plan_find(p, block->partition);
    check(range != NULL && range->in_flight > 0);
    range->in_flight--;
    p->in_flight--;
    close_if_many(p, range);
    return range;
}

void file_plan_leave_out(struct file_plan *p, const struct source_block *block)
{
    struct file_range *range = file_plan_find(p, block->partition);
    check(range != NULL);
    range->is_left_out = true;
}

void file_plan_rewind(struct file_plan *p)
{
    p->bytes = 0;
    for (uint32_t i = 0; i < p->count; i++) {
        struct file_range *range = &p->ranges[i];
        range->end = p->is_rerun ? range->end : range->at;
        range->at = range->start;
        range->end = range->is_left_out ? range->start : range->end;
        if (!range->is_packed || range->end == range->start) {
            range->share = range->end - range->start;
        }
        p->bytes += range->share;
        range->in_flight = 0;
    }
    p->is_rerun = true;
    p->has_more = false;
    p->cursor = 0;
    p->sequence = 0;
    p->in_flight = 0;
}

static enum watermark_progress place_of(const struct known_file *known)
{
    struct known_file f = known_file_as_next(known);
    if (known_file_is_unready(&f) || f.wait.is_behind) {
        return f.wait.is_news ? PARTITION_HAS_COME : PARTITION_NOT_READY;
    }
    if (known_file_unread(&f) == 0 && !f.wait.has_grown) {
        return PARTITION_ENDED;
    }
    return f.offset == 0 && f.packed_size == 0 ? PARTITION_WAITS : PARTITION_IS_OPEN;
}

static bool is_read(const struct known_file *f)
{
    return (f->flags & (FILE_NEVER | FILE_RETIRED)) == 0;
}

/* The last file that was begun stands for the files after it. */
static void tell_by_name(const struct file_registry *r, source_partition_fn fn, void *context)
{
    const struct known_file *next = NULL;
    enum watermark_progress later = PARTITION_ENDED;
    for (uint32_t i = r->count; i > 0; i--) {
        const struct known_file *f = &r->files[i - 1];
        enum watermark_progress own = is_read(f) ? place_of(f) : PARTITION_ENDED;
        if (is_read(f) && f->next_offset > 0) {
            later = later == PARTITION_WAITS ? PARTITION_IS_OPEN : later;
            fn(context, f->serial, own == PARTITION_ENDED ? later : own);
            return;
        }
        next = own == PARTITION_ENDED ? next : f;
        later = own == PARTITION_ENDED ? later : own;
    }
    if (next != NULL) {
        fn(context, next->serial, later);
    }
}

void file_partition_tell(const struct known_file *f, source_partition_fn fn, void *context)
{
    if (is_read(f)) {
        fn(context, f->serial, place_of(f));
    }
}

void file_partitions_each(const struct file_registry *r, bool by_name, source_partition_fn fn,
                          void *context)
{
    if (by_name) {
        tell_by_name(r, fn, context);
        return;
    }
    for (uint32_t i = 0; i < r->count; i++) {
        file_partition_tell(&r->files[i], fn, context);
    }
}
