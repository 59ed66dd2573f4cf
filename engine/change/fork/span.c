#include "change/fork/span.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/text.h"
#include "base/tree.h"
#include "change/fork/reach.h"
#include "job/past/journal.h"
#include "job/past/repaired.h"
#include "job/past/script.h"
#include "runtime/control/past_request.h"

#define TRIES_MAX 5 /* the job may drop a checkpoint while it is being chosen */

struct span_batch span_batch_of(const struct past_batch *b)
{
    return (struct span_batch){b->index, b->number, past_batch_shown_ms(b)};
}

static int refuse_none(const struct span *s, struct error *e)
{
    return error_set(e, MILL_EREFUSED,
                     "%s keeps no past: the job has the option keep = false, or has run no batch "
                     "since it began to keep one",
                     s->data);
}

/* --- links --- */

static int link_folder(const struct span *s, const char *name, struct error *e)
{
    OWNED char *from = text_format("%s/past/%s", s->data, name);
    OWNED char *to = text_format("%s/past/%s", s->folder, name);
    OWNED char *above = text_folder_of(to);
    int rc = tree_remove(to, e);
    rc = rc == 0 ? disk_make_folder(&disk_real, above, e) : rc;
    return rc == 0 ? tree_link(from, to, e) : rc;
}

static int link_journal(struct span *s, struct error *e)
{
    int rc = s->folder != NULL ? 0 : past_fork_folder_open(&s->own, s->data, e);
    s->folder = s->own.path;
    s->linked = s->last.index;
    rc = rc == 0 ? link_folder(s, "batches", e) : rc;
    return rc == 0 ? link_folder(s, "blobs", e) : rc;
}

/*
 * Link the checkpoint's files. The job renames a checkpoint before it removes the files, so the
 * links are complete if the checkpoint still exists afterwards.
 */
static int link_checkpoint(const struct span *s, struct error *e)
{
    OWNED char *path = past_path(s->data, "checkpoints", s->checkpoint, "");
    int rc = link_folder(s, path + strlen(s->data) + strlen("/past/"), e);
    return rc == 0 && access(path, F_OK) != 0
               ? error_set(e, MILL_ENOENT, "the job drops its past faster than it can be read")
               : rc;
}

/* --- which batch is the first --- */

struct choice {
    struct since since; /* SINCE_AGO has been turned into a time of the machine's clock */
    const struct checkpoints *list;
    const struct past_batch *last;
    const char *folder; /* with the journal */
};

static bool is_wanted(const struct choice *c, const struct past_batch *b)
{
    switch (c->since.kind) {
    case SINCE_AGO:
        return b->machine_ms >= c->since.value;
    case SINCE_TIME:
        return past_batch_shown_ms(b) >= c->since.value;
    case SINCE_BATCH:
        return b->number >= (uint64_t)c->since.value;
    case SINCE_INDEX:
        return b->index >= (uint64_t)c->since.value;
    case SINCE_NOW:
        return false;
    case SINCE_ALL:
        break;
    }
    return true;
}

/*
 * A checkpoint's batch time may run ahead of the clock, and its steady time stands still during
 * --once. So the batch before it decides, if the journal still has that.
 */
static bool has_only_earlier_times(const struct choice *c, const struct checkpoint *k)
{
    if (k->number == 0 || k->time_ms < c->since.value) {
        return true;
    }
    OWNED_JOURNAL journal;
    const struct past_batch *b = NULL;
    journal_reader_open(&journal, c->folder, k->index);
    if (k != c->list->items && journal_next(&journal, &b, NULL) == 1 && !b->is_note) {
        return !is_wanted(c, b);
    }
    return !c->last->is_virtual && k->clock_ms + c->last->offset_ms < c->since.value;
}

/* Return whether no batch before the checkpoint is wanted. */
static bool is_early_enough(const struct choice *c, const struct checkpoint *k)
{
    switch (c->since.kind) {
    case SINCE_AGO:
    case SINCE_TIME:
        return has_only_earlier_times(c, k);
    case SINCE_BATCH:
        return k->number < (uint64_t)c->since.value;
    case SINCE_INDEX:
        return k->index < (uint64_t)c->since.value;
    case SINCE_NOW:
        return true;
    case SINCE_ALL:
        break;
    }
    return k == c->list->items;
}

static const struct checkpoint *choose_checkpoint(const struct choice *c)
{
    const struct checkpoint *chosen = NULL;
    for (uint32_t i = 0; i < c->list->count; i++) {
        const struct checkpoint *k = &c->list->items[i];
        if (k->index > c->last->index || !is_early_enough(c, k)) {
            break;
        }
        chosen = k;
    }
    return chosen;
}

