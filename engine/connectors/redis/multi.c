#include "connectors/redis/multi.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/log.h"
#include "base/text.h"
#include "connectors/redis/commands.h"
#include "pipeline/output/kept_rows.h"
#include "pipeline/output/outbox_rows.h"
#include "pipeline/output/row_fields.h"

#define REFUSED "tidemill_refused"
/* Redis serves nobody else during EXEC, so a transaction with this many rows takes no further
 * epoch. */
#define BACKLOG_ROWS 20000
/* A smaller row is never what fills Redis. */
#define LARGE_ROW_BYTES (512 * KIB)

static int ask(struct redis_output *o, const char *const *words, const char **reply,
               struct error *e)
{
    return database_judge_error(&o->database, redis_ask(o->client, words, reply, e), e);
}

/* --- the mark, and the types of keys --- */

/* In a cluster, each call may be about another shard. */
static void name_mark(struct redis_output *o)
{
    memory_free(o->mark_key);
    o->mark_key = text_format("tidemill_marks:%s", remote_mark_name(&o->database.remote));
}

static char *text_of_mark(const struct mark *mark)
{
    OWNED char *head = mark_to_text(mark);
    return text_format("%s %" PRIu64, head, mark->epoch);
}

int multi_put_mark(struct remote *r, const struct mark *mark, struct error *e)
{
    struct redis_output *o = (struct redis_output *)r;
    OWNED char *text = text_of_mark(mark);
    return ask(o, WORDS("SET", o->mark_key, text), NULL, e);
}

static int check_type(struct redis_output *o, const char *key, const char *needed, struct error *e)
{
    const char *type = NULL;
    int rc = needed == NULL ? 0 : ask(o, WORDS("TYPE", key), &type, e);
    if (rc == 0 && type != NULL && strcmp(type, "none") != 0 && strcmp(type, needed) != 0) {
        rc = error_set(e, MILL_EINVAL, "the key %s is a %s, but the output needs a %s there", key,
                       type, needed);
    }
    return database_judge_error(&o->database, rc, e);
}

static int read_mark(struct redis_output *o, struct mark *found, struct error *e)
{
    const char *text = NULL;
    name_mark(o);
    int rc = ask(o, WORDS("GET", o->mark_key), &text, e);
    if (rc == 0 && text != NULL) {
        size_t size = strcspn(text, " ");
        *found = mark_from_text((struct slice){text, size}, strtoull(text + size, NULL, 10));
    }
    return rc;
}

int multi_look(struct redis_output *o, bool is_keyed, struct mark *found, struct error *e)
{
    struct commands c;
    commands_init(&c, &o->database.remote.base.graph->settings, is_keyed);
    int rc = check_type(o, c.key.data, c.needed_type, e);
    commands_deinit(&c);
    rc = rc == 0 ? check_type(o, REFUSED, "list", e) : rc;
    return rc == 0 ? read_mark(o, found, e) : rc;
}

static int watch_mark(struct redis_output *o, struct error *e)
{
    name_mark(o);
    return ask(o, WORDS("WATCH", o->mark_key), NULL, e);
}

int multi_swap_mark(struct remote *r, const struct mark *mark, struct error *e)
{
    struct redis_output *o = (struct redis_output *)r;
    struct mark found = {0};
    const char *reply = NULL;
    int rc = watch_mark(o, e);
    rc = rc == 0 ? read_mark(o, &found, e) : rc;
    if (rc == 0 && mark_equals(&found, &r->mark)) {
        rc = ask(o, WORDS("MULTI"), NULL, e);
        rc = rc == 0 ? multi_put_mark(r, mark, e) : rc;
        rc = rc == 0 ? ask(o, WORDS("EXEC"), &reply, e) : rc;
    }
    return rc == 0 && reply == NULL ? remote_mark_changed(r, e) : rc;
}

/* --- one try of a transaction --- */

