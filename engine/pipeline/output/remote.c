#include "pipeline/output/remote.h"

#include <inttypes.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/min_max.h"
#include "base/text.h"
#include "pipeline/data/doubts.h"
#include "pipeline/output/forms/spool.h"
#include "pipeline/output/published_epoch.h"
#include "pipeline/output/row_view.h"

/* A manifest has room for inline rows, the settings, and some names. */
#define SETTINGS_BYTES_MAX (MANIFEST_BYTES_MAX - LIMIT_INLINE_ROWS_BYTES - 8 * KIB)

/* --- opening, and preparing rows --- */

/* An override is used once. An output that is opened again, after a reload has failed, must not
 * take its target back from a store that has adopted it since. */
void remote_take_override(struct remote *r, enum override_kind kind)
{
    struct override *c = overrides_find_path(r->base.env->overrides, kind, r->base.graph->target);
    if (c != NULL && !c->is_taken) {
        c->is_taken = r->overrides[kind] = true;
    }
}

uint64_t remote_address(const struct settings *settings)
{
    static const char *const names[] = {"url", "brokers", "file", "s3.endpoint"};
    uint64_t hash = 0;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        const char *text = settings_text(settings, names[i]);
        hash = text == NULL ? hash : hash_bytes_seeded(text, strlen(text), hash);
    }
    return hash | 1;
}

static bool has_any_override(const struct remote *r)
{
    return memchr(r->overrides, true, sizeof r->overrides) != NULL;
}

static int read_notes(struct remote *r, struct error *e)
{
    const struct output_env *env = r->base.env;
    int rc = remote_notes_open(env->store, r->base.graph->target, &r->stored, e);
    uint64_t published = published_epoch_read(env->disk, env->data_folder);
    r->in_batch = r->stored;
    r->address = remote_address(&r->base.graph->settings);
    r->without_id = r->stored.without_id;
    /* Releases without ids noted no address, but began no epoch before the target had answered. */
    r->was_known = r->stored.address == 0 ? r->without_id > 0 : r->stored.address == r->address;
    r->was_known = r->was_known && !has_any_override(r);
    r->published = r->stored.published;
    r->prepared = r->stored.prepared < env->epoch ? r->stored.prepared : env->epoch;
    r->sent = r->prepared < published ? r->prepared : published;
    r->sent = r->sent < r->stored.published ? r->stored.published : r->sent;
    return rc;
}

int remote_open(struct output *o, struct error *e)
{
    struct remote *r = (struct remote *)o;
    r->name = text_format("%s/%s", o->env->job_name, o->graph->target);
    r->has_marks = o->ops->remote->put_mark != NULL;
    r->renew_us = INT64_MAX;
    if (r->shared != NULL) {
        return 0;
    }
    remote_take_override(r, OVERRIDE_ADOPT);
    remote_take_override(r, OVERRIDE_ASSUME_PUBLISHED);
    remote_take_override(r, OVERRIDE_PUBLISH_AGAIN);
    buffer_init(&r->settings, SETTINGS_BYTES_MAX);
    if (settings_encode(&o->graph->settings, &r->settings) != 0) {
        return error_set(e, MILL_ESCRIPT, "%s: its options are larger than %zu bytes",
                         o->graph->label, r->settings.max);
    }
    int rc = read_notes(r, e);
    sync_notes_open(&r->sync, o, r->address);
    bool is_new = o->env->epoch > 0 && r->stored.address == 0 && r->stored.prepared == 0;
    if (rc == 0 && is_new && !o->graph->has_current_rows) { /* else a new ledger sends all rows */
        rc = sync_notes_add(&r->sync, SYNC_NEW, e);
    }
    return rc == 0 ? row_counts_load(&r->counts, o->graph, o->env->store, e) : rc;
}

void remote_excuse(struct remote *r)
{
    r->was_known = !has_any_override(r);
    if (r->stored.address == 0) { /* rows may wait for a target that has never had a mark */
        r->sent = r->stored.published;
    }
}

void remote_leave(struct remote *r)
{
    if (r->is_connected) {
        r->is_connected = false;
        if (r->base.ops->remote->disconnect != NULL) {
            r->base.ops->remote->disconnect(r);
        }
    }
}

void remote_close(struct output *o)
{
    struct remote *r = (struct remote *)o;
    row_counts_report(&r->counts, o->graph);
    remote_leave(r);
    buffer_deinit(&r->settings);
    memory_free(r->name);
}

