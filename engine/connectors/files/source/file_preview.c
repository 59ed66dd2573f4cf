#include "connectors/files/source/file_preview.h"

#include "base/memory.h"

struct file_preview {
    struct source_preview base;
    uint32_t source;
    const struct file_watch *watch; /* borrowed, like the names in `next` */
    struct file_registry next;      /* only its files and its backlog are set */
    struct file_plan plan;
};

static struct file_preview *of(struct source_preview *p)
{
    return (struct file_preview *)p;
}

static void copy_backlog(struct file_registry *next, const struct file_registry *r,
                         const struct file_plan *running, uint64_t bytes_max)
{
    uint64_t bytes = 0;
    for (uint32_t i = r->backlog.from; i < r->backlog.files.count && bytes < bytes_max; i++) {
        struct known_file f = known_file_as_next(&r->files[r->backlog.files.items[i]]);
        const struct file_range *range = file_plan_find(running, f.serial);
        if (known_file_unread(&f) > 0 && (range == NULL || !file_range_is_unfinished(range, &f))) {
            next->files = memory_room(next->files, next->count, &next->capacity, sizeof f);
            next->files[next->count++] = f;
            bytes += known_file_unread(&f);
        }
    }
    file_backlog_fill(&next->backlog, next->files, next->count);
}

struct source_preview *file_preview_open(const struct source *source, const struct file_watch *w,
                                         const struct file_plan *running, uint64_t bytes_max)
{
    struct file_preview *p = memory_zero(1, sizeof *p);
    p->source = source->index;
    p->watch = w;
    copy_backlog(&p->next, &w->registry, running, bytes_max);
    p->plan.graph = running->graph;
    p->plan.is_noted = running->is_noted;
    file_plan_make(&p->plan, &p->next, bytes_max);
    p->base = (struct source_preview){source->ops->preview, p->plan.bytes};
    return &p->base;
}

static bool open_range(struct file_preview *p, struct file_range *range)
{
    struct known_file *known = file_registry_find(&p->next, range->serial);
    struct error why;
    range->path = file_watch_path(p->watch, known);
    (void)input_file_open(range->path, known, &p->watch->reading, &range->file, &why);
    const struct input_file *file = range->file;
    if (file == NULL || file->is_packed || file->is_shorter || file->is_open) {
        return false;
    }
    range->takes_unfinished &= !file->has_changed && !file_watch_awaits_records(p->watch, known);
    range->is_stream = input_file_is_stream(file, range->limit, p->plan.graph);
    return true;
}

bool file_preview_next_block(struct source_preview *base, struct source_block *block)
{
    struct file_preview *p = of(base);
    struct file_range *range = file_plan_current(&p->plan);
    if (range == NULL) {
        return false;
    }
    if (range->is_packed || (range->file == NULL && !open_range(p, range))) {
        file_plan_end(&p->plan, range->at);
        return false;
    }
    file_plan_peek(&p->plan, p->source, block);
    file_plan_take(&p->plan, block);
    return true;
}

/* Compares the heads. Opening checks a file against its known head, but a new file has no head
 * yet. */
bool file_preview_has_same_input(const struct source_block *guess, const struct source_block *block)
{
    const struct input_file *a = guess->input;
    const struct input_file *b = block->input;
    return a->head_size == b->head_size && a->head_hash == b->head_hash;
}

void file_preview_close(struct source_preview *base)
{
    struct file_preview *p = of(base);
    file_plan_deinit(&p->plan);
    file_backlog_deinit(&p->next.backlog);
    memory_free(p->next.files);
    memory_free(p);
}