enum command_kind { COMMAND_OURS, COMMAND_REMOVAL, COMMAND_PUT, COMMAND_KINDS };

struct failure {
    uint64_t command; /* its number in the transaction */
    const char *reason;
};

/* The row of a command. */
struct origin {
    const struct manifest *manifest;
    uint64_t number;
    struct slice row;
};

/* One call of multi_send. */
struct sending {
    struct redis_output *output;
    const struct publication *first; /* the transaction begins in this publication... */
    uint64_t skipped;                /* ...after this many rows */
    uint64_t rows_max;
    struct outbox_rows rows;
    bool is_open; /* `rows` is where the transaction begins */
    struct kept_rows kept;

    /* The state of the current try. */
    struct commands commands;
    struct buffer kinds; /* a command_kind for each command that was sent */
    uint64_t row_count;
    uint64_t kept_count;
    uint64_t full_at; /* the first command for which Redis had no room; UINT64_MAX: none */

    /* The first try lists the commands that fail. The second has the same commands. */
    struct failure *failures;
    uint32_t failure_count;
    uint32_t failure_capacity;
    struct arena reasons;
    bool is_second;
    uint32_t next_failure;
    struct origin *origins; /* in the second try: one for each item of `commands` */
    uint32_t origin_capacity;
    struct arena origin_rows;
};

static int note_error(void *context, uint64_t command, struct error *e)
{
    struct sending *s = context;
    if (redis_is_full(e)) {
        s->full_at = command < s->full_at ? command : s->full_at;
        return 0;
    }
    if (e->code != MILL_EIO || s->is_second || s->kinds.data[command] == COMMAND_OURS) {
        return e->code;
    }
    const char *reason = s->failure_count > 0 ? s->failures[s->failure_count - 1].reason : "";
    if (strcmp(reason, e->message) != 0) {
        reason = arena_text(&s->reasons, e->message);
    }
    s->failures =
        memory_room(s->failures, s->failure_count, &s->failure_capacity, sizeof *s->failures);
    s->failures[s->failure_count++] = (struct failure){command, reason};
    return 0;
}

static int queue(struct sending *s, enum command_kind kind, const struct slice *words,
                 uint32_t count, struct error *e)
{
    check(buffer_append_byte(&s->kinds, (uint8_t)kind) == 0);
    int rc = s->full_at == UINT64_MAX ? redis_send(s->output->client, words, count, e) : 0;
    return database_judge_error(&s->output->database, rc, e);
}

/* If Redis cannot take even the refusal's list entry, the row stays in the data directory. */
static int queue_refusal(struct sending *s, const struct origin *from, const char *reason,
                         struct error *e)
{
    struct database *d = &s->output->database;
    OWNED_BUFFER text = {.max = ROW_TEXT_BYTES_MAX};
    database_describe_refused(d, from->manifest->epoch, from->row, reason, &text);
    if (text.size <= s->commands.word_max) {
        struct slice words[] = {{"RPUSH", 5}, {REFUSED, strlen(REFUSED)}, buffer_slice(&text)};
        database_note_refused(d, reason);
        return queue(s, COMMAND_OURS, words, 3, e);
    }
    struct mill_cell value = row_fields_cell(from->row);
    buffer_clear(&text);
    row_fields_add_json(&value, &text);
    s->kept_count++;
    return kept_rows_add(&s->kept, from->manifest, from->number, buffer_slice(&text), reason, e);
}

/* A refused command keeps its number, also if nothing is sent in its place. */
static int queue_in_place(struct sending *s, const struct origin *from, struct error *e)
{
    uint64_t before = s->kinds.size;
    int rc = queue_refusal(s, from, s->failures[s->next_failure++].reason, e);
    const struct slice words[] = {{"GET", 3}, {s->output->mark_key, strlen(s->output->mark_key)}};
    return rc == 0 && s->kinds.size == before ? queue(s, COMMAND_OURS, words, 2, e) : rc;
}