struct manifest remote_manifest(const struct remote *r, const struct output_epoch *epoch)
{
    const struct output *o = &r->base;
    const char *format = o->form != NULL ? SPOOL : o->graph->format;
    struct manifest m = output_manifest(o, epoch, o->ops->manifests[0]);
    m.folder = slice_of(o->graph->target);
    m.name = buffer_slice(&r->settings);
    m.part = slice_of(format);
    return m;
}

int remote_prepare(struct output *o, const struct output_epoch *epoch, struct rows_reader *rows,
                   struct buffer *manifest, struct error *e)
{
    struct remote *r = (struct remote *)o;
    struct manifest m = remote_manifest(r, epoch);
    r->preparing = rows->row_count > 0 && r->has_marks ? epoch->number : 0;
    return rows->row_count == 0 ? 0 : outbox_prepare(o, &m, rows, manifest, e);
}

bool remote_may_start_without(const struct remote *r)
{
    return r->was_known || r->was_reached;
}

void remote_commit_into(struct remote *r, struct store_batch *batch)
{
    struct remote_notes *now = &r->in_batch;
    now->published = r->published;
    now->prepared = r->preparing > 0 ? r->preparing : r->stored.prepared;
    now->address = r->was_reached ? r->address : r->stored.address;
    if (memcmp(now, &r->stored, sizeof *now) != 0) {
        remote_notes_put(batch, r->base.graph->target, now);
    }
    row_counts_commit_into(&r->counts, r->base.graph, batch);
}

/* --- the mark --- */

static bool links_files(const struct remote *r)
{
    return settings_flag(&r->base.graph->settings, "is_chain");
}

/* An epoch that was begun keeps its link. */
static struct mark_link link_of(const struct remote *r, const struct manifest *m)
{
    struct mark_link last = r->mark.link;
    bool is_new = links_files(r) && r->mark.epoch != m->epoch;
    return is_new ? (struct mark_link){max_u64(m->epoch, last.number + 1), last.number} : last;
}

struct mark remote_mark_after(const struct remote *r, const struct manifest *m, uint64_t rows)
{
    return (struct mark){r->base.env->store_id, m->epoch,
                         rows < m->row_count ? rows : MARK_ALL_ROWS, m->id, link_of(r, m)};
}

int remote_mark_changed(const struct remote *r, struct error *e)
{
    return error_set(e, MILL_EDOWN, "the mark of %s has changed", r->base.graph->target);
}

static struct mark_bounds bounds_of(const struct remote *r)
{
    const struct output_env *env = r->base.env;
    return (struct mark_bounds){env->store_id, r->published,  r->sent,
                                r->prepared,   r->without_id, env->ids};
}

static enum mark_verdict verdict_of(const struct remote *r)
{
    struct mark_bounds ours = bounds_of(r);
    return mark_judge(&r->mark, &ours);
}

/* Returns the override that resolves the mark, or OVERRIDE_COUNT if no override does. */
static enum override_kind find_override(const struct remote *r)
{
    enum override_kind kind = 0;
    while (kind < OVERRIDE_COUNT &&
           !(r->overrides[kind] && mark_is_resolved_by(verdict_of(r), kind))) {
        kind++;
    }
    return kind;
}

/* Whether the mark belongs to a store that --fresh has replaced with this store. */
static bool is_inherited(const struct remote *r)
{
    const struct output_env *env = r->base.env;
    return verdict_of(r) == MARK_FOREIGN && !r->was_reached && r->sent == 0 &&
           remote_notes_is_former(env->disk, env->data_folder, r->mark.store_id);
}

int remote_check_takeover(const struct remote *r, struct error *e)
{
    bool may_adopt =
        !mark_may_have_rows(&r->mark) || settings_flag(&r->base.graph->settings, "may_be_adopted");
    if (may_adopt && r->overrides[OVERRIDE_ADOPT]) {
        return 0;
    }
    OWNED char *word = text_shell_word(r->base.graph->target);
    OWNED char *adopt = text_format(". If no record will come twice, go on with --adopt %s", word);
    return error_set(e, MILL_EREFUSED,
                     "%s has the rows of another job or data directory, or from before --fresh, "
                     "and its readers would count both. Give each writer a folder or topic of its "
                     "own; restore that data directory; or write to a new one, and start the "
                     "readers with --fresh%s",
                     word, may_adopt ? adopt : "");
}