static int find_first(struct span *s, const struct choice *c, struct error *e)
{
    OWNED_JOURNAL journal;
    const struct past_batch *b = NULL;
    int rc = 1;
    s->first = (struct span_batch){.index = s->last.index + 1};
    journal_reader_open(&journal, s->folder, s->checkpoint + 1);
    while (journal.next <= s->last.index && (rc = journal_next(&journal, &b, e)) == 1) {
        if (!b->is_note && is_wanted(c, b)) {
            s->first = span_batch_of(b);
            break;
        }
    }
    char time[REACH_TIME_BYTES];
    if (rc >= 0 && s->first.index > s->last.index && c->since.kind != SINCE_NOW) {
        return error_set(e, MILL_EREFUSED,
                         "--since: the job has run no batch since then; its last one was batch "
                         "%" PRIu64 ", at %s",
                         s->last.number, reach_time(s->last.time_ms, time));
    }
    return rc < 0 ? rc : 0;
}

static int choose(struct span *s, struct choice *c, struct error *e)
{
    const struct checkpoint *k = choose_checkpoint(c);
    struct reach reach = {.data = s->data, .links = s->folder, .last = s->last.index};
    int rc = reach_find(&reach, k != NULL ? k->index : c->list->items[0].index, e);
    if (rc != 0) {
        return rc;
    }
    if (k == NULL) {
        return reach_refuse(&reach,
                            "--since reaches into a past that is no longer kept (the options keep "
                            "and keep_max set how much is kept)",
                            e);
    }
    if (reach.gone > 0) {
        k = c->since.kind == SINCE_ALL ? reach_oldest(&reach, c->list) : NULL;
    }
    if (k == NULL) {
        return reach_refuse(&reach, reach.why.message, e);
    }
    s->checkpoint = k->index;
    memory_free(s->gone);
    s->gone = reach.gone > 0 ? memory_text(reach.why.message) : NULL;
    rc = find_first(s, c, e);
    s->is_from_start = k->number == 0 && s->first.index == k->index + 1;
    return rc;
}

/* --- opening --- */

static int read_working_folder(struct span *s, const struct past_batch *last, struct error *e)
{
    struct past_script script;
    int rc = past_script_read(s->folder, last->script, &script, e);
    if (rc == 0) {
        memory_free(s->working_folder);
        s->working_folder = memory_text(script.folder);
        past_script_deinit(&script);
    }
    return rc;
}

/* @return also MILL_ENOENT: the job has dropped something meanwhile */
static int try_open(struct span *s, struct since since, struct error *e)
{
    OWNED_PAST_BATCH last;
    OWNED_CHECKPOINTS list = {NULL, 0};
    past_batch_init(&last);
    int rc = journal_last(s->data, &last, e);
    rc = rc == 1 ? checkpoints_read(s->data, &list, e) : rc;
    if (rc == 0 && list.count == 0) {
        return refuse_none(s, e);
    }
    s->last = span_batch_of(&last);
    struct choice c = {since, &list, &last, NULL};
    if (since.kind == SINCE_AGO && last.is_virtual) {
        c.since = (struct since){SINCE_TIME, last.time_ms - since.value + 1};
    } else if (since.kind == SINCE_AGO) {
        c.since.value = clock_now_ms(&clock_machine) - since.value;
    }
    rc = rc == 0 ? link_journal(s, e) : rc;
    c.folder = s->folder;
    rc = rc == 0 ? read_working_folder(s, &last, e) : rc;
    rc = rc == 0 ? choose(s, &c, e) : rc;
    return rc == 0 ? link_checkpoint(s, e) : rc;
}

int span_open(struct span *s, const char *data, struct since since, struct error *e)
{
    char path[PATH_MAX];
    *s = (struct span){.data = NULL};
    int rc = data_folder_check(data, e);
    if (rc == 0 && realpath(data, path) == NULL) {
        rc = error_set_system(e, errno, "cannot find %s", data);
    }
    rc = rc == 0 ? repaired_finish_stopped(data, e) : rc;
    rc = rc == 0 ? past_request(data, &s->is_running, e) : rc;
    if (rc != 0) {
        return rc;
    }
    s->data = memory_text(path);
    rc = MILL_ENOENT;
    for (int tries = 0; tries < TRIES_MAX && rc == MILL_ENOENT; tries++) {
        rc = try_open(s, since, e);
    }
    return rc;
}

void span_warn_of_gone(const struct span *s)
{
    char time[REACH_TIME_BYTES];
    if (s->gone != NULL) {
        log_warn("the batches before batch %" PRIu64 " (%s) are left out: %s", s->first.number,
                 reach_time(s->first.time_ms, time), s->gone);
    }
}

int span_follow(struct span *s, struct error *e)
{
    OWNED_PAST_BATCH last;
    past_batch_init(&last);
    int rc = past_request(s->data, &s->is_running, e);
    rc = rc == 0 ? journal_last(s->data, &last, e) : rc;
    if (rc == 0 || (rc == 1 && last.index < s->last.index)) {
        return error_set(e, MILL_EREFUSED, "the job has dropped its past meanwhile");
    }
    if (rc == 1) {
        s->last = span_batch_of(&last);
    }
    return rc == 1 ? 0 : rc;
}

void span_close(struct span *s)
{
    if (s->own.path != NULL) {
        past_fork_folder_close(&s->own);
    }
    memory_free(s->data);
    memory_free(s->gone);
    memory_free(s->working_folder);
    *s = (struct span){.data = NULL};
}