static int queue_commands(struct sending *s, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; rc == 0 && i < s->commands.count; i++) {
        const struct redis_command *c = &s->commands.items[i];
        bool is_refused = s->is_second && s->next_failure < s->failure_count &&
                          s->failures[s->next_failure].command == s->kinds.size;
        rc = is_refused
                 ? queue_in_place(s, &s->origins[i], e)
                 : queue(s, c->removes ? COMMAND_REMOVAL : COMMAND_PUT, c->words, c->count, e);
    }
    commands_clear(&s->commands);
    arena_reset(&s->origin_rows);
    return rc;
}

static int add_row(struct sending *s, struct slice row, struct error *e)
{
    struct origin from = {s->rows.publication->manifest, s->rows.count - 1, row};
    const char *refusal = commands_add(&s->commands, row);
    s->row_count++;
    if (refusal != NULL) {
        return queue_refusal(s, &from, refusal, e);
    }
    if (s->is_second) {
        uint32_t item = s->commands.last;
        from.row = arena_slice(&s->origin_rows, row);
        s->origins = memory_room(s->origins, item, &s->origin_capacity, sizeof *s->origins);
        s->origins[item] = from;
    }
    return commands_are_full(&s->commands) ? queue_commands(s, e) : 0;
}

static int read_row(struct sending *s, struct slice *row, struct error *e)
{
    int rc = outbox_rows_next(&s->rows, row, e);
    return rc == 0 ? error_set(e, MILL_ECORRUPT, "rows that wait to be published are missing")
                   : (rc == 1 ? 0 : rc);
}

static int open_rows(struct sending *s, struct error *e)
{
    struct slice row;
    outbox_rows_close(&s->rows);
    int rc = outbox_rows_open(&s->rows, s->first, e);
    while (rc == 0 && s->rows.count < s->skipped) {
        rc = read_row(s, &row, e);
    }
    return rc;
}

static bool is_after_epoch(const struct sending *s)
{
    return s->rows.count == s->rows.publication->manifest->row_count;
}

static bool is_after_all(const struct sending *s)
{
    return is_after_epoch(s) && s->rows.publication->next == NULL;
}

static bool has_enough(const struct sending *s)
{
    bool may_end = s->row_count >= BACKLOG_ROWS && !s->output->database.remote.wants_later_rows;
    return s->row_count == s->rows_max || s->full_at != UINT64_MAX || is_after_all(s) ||
           (may_end && is_after_epoch(s));
}

static struct mark mark_of(const struct sending *s)
{
    return remote_mark_after(&s->output->database.remote, s->rows.publication->manifest,
                             s->rows.count);
}

static int queue_end(struct sending *s, struct error *e)
{
    const struct redis_command *expiry = &s->commands.expiry;
    const char *key = s->output->mark_key;
    struct mark mark = mark_of(s);
    OWNED char *text = text_of_mark(&mark);
    const struct slice words[] = {{"SET", 3}, {key, strlen(key)}, {text, strlen(text)}};
    int rc = expiry->count == 0 ? 0 : queue(s, COMMAND_OURS, expiry->words, expiry->count, e);
    rc = rc == 0 ? queue(s, COMMAND_OURS, words, 3, e) : rc;
    return rc == 0
               ? database_judge_error(&s->output->database, redis_flush(s->output->client, e), e)
               : rc;
}

/* A row that needs half of all memory may not fit however long we wait. */
static uint64_t word_max_of(const struct redis_output *o)
{
    uint64_t large = o->memory_max / 2;
    return o->is_cramped && large >= LARGE_ROW_BYTES && large < o->word_max ? large : o->word_max;
}

