#include "change/fork/reach.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <time.h>
#include <unistd.h>

#include "base/text.h"
#include "job/epoch/batch_inputs.h"
#include "job/past/journal.h"
#include "job/past/script.h"

const char *reach_time(int64_t time_ms, char text[REACH_TIME_BYTES])
{
    time_t seconds = (time_t)(time_ms / 1000);
    struct tm t;
    if (localtime_r(&seconds, &t) == NULL || strftime(text, REACH_TIME_BYTES, "%F %T", &t) == 0) {
        *text = '\0';
    }
    return text;
}

struct search {
    struct reach *reach;
    struct source_recorded where;
    struct source_checker *checker;
    uint64_t script_name;
    struct past_script script;
    bool has_folder; /* the process has changed to the script's working folder */
};

static int follow_script(struct search *s, const struct past_batch *b, struct error *e)
{
    if (b->script == s->script_name) {
        return 0;
    }
    struct past_script next;
    int rc = past_script_read(s->reach->links, b->script, &next, e);
    if (rc != 0) {
        return rc;
    }
    if (s->checker == NULL || strcmp(next.folder, s->script.folder) != 0) {
        if (s->checker != NULL) {
            source_checker_close(s->checker); /* a checker remembers files by relative paths */
        }
        s->checker = source_checker_open(&s->where);
        s->has_folder = chdir(next.folder) == 0;
    }
    past_script_deinit(&s->script);
    s->script = next;
    s->script_name = b->script;
    return 0;
}

static int check_batch(struct search *s, const struct past_batch *b, struct error *e)
{
    int rc = s->has_folder
                 ? batch_inputs_check(s->checker, s->reach->job, b, e)
                 : error_set(e, MILL_ENOENT, "the job ran in the folder %s, which is gone",
                             s->script.folder);
    if (rc == MILL_ENOENT) {
        s->reach->gone = b->index;
        s->reach->why = *e;
        error_clear(e);
    }
    return rc == MILL_ENOENT ? 0 : rc;
}

int reach_find(struct reach *r, uint64_t checkpoint, struct error *e)
{
    int here = open(".", O_PATH | O_CLOEXEC);
    if (here < 0) {
        return error_set_system(e, errno, "cannot open the working folder");
    }
    OWNED char *kept = text_path(r->data, "past/received");
    OWNED char *received = text_path(r->data, "received");
    struct search s = {.reach = r,
                       .where = {.kept = kept, .received = received, .scratch = r->links}};
    OWNED_JOURNAL journal;
    const struct past_batch *b = NULL;
    journal_reader_open(&journal, r->links, checkpoint + 1);
    int rc = 0;
    while (rc == 0 && journal.next <= r->last && (rc = journal_next(&journal, &b, e)) == 1) {
        rc = b->is_note ? 0 : follow_script(&s, b, e);
        rc = rc == 0 && !b->is_note ? check_batch(&s, b, e) : rc;
    }
    if (s.checker != NULL) {
        source_checker_close(s.checker);
    }
    past_script_deinit(&s.script);
    if (fchdir(here) != 0 && rc == 0) {
        rc = error_set_system(e, errno, "cannot return to the working folder");
    }
    close(here);
    return rc;
}

const struct checkpoint *reach_oldest(const struct reach *r, const struct checkpoints *list)
{
    for (uint32_t i = 0; i < list->count; i++) {
        if (list->items[i].index >= r->gone && list->items[i].index < r->last) {
            return &list->items[i];
        }
    }
    return NULL;
}

int reach_refuse(const struct reach *r, const char *why, struct error *e)
{
    OWNED_CHECKPOINTS list = {NULL, 0};
    OWNED_JOURNAL journal;
    const struct past_batch *b = NULL;
    char time[REACH_TIME_BYTES];
    (void)checkpoints_read(r->data, &list, NULL);
    const struct checkpoint *c = reach_oldest(r, &list);
    journal_reader_open(&journal, r->links, c == NULL ? 0 : c->index + 1);
    if (c != NULL && journal_next(&journal, &b, NULL) == 1) {
        error_set(e, MILL_EREFUSED,
                  "%s. The past can be run again from %s on: --since batch:%" PRIu64, why,
                  reach_time(past_batch_shown_ms(b), time), b->number);
    } else {
        error_set(e, MILL_EREFUSED,
                  "%s. No batch can be run again until the job has taken its next checkpoint", why);
    }
    return MILL_EREFUSED;
}