/* A store that a cluster has left goes on where that stopped, so it takes nothing over. */
static bool takes_readers_over(const struct remote *r)
{
    bool goes_on = is_inherited(r) && r->base.env->epoch > 0;
    return settings_flag(&r->base.graph->settings, "has_readers") &&
           verdict_of(r) == MARK_FOREIGN && mark_may_have_rows(&r->mark) && !goes_on;
}

static int check_mark(struct remote *r, struct error *e)
{
    if (takes_readers_over(r) && remote_check_takeover(r, e) != 0) {
        return e->code;
    }
    enum mark_verdict verdict = verdict_of(r);
    struct mark_bounds ours = bounds_of(r);
    bool is_refused = verdict != MARK_GOOD && verdict != MARK_UNUSED &&
                      find_override(r) == OVERRIDE_COUNT && !is_inherited(r);
    const char *target = r->base.graph->target;
    int rc = is_refused ? mark_refuse(&r->mark, &ours, target, e) : 0;
    if (rc != 0 && r->sync.output != NULL && (verdict == MARK_MISSING || verdict == MARK_BEHIND)) {
        OWNED char *text = memory_text(e->message);
        OWNED char *job = text_shell_word(r->base.env->job_name);
        OWNED char *word = text_shell_word(target);
        error_set(e, rc,
                  "%s. For a stopped job, `tidemill sync %s --publish-again %s` gives it all "
                  "current rows",
                  text, job, word);
    }
    return rc;
}

static void report_replacement(const struct remote *r, enum override_kind override, uint64_t epoch)
{
    const struct graph_output *g = r->base.graph;
    if (override != OVERRIDE_COUNT) {
        log_warn("%s: with %s, %s keeps the rows that it has, and gets those after batch %" PRIu64,
                 g->label, override_option(override), g->target, epoch);
    } else if (r->mark.epoch > 0) {
        log_warn("%s: %s keeps the rows that it got before --fresh, or from a cluster", g->label,
                 g->target);
    }
    if (override == OVERRIDE_PUBLISH_AGAIN && r->mark.epoch > epoch && row_view_replaces_rows(g) &&
        !settings_flag(&g->current, "of_snapshots")) {
        log_warn("%s: those rows overwrite newer ones of the same keys, final ones too. They are "
                 "right only if the job still has all input since its backup",
                 g->label);
    }
    if (override == OVERRIDE_PUBLISH_AGAIN && r->mark.epoch > epoch && !row_view_replaces_rows(g) &&
        settings_flag(&g->settings, "has_readers")) {
        doubts_note(g->target,
                    "%s: the jobs that read %s count the rows from after the backup twice. If that "
                    "matters, write to a new folder or topic, and restore those jobs too",
                    g->label, g->target);
    }
    if (r->sync.output != NULL) { /* a sync follows, or a trouble that asks for one */
        return;
    }
    if (override == OVERRIDE_PUBLISH_AGAIN && g->has_current_rows && r->mark.epoch > epoch) {
        log_warn("%s: %s may stay wrong: the job does not know the rows that it wrote there after "
                 "batch %" PRIu64 ", so it cannot withdraw or correct them. To get the right rows, "
                 "give the output a new, empty target",
                 g->label, g->target, epoch);
    }
    /* Rows may outlive their mark, but an older mark is that of an older copy. */
    bool lacks_rows = override == OVERRIDE_PUBLISH_AGAIN ||
                      (override == OVERRIDE_ASSUME_PUBLISHED && r->mark.epoch > 0);
    if (lacks_rows && g->has_current_rows && r->mark.epoch < epoch) {
        OWNED char *topic = text_format("%s lacks rows", g->target);
        doubts_note(topic,
                    "%s: %s lacks rows that it got up to batch %" PRIu64 ", and gets them only "
                    "when they change. To get all current rows, give the output a new, empty "
                    "target of another name",
                    g->label, g->target, epoch);
    }
}

/* Returns the mark of a target that has all rows up to `epoch`. That epoch may have had no rows. */
static struct mark mark_up_to(const struct remote *r, uint64_t epoch)
{
    const struct output_env *env = r->base.env;
    uint64_t id = batch_ids_of(env->ids, epoch);
    bool lacks_id = id == 0 && env->ids != NULL && epoch > r->without_id;
    uint64_t number = links_files(r) ? max_u64(r->mark.link.number, epoch) : 0;
    return (struct mark){
        env->store_id, lacks_id ? r->without_id : epoch, MARK_ALL_ROWS, id, {number, 0}};
}