/* Queues all commands between MULTI and EXEC. */
static int queue_all(struct sending *s, struct error *e)
{
    int rc = s->is_open ? 0 : open_rows(s, e);
    s->is_open = false;
    s->output->database.open = (struct database_rows){0};
    s->commands.word_max = word_max_of(s->output);
    s->row_count = s->kept_count = s->next_failure = 0;
    s->full_at = UINT64_MAX;
    buffer_clear(&s->kinds);
    redis_catch_errors(s->output->client, note_error, s);
    while (rc == 0 && !has_enough(s)) {
        struct slice row;
        rc = read_row(s, &row, e);
        rc = rc == 0 ? add_row(s, row, e) : rc;
    }
    rc = rc == 0 ? queue_commands(s, e) : rc;
    rc = rc == 0 ? queue_end(s, e) : rc;
    redis_catch_errors(s->output->client, NULL, NULL);
    return rc;
}

/* --- the outcome of a try --- */

static void forget_failures(struct sending *s)
{
    s->is_second = false;
    s->failure_count = 0;
    arena_reset(&s->reasons);
}

static int shrink(struct sending *s, struct error *e)
{
    forget_failures(s);
    if (s->row_count > 1) {
        s->rows_max = (s->full_at < s->row_count ? s->full_at : s->row_count) / 2;
        s->rows_max += s->rows_max == 0;
        return 0;
    }
    if (!s->output->is_cramped) {
        s->output->is_cramped = true;
        return 0;
    }
    error_set(e, MILL_EIO,
              "Redis has no room for a single row (OOM); raise its maxmemory, or remove keys");
    return database_judge_error(&s->output->database, MILL_EIO, e);
}

/* Whether Redis forbids the command that removes rows, or only the keys of some rows. The command
 * is tried on the mark, which is allowed, in a transaction that is discarded. */
static int try_removal(struct sending *s, struct error *e)
{
    struct redis_output *o = s->output;
    struct redis_command c = commands_removal_of(&s->commands, slice_of(o->mark_key));
    int rc = redis_ask(o->client, WORDS("MULTI"), NULL, e);
    rc = rc == 0 ? redis_send(o->client, c.words, c.count, e) : rc;
    rc = rc == 0 ? redis_ask(o->client, WORDS("DISCARD"), NULL, e) : rc;
    return database_judge_error(&o->database, rc, e);
}

/* The failed rows are at fault if another row was accepted. An accepted removal does not show that
 * writing works, nor an accepted write that removing works. */
static int judge_failures(struct sending *s, struct error *e)
{
    uint64_t sent[COMMAND_KINDS] = {0};
    uint64_t failed[COMMAND_KINDS] = {0};
    for (size_t i = 0; i < s->kinds.size; i++) {
        sent[(uint8_t)s->kinds.data[i]]++;
    }
    for (uint32_t i = 0; i < s->failure_count; i++) {
        failed[(uint8_t)s->kinds.data[s->failures[i].command]]++;
    }
    enum command_kind kind = sent[COMMAND_PUT] > 0 ? COMMAND_PUT : COMMAND_REMOVAL;
    s->is_second = failed[kind] < sent[kind];
    if (s->is_second) {
        bool removes_none =
            sent[COMMAND_REMOVAL] > 0 && failed[COMMAND_REMOVAL] == sent[COMMAND_REMOVAL];
        return removes_none ? try_removal(s, e) : 0;
    }
    error_set(e, MILL_EIO, "%s", s->failures[0].reason);
    return database_blame_target(&s->output->database, s->first->manifest->epoch, e);
}

/* Somebody has changed the key's type since we checked it. So all rows have failed, but the mark
 * has moved. We cannot WATCH that key: a reader that pops from a list would starve us. */
static int take_mark_back(struct remote *r, const struct mark *moved, struct error *e)
{
    struct error unused;
    struct mark before = r->mark;
    r->mark = *moved;
    int rc = r->shared != NULL ? multi_swap_mark(r, &before, &unused)
                               : multi_put_mark(r, &before, &unused);
    r->mark = before;
    if (rc != 0) {
        e->code = MILL_EIO;
        error_prefix(e, "the rows of a batch are lost: ");
        if (r->shared != NULL) { /* the instance goes on, and would report only lasting errors */
            log_error("%s: %s", r->base.graph->label, e->message);
        }
        return MILL_EIO;
    }
    return e->code = MILL_EDOWN;
}

