#include "pipeline/output/sync/sync_send.h"

#include <inttypes.h>

#include "base/failpoint.h"
#include "base/log.h"
#include "base/text.h"
#include "pipeline/data/doubts.h"
#include "pipeline/data/json/json.h"
#include "pipeline/output/sync/sync_comparison.h"
#include "pipeline/output/sync/sync_request.h"
#include "pipeline/output/sync/sync_restore.h"

struct sync {
    struct remote *remote;
    const struct publication *publication;
    struct sync_request request;
    struct sync_counts counts;
    const char *unread; /* why the target was not compared; or NULL */
    bool cannot_judge;  /* any row that only the target has may be final */
    char *saved;        /* the path of sync_saved.h; or NULL */
    uint64_t deleted;
    uint64_t refused;
    struct error unread_error;
    struct error delete_error;
};

/* --- the report --- */

static char *stem_of(const char *target, bool is_check)
{
    return text_format("repairs/%s-%016" PRIx64, is_check ? "check" : "sync",
                       hash_bytes(target, strlen(target)));
}

char *sync_report_path(const char *target, bool is_check)
{
    OWNED char *stem = stem_of(target, is_check);
    return text_format("%s.report", stem);
}

/* @owns the caller */
static char *file_of(const struct sync *s, const char *ending)
{
    const struct output *o = &s->remote->base;
    OWNED char *stem = stem_of(o->graph->target, s->request.is_check);
    return text_format("%s/%s.%s", o->env->data_folder, stem, ending);
}

/* A row that is never withdrawn cannot be stale. */
static bool may_have_stale_finals(const struct sync *s)
{
    return s->counts.final > 0 && !settings_flag(&s->remote->base.graph->current, "only_adds");
}

static int write_report(const struct sync *s, struct error *e)
{
    static const char *const extras[SYNC_EXTRA_COUNT] = {"unowned", "foreign", "shared", "failed",
                                                         "unsure",  "deleted", "deleted"};
    const struct manifest *m = s->publication->manifest;
    const struct sync_counts *n = &s->counts;
    OWNED_BUFFER text = {.max = MIB};
    (void)!buffer_printf(&text,
                         "{\"batch\":%" PRIu64 ",\"rows\":%" PRIu64 ",\"same\":%" PRIu64
                         ",\"missing\":%" PRIu64 ",\"changed\":%" PRIu64 ",\"extra\":%" PRIu64
                         ",\"final\":%" PRIu64 ",\"deleted\":%" PRIu64 ",\"refused\":%" PRIu64,
                         m->epoch, m->row_count, n->same, n->missing, n->changed, n->extra,
                         n->final, s->deleted, s->refused);
    json_add_member(&text, "extra_rows", extras[s->request.extra]);
    if (s->unread != NULL) {
        json_add_member(&text, "unread", s->unread);
    }
    if (s->saved != NULL) {
        json_add_member(&text, "saved", strrchr(s->saved, '/') + 1);
    }
    if (s->request.is_restored && s->request.is_asked && may_have_stale_finals(s)) {
        json_add_text(&text, ",\"stale_finals\":true");
    }
    if (s->delete_error.code != 0) {
        json_add_member(&text, "not_deleted", s->delete_error.message);
    }
    json_add_text(&text, "}\n");
    OWNED char *path = file_of(s, "report");
    return disk_replace(s->remote->base.env->disk, path, text.data, text.size, e);
}

/* Note what only the user can mend. It must be durable before the mark moves. */
static int note_left_over(const struct sync *s, struct error *e)
{
    struct sync_notes *notes = &s->remote->sync;
    bool has_others =
        s->request.extra == SYNC_EXTRA_FOREIGN || s->request.extra == SYNC_EXTRA_SHARED;
    bool has_extra = s->counts.extra > s->deleted && !has_others;
    bool is_unjudged =
        (s->counts.extra > 0 && has_others) || (s->cannot_judge && may_have_stale_finals(s));
    bool has_seen_all = s->unread == NULL && s->request.open_from_ms != SYNC_ANY_FINAL;
    if (s->request.is_check) {
        return 0;
    }
    /* The command is how a user says that the rows which no sync can judge are dealt with. */
    unsigned unseen = s->unread != NULL ? SYNC_UNREAD : is_unjudged ? SYNC_UNJUDGED : 0;
    unsigned left = has_extra ? SYNC_HAS_EXTRA : s->request.is_asked ? 0 : unseen;
    int rc = s->request.suspects ? sync_notes_add(notes, left, e) : 0;
    if (rc != 0 || !s->request.has_forgotten) {
        return rc;
    }
    return has_seen_all && s->counts.extra == s->deleted ? sync_notes_remove(notes, SYNC_FORGOT, e)
                                                         : sync_notes_add(notes, SYNC_FORGOT, e);
}