int remote_note_used(const struct remote *r, bool has_rows, struct error *e)
{
    const struct output_env *env = r->base.env;
    int rc = remote_notes_put_used(env->disk, env->data_folder, r->base.graph->target, has_rows, e);
    return rc == 0 ? 0 : (e->code = MILL_EDOWN);
}

int remote_note_made(struct remote *r, bool is_made, struct error *e)
{
    r->has_made = is_made;
    return sync_notes_put_made(&r->sync, is_made, e) == 0 ? 0 : (e->code = MILL_EDOWN);
}

int remote_note_lost(struct remote *r, const struct mark *found, struct error *e)
{
    const struct graph_output *g = r->base.graph;
    if (found->epoch == 0 || r->sync.output == NULL) {
        return 0;
    }
    if (output_has_finals(g)) {
        OWNED char *topic = text_format("%s has lost final rows", g->target);
        doubts_note(topic,
                    "%s: %s has lost its rows. No sync brings back those of closed windows or "
                    "expired keys. Take them from a backup of the target, or start over with "
                    "--fresh if all input is still there",
                    g->label, g->target);
    }
    bool gets_all = r->sync.is_sending && !r->sync.skips_rows;
    return gets_all || sync_notes_add(&r->sync, SYNC_LOST, e) == 0 ? 0 : (e->code = MILL_EDOWN);
}

/* @param was_full  the job has left rows there, so an empty target has lost them */
static int look_for_rows(struct remote *r, bool was_full, struct error *e)
{
    const struct remote_ops *ops = r->base.ops->remote;
    enum remote_content content = CONTENT_UNKNOWN;
    if (r->sync.output == NULL || ops->look == NULL || r->shared != NULL) {
        return 0;
    }
    int rc = ops->look(r, &content, e);
    rc = rc == 0 && was_full && content == CONTENT_NONE ? remote_note_lost(r, &r->mark, e) : rc;
    if (rc == 0 && sync_notes_put_full(&r->sync, content == CONTENT_SOME, e) != 0) {
        return e->code = MILL_EDOWN;
    }
    return rc;
}

void remote_note_content(struct remote *r)
{
    struct error e;
    if (r->is_connected && look_for_rows(r, false, &e) != 0) {
        (void)sync_notes_put_full(&r->sync, false, NULL);
        remote_leave(r);
    }
}

/* A mark that was replaced may say "no rows" of a target that has some. */
static bool may_have_rows(const struct remote *r)
{
    const struct output_env *env = r->base.env;
    return r->mark.epoch > 0 || !is_inherited(r) ||
           remote_notes_was_used(env->disk, env->data_folder, r->base.graph->target);
}

/* Note why the target may not have the job's rows, once it has the job's mark. */
static int note_other_rows(struct remote *r, struct error *e)
{
    static const unsigned reasons[] = {
        [MARK_FOREIGN] = SYNC_FRESH, [MARK_AHEAD] = SYNC_RESTORED, [MARK_DIVERGED] = SYNC_RESTORED,
        [MARK_MISSING] = SYNC_LOST,  [MARK_BEHIND] = SYNC_OLDER,
    };
    enum mark_verdict verdict = verdict_of(r);
    unsigned reason = reasons[verdict];
    /* A new store sends all its rows in any case, but cannot withdraw those of the former one. */
    if (verdict == MARK_FOREIGN && r->sent == 0) {
        reason = !may_have_rows(r) ? 0 : r->base.ops->remote->reader == NULL ? SYNC_UNREAD : reason;
    }
    bool is_other = verdict == MARK_MISSING || verdict == MARK_UNUSED ||
                    (verdict == MARK_FOREIGN && !is_inherited(r));
    int rc = reason == SYNC_RESTORED ? sync_notes_add_restored(&r->sync, e)
                                     : sync_notes_add(&r->sync, reason, e);
    rc = rc == 0 && is_other && !r->has_made ? sync_notes_put_made(&r->sync, false, e) : rc;
    return rc == 0 ? 0 : (e->code = MILL_EDOWN);
}

