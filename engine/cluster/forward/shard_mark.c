#include "cluster/forward/shard_mark.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/text.h"

uint64_t shard_mark_id(int64_t span, uint32_t checksum)
{
    check(span > 0 && span <= UINT32_MAX);
    return (uint64_t)span << 32 | checksum;
}

struct mark shard_mark_at(uint64_t writer, struct offset_range range)
{
    return (struct mark){writer, (uint64_t)range.start, MARK_ALL_ROWS, .id = 0};
}

int64_t shard_mark_first(const struct mark *m)
{
    uint64_t span = m->rows == MARK_ALL_ROWS ? m->id != 0 : m->id >> 32;
    return span < m->epoch ? (int64_t)(m->epoch - span) : 0;
}

bool shard_mark_names(const struct mark *m, int64_t offset, uint32_t checksum)
{
    return m->epoch == (uint64_t)offset + 1 && (uint32_t)m->id == checksum;
}

enum mark_verdict shard_mark_judge(const struct mark *m, uint64_t writer, bool is_void,
                                   struct offset_range range)
{
    if (m->store_id != writer) {
        if (m->store_id != 0 && !is_void) {
            return MARK_FOREIGN;
        }
        return range.start == 0 ? MARK_UNUSED : MARK_MISSING;
    }
    if (m->epoch > (uint64_t)range.end) {
        return MARK_DIVERGED;
    }
    return range.start > 1 && shard_mark_first(m) < range.start ? MARK_BEHIND : MARK_GOOD;
}

enum override_kind shard_mark_override(enum mark_verdict verdict)
{
    return verdict == MARK_FOREIGN ? OVERRIDE_ADOPT : OVERRIDE_PUBLISH_AGAIN;
}

int shard_mark_refuse(enum mark_verdict verdict, const char *target, const char *topic,
                      struct error *e)
{
    OWNED char *word = text_shell_word(target);
    if (verdict == MARK_FOREIGN) {
        return error_set(e, MILL_EREFUSED,
                         "%s belongs to another cluster, or to a job that runs alone. To take it "
                         "over, stop that one, and restart one instance with --adopt %s",
                         word, word);
    }
    const char *what =
        verdict == MARK_MISSING
            ? "lacks the cluster's mark: it was emptied, is not mounted, or is not the same on all "
              "machines"
        : verdict == MARK_BEHIND
            ? "lacks rows that its topic no longer has: it was restored from a backup, is not the "
              "same on all machines, or messages were deleted"
            : "has rows that its topic never had: the topic was created again, or has lost "
              "messages";
    return error_set(e, MILL_EREFUSED,
                     "%s %s. Correct that, or restart one instance with --publish-again %s, which "
                     "sends all rows in %s, perhaps a second time",
                     word, what, word, topic);
}