static void log_outcome(const struct sync *s)
{
    const struct graph_output *g = s->remote->base.graph;
    const struct sync_counts *n = &s->counts;
    OWNED char *trouble = sync_notes_trouble(&s->remote->sync);
    if (s->request.is_asked) {
        return;
    }
    if (s->unread != NULL) {
        log_info("%s: sync: %s has got all current rows (%" PRIu64 ")", g->label, g->target,
                 s->publication->manifest->row_count);
    } else if (n->missing + n->changed + s->deleted > 0) {
        log_info("%s: sync: rows of %s added: %" PRIu64 ", corrected: %" PRIu64
                 ", deleted: %" PRIu64,
                 g->label, g->target, n->missing, n->changed, s->deleted);
    }
    if (trouble != NULL) {
        log_warn("%s: %s", g->label, trouble);
    }
}

/* --- the steps --- */

/* Find the marks of the target's other writers. A mark is named "JOB/TARGET". */
static int list_other_writers(struct remote *r, struct texts *others, struct error *e)
{
    const struct sync_reader *reader = r->base.ops->remote->reader;
    OWNED_TEXTS marks = {0};
    int rc = reader->list_marks(r, &marks, e);
    for (uint32_t i = 0; i < marks.count; i++) {
        const char *slash = strchr(marks.items[i], '/');
        if (slash != NULL && strcmp(marks.items[i], r->name) != 0 &&
            reader->may_be_same(r->base.graph, slash + 1, NULL)) {
            texts_add(others, memory_text(marks.items[i]));
        }
    }
    return rc;
}

/* Only the first writer finds the target empty. The others would never notice the loss. */
static void warn_of_other_writer(const struct remote *r, const char *mark)
{
    const char *slash = strchr(mark, '/');
    OWNED char *name = memory_copy(mark, (size_t)(slash - mark));
    OWNED char *job = text_shell_word(name);
    OWNED char *word = text_shell_word(slash + 1);
    doubts_note(mark,
                "%s: %s has lost its rows, and may have had those of another output too. "
                "`tidemill sync %s %s` brings these back",
                r->base.graph->label, r->base.graph->target, job, word);
}

static int consider_other_writers(struct sync *s, struct error *e)
{
    bool must_be_alone = s->request.extra == SYNC_EXTRA_IF_ALONE && s->counts.extra > 0;
    bool warns = s->request.is_lost && !s->request.is_check;
    OWNED_TEXTS others = {0};
    int rc = must_be_alone || warns ? list_other_writers(s->remote, &others, e) : 0;
    if (must_be_alone && others.count > 0) {
        s->request.extra = SYNC_EXTRA_UNOWNED;
    }
    for (uint32_t i = 0; i < others.count && warns; i++) {
        warn_of_other_writer(s->remote, others.items[i]);
    }
    return rc;
}

static bool deletes_extra(const struct sync *s)
{
    return s->counts.extra > 0 && s->request.extra >= SYNC_EXTRA_IF_ALONE;
}

static bool must_save(const struct sync *s)
{
    const struct sync_request *q = &s->request;
    return !q->is_check && ((q->is_restored && sync_restore_needs_saving(s->remote)) ||
                            (q->has_forgotten && deletes_extra(s)));
}

static int compare(struct sync *s, struct sync_comparison *c, struct error *e)
{
    struct remote *r = s->remote;
    const struct sync_reader *reader = r->base.ops->remote->reader;
    struct publication alone = *s->publication;
    alone.next = NULL;
    int rc = reader->look_up(r, &alone, c, e);
    rc = rc == 0 ? reader->list_keys(r, s->request.open_from_ms, c, e) : rc;
    rc = rc == 0 ? sync_comparison_finish(c, e) : rc;
    s->counts = c->counts;
    s->cannot_judge = c->lacks_windows || s->request.open_from_ms == SYNC_ANY_FINAL;
    rc = rc == 0 ? consider_other_writers(s, e) : rc;
    return rc == 0 && must_save(s) ? sync_comparison_save(c, deletes_extra(s), &s->saved, e) : rc;
}