static int replace_mark(struct remote *r, struct error *e)
{
    enum override_kind override = find_override(r);
    uint64_t epoch = override == OVERRIDE_ASSUME_PUBLISHED ? r->sent : r->published;
    struct mark ours = mark_up_to(r, epoch);
    bool is_foreign = verdict_of(r) == MARK_FOREIGN;
    bool has_others = r->mark.epoch > 0 && (is_foreign || epoch == 0);
    int rc = has_others ? remote_note_used(r, true, e) : 0;
    rc = rc == 0 ? note_other_rows(r, e) : rc;
    rc = rc == 0 ? r->base.ops->remote->put_mark(r, &ours, e) : rc;
    if (rc != 0) {
        return rc;
    }
    report_replacement(r, override, epoch);
    r->mark = ours;
    if (override != OVERRIDE_COUNT) {
        r->overrides[override] = false;
    } else if (is_foreign) { /* a cluster's backup needs this option: do not report it as unused */
        r->overrides[OVERRIDE_PUBLISH_AGAIN] = false;
    }
    return 0;
}

/* The mark is judged before the fence too, because a fence would stop the rightful owner. But
 * before the fence, the mark may not yet show a transaction that is ending. */
static int claim(struct remote *r, struct error *e)
{
    const struct remote_ops *ops = r->base.ops->remote;
    bool may_lag = verdict_of(r) == MARK_MISSING || verdict_of(r) == MARK_BEHIND;
    int rc = may_lag && ops->fence != NULL ? 0 : check_mark(r, e);
    if (rc == 0 && ops->fence != NULL) {
        r->mark = (struct mark){0};
        rc = ops->fence(r, &r->mark, e);
        rc = rc == 0 ? check_mark(r, e) : rc;
    }
    return rc == 0 && verdict_of(r) != MARK_GOOD ? replace_mark(r, e) : rc;
}

/* --- talking to the target --- */

static void drop_overrides(struct remote *r)
{
    for (enum override_kind kind = 0; kind < OVERRIDE_COUNT; kind++) {
        if (r->overrides[kind]) {
            override_report_idle(kind, r->base.graph->target);
        }
        r->overrides[kind] = false;
    }
}

static int ensure_connected(struct remote *r, struct error *e)
{
    if (r->is_connected) {
        return 0;
    }
    r->is_connected = true;
    r->has_made = false;
    r->mark = (struct mark){0};
    int rc = r->base.ops->remote->connect(r, &r->mark, e);
    /* A batch that was not confirmed may have emptied the target. A needless sync does no harm,
     * but a needless trouble does. */
    bool is_sure = r->mark.epoch <= r->published || output_syncs_itself(r->base.graph);
    rc = rc == 0 && r->has_marks ? claim(r, e) : rc;
    rc = rc == 0 ? look_for_rows(r, r->sync.is_full && is_sure, e) : rc;
    if (rc == 0) {
        r->was_reached = true;
        drop_overrides(r);
    }
    return rc;
}

static int note_failure(struct remote *r, bool will_wait, struct error *e)
{
    remote_leave(r);
    if (remote_is_stopped(r)) {
        return error_set(e, MILL_ESTOPPED, "stopped");
    }
    if (!text_starts_with(e->message, r->base.graph->label)) {
        error_prefix(e, "%s: ", r->base.graph->label);
    }
    r->is_refused = e->code == MILL_EREFUSED;
    e->code = e->code == MILL_EFAILED ? MILL_EIO : e->code; /* no function of the script failed */
    if (e->code == MILL_EDOWN && will_wait && r->down_since_us == 0) {
        r->down_since_us = clock_elapsed_us();
        log_warn("%s; the job waits for it and keeps trying%s", e->message,
                 remote_may_start_without(r) ? ", while its other outputs go on" : "");
    }
    return e->code;
}

/* Every exchange with the target ends here. */
static int conclude(struct remote *r, int rc, bool will_wait, struct error *e)
{
    int64_t renew_ms = r->has_marks ? r->base.ops->remote->renew_ms : 0;
    r->renew_us = renew_ms == 0 ? INT64_MAX : clock_elapsed_us() + renew_ms * 1000;
    if (rc != 0) {
        return note_failure(r, will_wait, e);
    }
    if (r->down_since_us != 0) {
        log_warn("%s: %s works again after %.1f s", r->base.graph->label, r->base.graph->target,
                 (double)(clock_elapsed_us() - r->down_since_us) / 1e6);
        r->down_since_us = 0;
    }
    return 0;
}

int remote_connect(struct remote *r, bool will_wait, struct error *e)
{
    return conclude(r, ensure_connected(r, e), will_wait, e);
}

int remote_fail(struct remote *r, int rc, struct error *e)
{
    e->code = rc == MILL_ENOSPC ? MILL_EDOWN : rc;
    return conclude(r, e->code, true, e);
}