static void go_on(struct sending *s)
{
    s->first = s->rows.publication;
    s->skipped = s->rows.count;
    if (is_after_epoch(s)) {
        s->first = s->first->next;
        s->skipped = 0;
    }
    s->is_open = true;
    s->output->is_cramped = false;
    s->rows_max += s->rows_max == UINT64_MAX ? 0 : s->rows_max / 8 + 1;
    forget_failures(s);
}

static int commit(struct sending *s, struct error *e)
{
    struct database *d = &s->output->database;
    struct mark mark = mark_of(s);
    const char *reply = NULL;
    int rc = kept_rows_finish(&s->kept, e);
    if (rc != 0) {
        return rc;
    }
    database_committing(d, &mark, s->row_count - s->kept_count);
    rc = redis_ask(s->output->client, WORDS("EXEC"), &reply, e);
    if (rc == MILL_EREJECTED) {
        return take_mark_back(&d->remote, &mark, e);
    }
    if (rc != 0) {
        return redis_is_full(e) ? shrink(s, e) : database_judge_error(d, rc, e);
    }
    if (reply == NULL) {
        return error_set(e, MILL_EDOWN, "the mark has changed during a transaction");
    }
    database_committed(d);
    d->remote.mark = mark;
    go_on(s);
    return 0;
}

static int transact(struct sending *s, struct error *e)
{
    int rc = ask(s->output, WORDS("MULTI"), NULL, e);
    rc = rc == 0 ? queue_all(s, e) : rc;
    if (rc != 0) {
        return rc;
    }
    if (s->full_at == UINT64_MAX && (s->failure_count == 0 || s->is_second)) {
        return commit(s, e);
    }
    rc = ask(s->output, WORDS("DISCARD"), NULL, e);
    if (rc != 0) {
        return rc;
    }
    return s->full_at == UINT64_MAX ? judge_failures(s, e) : shrink(s, e);
}

static int watch_and_transact(struct sending *s, struct error *e)
{
    struct redis_output *o = s->output;
    struct remote *r = &o->database.remote;
    struct mark found = {0};
    int rc = watch_mark(o, e);
    rc = rc == 0 ? multi_look(o, s->first->manifest->is_keyed, &found, e) : rc;
    if (rc != 0 || mark_equals(&found, &r->mark)) {
        return rc == 0 ? transact(s, e) : rc;
    }
    struct mark wanted = remote_mark_after(r, remote_last_manifest(r, s->first), MARK_ALL_ROWS);
    s->first = NULL;
    rc = ask(o, WORDS("UNWATCH"), NULL, e);
    return rc == 0 ? database_judge_mark(&o->database, &found, &wanted, e) : rc;
}

int multi_send(struct remote *r, const struct publication *p, uint64_t skipped, struct error *e)
{
    struct redis_output *o = (struct redis_output *)r;
    struct sending s = {.output = o,
                        .first = p,
                        .skipped = skipped,
                        .rows_max = UINT64_MAX,
                        .rows.file.fd = -1,
                        .kept.remote = r,
                        .kinds.max = SIZE_MAX / 2};
    commands_init(&s.commands, &r->base.graph->settings, p->manifest->is_keyed);
    int rc = 0;
    while (rc == 0 && s.first != NULL) {
        rc = watch_and_transact(&s, e);
    }
    int finished = kept_rows_finish(&s.kept, e);
    outbox_rows_close(&s.rows);
    commands_deinit(&s.commands);
    buffer_deinit(&s.kinds);
    memory_free(s.failures);
    memory_free(s.origins);
    arena_deinit(&s.reasons);
    arena_deinit(&s.origin_rows);
    return finished == 0 ? rc : finished;
}