/* The comparison may have taken long, and another store may have adopted the target meanwhile. */
static int delete_extra(struct sync *s, const struct sync_comparison *c, struct error *e)
{
    struct remote *r = s->remote;
    if (!deletes_extra(s)) {
        return 0;
    }
    struct mark found = {0};
    int rc = r->base.ops->remote->read_mark(r, &found, e);
    if (rc != 0 || !mark_equals(&found, &r->mark)) {
        return rc != 0 ? rc : remote_mark_changed(r, e);
    }
    rc = r->base.ops->remote->reader->remove(r, &c->extra, e);
    if (sync_is_lasting(rc)) {
        s->delete_error = *e;
        s->request.suspects = true;
        return 0;
    }
    s->deleted = rc == 0 ? s->counts.extra : 0;
    return rc == 0 ? FAILPOINT_RESULT(sync_after_delete, e) : rc;
}

/* Send rows under the epoch of the sync. @return as remote_publish */
static int send_rows(struct sync *s, const struct publication *p, struct error *e)
{
    struct remote *r = s->remote;
    uint64_t refused = row_counts_read(&r->counts).refused;
    int rc = p->manifest->row_count == 0 ? 0 : remote_publish(p, e);
    s->refused = row_counts_read(&r->counts).refused - refused;
    return rc;
}

static int send_corrections(struct sync *s, const struct sync_comparison *c, struct error *e)
{
    struct manifest m = *s->publication->manifest;
    m.row_count = s->counts.missing + s->counts.changed;
    /* This attempt, or one before a crash, may have deleted rows that a copy of the target has. */
    if (m.row_count == 0 && (s->remote->mark.epoch > 0 || s->deleted > 0)) {
        return remote_publish_mark(s->remote, &m, e);
    }
    m.byte_count = c->rows.size;
    m.extent_count = 0;
    m.file = slice_of(c->rows.path);
    m.rows = (struct slice){"", 0};
    struct publication p = {s->publication->env, &m, c->rows.path, s->publication->output,
                            .is_old = false};
    return send_rows(s, &p, e);
}

/* Take back a mark that counts some rows of this epoch: an earlier attempt sent other rows. */
static int begin_again(struct remote *r, const struct manifest *m, struct error *e)
{
    if (r->mark.epoch != m->epoch || r->mark.rows == 0) {
        return 0;
    }
    struct mark none = {r->mark.store_id, m->epoch, 0, .id = m->id};
    int rc = r->base.ops->remote->put_mark(r, &none, e);
    r->mark = rc == 0 ? none : r->mark;
    return rc;
}

/* @return 1: the target cannot be read, and s->unread says why; 0; or as remote_publish */
static int send_difference(struct sync *s, struct error *e)
{
    struct remote *r = s->remote;
    struct sync_comparison c;
    OWNED char *list = file_of(s, "json");
    int rc = sync_comparison_open(&c, r, list, e);
    rc = rc == 0 ? compare(s, &c, e) : rc;
    if (sync_is_lasting(rc)) {
        s->unread_error = *e;
        s->unread = s->unread_error.message;
        s->counts = (struct sync_counts){0};
        remote_leave(r);
        sync_comparison_close(&c);
        return 1;
    }
    r->sync.skips_rows = s->counts.same > 0;
    rc = rc == 0 && !s->request.is_check ? delete_extra(s, &c, e) : rc;
    rc = rc == 0 ? note_left_over(s, e) : rc;
    rc = rc == 0 ? write_report(s, e) : rc;
    rc = rc == 0 ? 0 : remote_fail(r, rc, e);
    rc = rc == 0 && !s->request.is_check ? send_corrections(s, &c, e) : rc;
    sync_comparison_close(&c);
    return rc;
}

static int send_all(struct sync *s, struct error *e)
{
    struct publication p = *s->publication;
    p.next = s->remote->base.ops->remote->takes_many ? NULL : p.next;
    int rc = note_left_over(s, e);
    rc = rc == 0 ? write_report(s, e) : rc;
    if (rc != 0) {
        return remote_fail(s->remote, rc, e);
    }
    return s->request.is_check ? 0 : send_rows(s, &p, e);
}

static int prepare(struct sync *s, struct error *e)
{
    struct remote *r = s->remote;
    const struct output_env *env = r->base.env;
    OWNED char *folder = text_path(env->data_folder, "repairs");
    int rc = disk_make_folder(env->disk, folder, e);
    if (r->base.ops->remote->reader == NULL) {
        s->unread = "this kind of target cannot be read back";
    } else if (rc == 0) {
        rc = begin_again(r, s->publication->manifest, e);
    }
    return rc == 0 ? 0 : remote_fail(r, rc, e);
}