int remote_try(struct remote *r, bool may_adopt, struct error *e)
{
    r->is_connected = true;
    int rc = r->base.ops->remote->connect(r, &r->mark, e);
    if (rc == 0 && r->has_marks && !may_adopt && verdict_of(r) == MARK_FOREIGN) {
        rc = check_mark(r, e);
    }
    return conclude(r, rc, false, e);
}

int remote_renew(struct remote *r, struct error *e)
{
    const struct remote_ops *ops = r->base.ops->remote;
    if (r->is_connected && ops->put_mark(r, &r->mark, e) == 0) {
        return conclude(r, 0, true, e);
    }
    remote_leave(r); /* a new connection finds out what is wrong */
    int rc = remote_connect(r, true, e);
    return rc == MILL_EDOWN ? 0 : rc;
}

const struct manifest *remote_last_manifest(const struct remote *r, const struct publication *p)
{
    while (r->base.ops->remote->takes_many && p->next != NULL) {
        p = p->next;
    }
    return p->manifest;
}

static uint64_t rows_in_target(const struct remote *r, const struct manifest *m)
{
    return r->rest != NULL ? 0 : mark_rows_of(&r->mark, m->epoch, m->row_count);
}

static int send_rest(struct remote *r, const struct publication *p, struct error *e)
{
    const struct manifest *last = remote_last_manifest(r, p);
    r->sent = last->epoch > r->sent ? last->epoch : r->sent;
    while (rows_in_target(r, p->manifest) == p->manifest->row_count) {
        if (p->manifest == last) {
            return 0;
        }
        p = p->next;
    }
    int rc = r->sync.is_full && !r->sync.is_sending ? look_for_rows(r, true, e) : 0;
    rc = rc == 0 ? r->base.ops->remote->send(r, p, rows_in_target(r, p->manifest), e) : rc;
    if (rc == 0) {
        r->mark = remote_mark_after(r, last, MARK_ALL_ROWS);
        remote_note_content(r);
    }
    return rc;
}

int remote_publish(const struct publication *p, struct error *e)
{
    struct remote *r = (struct remote *)p->output;
    int rc = ensure_connected(r, e);
    rc = rc == 0 ? send_rest(r, p, e) : rc;
    uint64_t epoch = remote_last_manifest(r, p)->epoch;
    if (rc == 0 && r->has_marks && epoch > r->published) {
        r->published = epoch;
    }
    return conclude(r, rc, true, e);
}

int remote_publish_mark(struct remote *r, const struct manifest *m, struct error *e)
{
    struct mark next = remote_mark_after(r, m, MARK_ALL_ROWS);
    r->sent = max_u64(r->sent, m->epoch);
    int rc = r->mark.epoch == 0 ? remote_note_used(r, true, e) : 0;
    rc = rc == 0 ? r->base.ops->remote->swap_mark(r, &next, e) : rc;
    if (rc == 0) {
        r->mark = next;
        r->published = max_u64(r->published, m->epoch);
    }
    return conclude(r, rc, true, e);
}

/* --- in a cluster --- */

static int open_forwarded(struct output *o, struct error *e)
{
    remote_take_override((struct remote *)o, OVERRIDE_ADOPT);
    remote_take_override((struct remote *)o, OVERRIDE_PUBLISH_AGAIN);
    if (overrides_find_path(o->env->overrides, OVERRIDE_ASSUME_PUBLISHED, o->graph->target)) {
        return error_set(e, MILL_EINVAL,
                         "--assume-published: in a cluster, only the marks in %s tell which rows "
                         "were sent; use --publish-again",
                         o->graph->target);
    }
    return 0;
}

const struct output_ops output_forwarded = {
    .name = "forwarded",
    .size = sizeof(struct remote),
    .open = open_forwarded,
    .needs_rows = true,
};

struct remote *remote_open_shared(const struct output_ops *ops, const struct output_env *env,
                                  const struct graph_output *graph, struct remote_shared *shared)
{
    struct remote *r = memory_zero(1, ops->size);
    r->base = (struct output){.ops = ops, .env = env, .graph = graph};
    r->shared = shared;
    int rc = ops->open(&r->base, NULL);
    check(rc == 0);
    return r;
}

void remote_shared_copy(struct buffer *columns, struct slice text)
{
    buffer_clear(columns);
    (void)!buffer_append(columns, text.data, text.size);
}
