#include "pipeline/output/mark.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "base/text.h"
#include "pipeline/output/batch_ids.h"

#define ID_DIGITS 16

/* --- as text --- */

char *mark_to_text(const struct mark *m)
{
    OWNED char *id = m->id == 0 ? NULL : text_format("-%016" PRIx64, m->id);
    OWNED char *rows = m->rows == MARK_ALL_ROWS ? NULL : text_format(":%" PRIu64, m->rows);
    return text_format("%016" PRIx64 "%s%s", m->store_id, id == NULL ? "" : id,
                       rows == NULL ? "" : rows);
}

static bool is_id(const char *text)
{
    return strspn(text, "0123456789abcdef") == ID_DIGITS;
}

struct mark mark_from_text(struct slice text, uint64_t epoch)
{
    OWNED char *ended = memory_copy(text.size == 0 ? "" : text.data, text.size);
    if (!is_id(ended)) {
        return (struct mark){0};
    }
    char *at = NULL;
    struct mark m = {strtoull(ended, &at, 16), epoch, .rows = MARK_ALL_ROWS};
    if (at[0] == '-' && is_id(at + 1)) {
        m.id = strtoull(at + 1, &at, 16);
    }
    if (at[0] == ':' && at[1] >= '0' && at[1] <= '9') {
        m.rows = strtoull(at + 1, &at, 10);
    }
    return at[0] == '\0' || strcmp(at, ":all") == 0 ? m : (struct mark){0};
}

char *mark_to_line(const struct mark *m)
{
    OWNED char *text = mark_to_text(m);
    OWNED char *link = text_format(" %" PRIu64 " %" PRIu64, m->link.number, m->link.after);
    return text_format("%" PRIu64 " %s%s", m->epoch, text, m->link.number > 0 ? link : "");
}

size_t mark_from_line(const char *text, struct mark *m)
{
    char *rest = NULL;
    uint64_t epoch = strtoull(text, &rest, 10);
    rest += strspn(rest, " ");
    size_t size = strcspn(rest, "\n");
    size_t word = strcspn(rest, " \n");
    *m = mark_from_text((struct slice){rest, word}, epoch);
    if (word < size && m->store_id != 0) {
        char *after = NULL;
        m->link.number = strtoull(rest + word, &after, 10);
        m->link.after = *after == ' ' ? strtoull(after, NULL, 10) : 0;
    }
    return (size_t)(rest - text) + size + (rest[size] == '\n');
}

/* --- what it means --- */

bool mark_equals(const struct mark *a, const struct mark *b)
{
    return a->store_id == b->store_id && a->epoch == b->epoch && a->rows == b->rows &&
           a->id == b->id;
}

/* A mark without an id is judged by its epoch, which must be at most `without_id`. */
static bool is_of_our_epoch(const struct mark *found, const struct mark_bounds *ours)
{
    bool lacks_id = found->id == 0 && ours->ids != NULL && found->epoch > ours->without_id;
    return !lacks_id && batch_ids_have(ours->ids, found->epoch, found->id);
}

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
    if (found->epoch < ours->published) {
        return MARK_BEHIND;
    }
    return is_of_our_epoch(found, ours) ? MARK_GOOD : MARK_DIVERGED;
}

bool mark_is_resolved_by(enum mark_verdict verdict, enum override_kind override)
{
    bool is_lost = verdict == MARK_MISSING || verdict == MARK_BEHIND;
    bool is_of_copy = verdict == MARK_AHEAD || verdict == MARK_DIVERGED;
    return (override == OVERRIDE_ADOPT && (verdict == MARK_FOREIGN || is_of_copy)) ||
           (override == OVERRIDE_PUBLISH_AGAIN && (is_lost || is_of_copy)) ||
           (override == OVERRIDE_ASSUME_PUBLISHED && is_lost);
}

static int refuse_lost(const struct mark *found, const struct mark_bounds *ours, const char *target,
                       struct error *e)
{
    OWNED char *what = found->store_id == 0
                           ? text_format("has no mark (it was emptied, the mark has expired, or "
                                         "this is another server)")
                           : text_format("ends at batch %" PRIu64
                                         " (it has lost data, or was restored from a backup, or a "
                                         "copy of this data directory has taken it over)",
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
                         "); use that data directory, or take over with --adopt %s%s",
                         word, ours->sent > 0 ? "was taken over by" : "belongs to", found->store_id,
                         ours->store_id, word,
                         ours->sent > 0 ? ""
                                        : ". If this job has lost its data directory, "
                                          "`tidemill restore` puts a backup in its place");
    }
    if (verdict == MARK_AHEAD) {
        return error_set(
            e, MILL_EREFUSED,
            "%s has rows of batch %" PRIu64
            ", but this data directory has sent none after batch %" PRIu64
            ": it is an old copy, or a job has run on a copy of it. If the other data "
            "directory is the one to keep, use only that. If it is a stray one, or is lost, "
            "make sure that it does not run, and continue here with "
            "--publish-again %s, which may send results a second time",
            word, found->epoch, ours->sent, word);
    }
    if (verdict == MARK_DIVERGED) {
        return error_set(
            e, MILL_EREFUSED,
            "%s has rows of batch %" PRIu64
            " from a copy of this data directory, and the two have diverged. If that copy is the "
            "one to keep, use only it. If it is a stray one, make sure that it does not run, and "
            "continue here with --publish-again %s, which may send results a second time",
            word, found->epoch, word);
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