static int run_sync(struct sync *s, struct error *e)
{
    struct remote *r = s->remote;
    const struct manifest *m = s->publication->manifest;
    int rc = remote_connect(r, true, e);
    if (rc != 0 ||
        (r->has_marks && mark_rows_of(&r->mark, m->epoch, 1 + m->row_count) > m->row_count)) {
        return rc;
    }
    rc = prepare(s, e);
    if (rc == 0 && !s->request.is_check) { /* this sync mends the losses up to now */
        (void)sync_notes_remove(&r->sync, SYNC_LOST, NULL);
    }
    r->sync.is_sending = true;
    r->sync.skips_rows = false;
    rc = rc != 0 ? rc : s->unread == NULL ? send_difference(s, e) : 1;
    rc = rc == 1 ? send_all(s, e) : rc;
    r->sync.is_sending = false;
    if (rc != 0 || s->request.is_check) {
        return rc;
    }
    remote_note_content(r);
    if (s->refused > 0) { /* the rows are out, so an error must not have them sent again */
        (void)write_report(s, NULL);
    }
    log_outcome(s);
    return 0;
}

/* --- lists of manifests --- */

static bool is_sync(const struct publication *p)
{
    struct sync_request unused;
    return sync_request_find(p->manifest, &unused);
}

bool sync_is_among(const struct publication *first)
{
    bool is = false;
    bool is_remote = first->output != NULL && remote_of(first->output) != NULL;
    for (const struct publication *p = first; is_remote && p != NULL && !is; p = p->next) {
        is = is_sync(p);
    }
    return is;
}

/* Publish the manifests from `first` up to `end`, without checks and empty ones. */
static int publish_plain(const struct publication *first, const struct publication *end,
                         struct error *e)
{
    uint32_t count = 0;
    for (const struct publication *p = first; p != end; p = p->next) {
        count++;
    }
    OWNED struct publication *list = memory_zero(count + 1, sizeof *list);
    count = 0;
    for (const struct publication *p = first; p != end; p = p->next) {
        struct sync_request q;
        if (p->manifest->row_count > 0 && !(sync_request_find(p->manifest, &q) && q.is_check)) {
            list[count] = *p;
            list[count].next = &list[count + 1];
            count++;
        }
    }
    if (count == 0) {
        return 0;
    }
    list[count - 1].next = NULL;
    return remote_publish(list, e);
}

/* A table that takes no row needs later rows to tell who is at fault. So the syncs of the list give
 * up their comparison, and count as plain rows. */
static int publish_unread(struct remote *r, const struct publication *first, struct error *e)
{
    int rc = 0;
    for (const struct publication *p = first; p != NULL && rc == 0; p = p->next) {
        struct sync s = {r, p, .unread = "the target was refusing all rows"};
        if (sync_request_find(p->manifest, &s.request)) {
            rc = note_left_over(&s, e);
            (void)write_report(&s, NULL);
        }
    }
    return rc == 0 ? publish_plain(first, NULL, e) : remote_fail(r, rc, e);
}

/* Such a sync was planned for the target of its time. It must not delete what has come since. */
static bool is_of_backup(const struct remote *r, const struct publication *p)
{
    return p->manifest->epoch <= r->sync.restored_epoch;
}

int sync_publish(const struct publication *first, struct error *e)
{
    struct remote *r = (struct remote *)first->output;
    bool takes_many = r->base.ops->remote->takes_many;
    if (!takes_many && !is_sync(first)) {
        return remote_publish(first, e);
    }
    if (takes_many && r->wants_later_rows) {
        return publish_unread(r, first, e);
    }
    int rc = 0;
    for (const struct publication *p = first; p != NULL && rc == 0;) {
        const struct publication *end = p;
        while (end != NULL && !is_sync(end)) {
            end = end->next;
        }
        struct sync s = {r, p, .unread = NULL};
        if (sync_request_find(p->manifest, &s.request)) {
            rc = is_of_backup(r, p) ? publish_plain(p, p->next, e) : run_sync(&s, e);
            memory_free(s.saved);
            p = takes_many ? p->next : NULL;
        } else {
            rc = publish_plain(p, end, e);
            p = end;
        }
    }
    return rc;
}
