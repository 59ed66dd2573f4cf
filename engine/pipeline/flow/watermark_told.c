/* Moves a watermark by the notes of the job that writes its input. */
#include "base/check.h"
#include "base/min_max.h"
#include "pipeline/flow/watermark.h"

static bool is_own(const struct watermark_partition *p)
{
    return p->source != WATERMARK_OTHER_SHARD;
}

void watermark_tell(struct watermark *w, uint16_t source, uint64_t partition,
                    struct watermark_note note)
{
    check(w->options.is_told);
    int64_t earned_ms = max_i64(note.earned_ms, 0); /* a cluster learns who has the notes by it */
    for (struct watermark_partition *p = w->partitions; p < w->partitions + w->count; p++) {
        p->is_succeeded = is_own(p);
        earned_ms = is_own(p) ? max_i64(earned_ms, p->next.seen_ms) : earned_ms;
    }
    struct watermark_partition *p = watermark_find(w, source, partition);
    p->next.seen_ms = earned_ms;
    p->next.ahead_ms = note.reach_ms;
    p->is_succeeded = false;
    p->is_dirty = p->was_read = true;
    /* An old note may be the last one of a job that is down. */
    w->is_quiet = note.quiet_at_ms >= w->machine_ms - WATERMARK_AHEAD_MS;
}

static void earn(struct watermark *w, const struct watermark_partition *p, int64_t ms)
{
    if (ms > max_i64(w->next_earned_ms, 0)) {
        w->next_earned_ms = ms;
        w->next.earned_by =
            (struct watermark_record){ms, p->source, p->partition, WATERMARK_NO_OFFSET};
    }
    if (w->next_earned_ms > w->next_ms) {
        w->next_ms = w->next_earned_ms;
        w->next.mover = MOVED_BY_RECORD;
    }
}

/* One instance of a cluster reads the notes, and no window closes before that instance agrees. The
 * others propose the ends of their windows up to the believed time, which is at least its reach. */
void watermark_advance_told(struct watermark *w, bool has_more)
{
    check(w->options.is_told);
    const struct watermark_partition *own = NULL;
    bool is_heard = false;
    for (struct watermark_partition *p = w->partitions; p < w->partitions + w->count; p++) {
        if (!is_own(p)) {
            int64_t heard_ms = max_i64(p->next.seen_ms, p->next.ahead_ms);
            is_heard = is_heard || heard_ms != WATERMARK_NONE;
            earn(w, p, heard_ms);
        } else if (!p->is_succeeded && p->next.seen_ms != WATERMARK_NONE) {
            p->was_found = true;
            p->progress = PARTITION_ENDED;
            own = p;
            earn(w, p, p->next.seen_ms);
        }
    }
    struct watermark_basis *b = &w->next;
    b->clock_ms = own != NULL ? own->next.ahead_ms
                  : is_heard  ? b->believed.time_ms
                              : WATERMARK_NONE;
    b->clock_ms = w->options.once ? WATERMARK_NONE : b->clock_ms; /* such a run has no silence */
    b->runs_alone = b->clock_ms > w->next_ms;
    b->believed.time_ms = max_i64(b->believed.time_ms, max_i64(b->clock_ms, w->next_ms));
    w->is_quiet = w->is_quiet && !has_more;
}
