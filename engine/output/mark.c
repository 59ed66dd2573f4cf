#include "output/mark.h"

#include <inttypes.h>

#include "base/memory.h"
#include "base/text.h"

enum mark_verdict mark_judge(const struct mark *found, const struct mark_bounds *ours)
{
    if (found->store_id == 0) {
        return ours->sent == 0 ? MARK_UNUSED : MARK_MISSING;
    }
    if (found->store_id != ours->store_id) {
        return MARK_FOREIGN;
    }
    if (found->epoch > ours->sent && found->epoch > ours->prepared) {
        return MARK_AHEAD;
    }
    return found->epoch < ours->published ? MARK_BEHIND : MARK_GOOD;
}

bool mark_is_resolved_by(enum mark_verdict verdict, enum override_kind override)
{
    bool is_lost = verdict == MARK_MISSING || verdict == MARK_BEHIND;
    return (override == OVERRIDE_ADOPT && (verdict == MARK_FOREIGN || verdict == MARK_AHEAD)) ||
           (override == OVERRIDE_PUBLISH_AGAIN && (is_lost || verdict == MARK_AHEAD)) ||
           (override == OVERRIDE_ASSUME_PUBLISHED && is_lost);
}

static int refuse_lost(const struct mark *found, const struct mark_bounds *ours, const char *target,
                       struct error *e)
{
    OWNED char *what = found->store_id == 0
                           ? text_format("has no mark (it was emptied, the mark has expired, or "
                                         "this is another server)")
                           : text_format("ends at batch %" PRIu64
                                         " (it has lost data, or was restored from a backup)",
                                         found->epoch);
    return error_set(e, MILL_EREFUSED,
                     "%s %s, but this job has sent it rows up to batch %" PRIu64
                     ". Continue with --assume-published %s (unconfirmed rows may be lost) or "
                     "--publish-again %s (they may arrive twice), or start over with --fresh",
                     target, what, ours->sent, target, target);
}

int mark_refuse(const struct mark *found, const struct mark_bounds *ours, const char *target,
                struct error *e)
{
    OWNED char *word = text_shell_word(target);
    enum mark_verdict verdict = mark_judge(found, ours);
    if (verdict == MARK_FOREIGN) {
        return error_set(e, MILL_EREFUSED,
                         "%s %s another data directory, %016" PRIx64 " (this one is %016" PRIx64
                         "); use that data directory, or take over with --adopt %s",
                         word, ours->sent > 0 ? "was taken over by" : "belongs to", found->store_id,
                         ours->store_id, word);
    }
    if (verdict == MARK_AHEAD) {
        return error_set(e, MILL_EREFUSED,
                         "%s has rows of batch %" PRIu64
                         ", but this data directory has sent none after batch %" PRIu64
                         ": it is an old copy. Use the newer data directory, or continue with "
                         "--publish-again %s, which sends those results a second time",
                         word, found->epoch, ours->sent, word);
    }
    return refuse_lost(found, ours, word, e);
}

uint64_t mark_rows_of(const struct mark *m, uint64_t epoch, uint64_t row_count)
{
    if (epoch > m->epoch) {
        return 0;
    }
    return epoch == m->epoch && m->rows < row_count ? m->rows : row_count;
}
