/*
 * A data directory is copied at a moment of chance, and jobs run on both copies, in turn or at the
 * same time, with one output that has a mark. They are killed, the power goes, and the server is
 * down or loses requests. No row may be lost without a refusal, or a count of dropped rows, and
 * none may arrive twice.
 *
 * Folders have no lock here, as on a file system without locks.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/memory.h"
#include "base/text.h"
#include "fake_disk.h"
#include "kinds.h"
#include "pipeline/output/publish.h"
#include "pipeline/state/meta.h"
#include "servers.h"

#define STEPS_MAX 60

static const struct kind {
    const char *name;
    const char *target;
    bool is_remote;
    enum server_manner manner;
    uint32_t roll_bytes;
} kinds[] = {
    {"to_postgres", "postgres:t", true, SERVER_SQL, 0},
    {"to_sqlite", "sqlite:t", true, SERVER_SQL, 0},
    {"to_redis", "redis:t", true, SERVER_REDIS, 0},
    {"to_kafka", "kafka:t", true, SERVER_KAFKA, 0},
    {.name = "to_remote_files", .target = "out", .is_remote = true},
    {.name = "to_files", .target = "out"},
    {.name = "to_files", .target = "out", .roll_bytes = 24},
    {.name = "save_as_text_files", .target = "out/saved"},
};

struct copy {
    const char *folder;
    const char *outbox;
    struct store *store; /* NULL: the copy was not made yet */
    uint64_t epoch;
    bool has_row[COPIES_ROWS_MAX]; /* it has committed it */
    bool has_own_rows;             /* since the copy was made */
    uint32_t refusals;
    uint64_t dropped_rows; /* as its backlog has counted them at last */
    struct batch_ids ids;
    struct output_env env;
    struct output *output; /* NULL: it does not run */
    struct publisher publisher;
};

struct trial {
    uint64_t store_id;
    const struct kind *kind;
    struct setting settings[5];
    struct graph_output graph;
    struct fake_disk *fake;
    struct disk disk;
    struct server server;
    struct copy copies[2];
    bool is_in_turn;
    bool is_moved; /* only the second copy runs once it is made */
    uint32_t row_count;
    int64_t time_ms;
};

static bool has_folder(const struct trial *t)
{
    return text_starts_with(t->kind->target, "out");
}

/* --- a job --- */

static void end(struct copy *c)
{
    if (c->publisher.env != NULL && c->publisher.lane_count > 0) {
        struct output_backlog backlog;
        publisher_backlog(&c->publisher, 0, &backlog);
        c->dropped_rows = backlog.dropped_rows;
    }
    if (c->output != NULL) {
        output_close(c->output);
        c->output = NULL;
    }
    if (c->publisher.env != NULL) {
        publisher_close(&c->publisher);
    }
}

/* A copy may have written other rows into a file, which then counts as damaged. Without the lock it
 * may also remove a file from under a job that runs.
 * @return whether the job runs on */
static bool survives(struct trial *t, struct copy *c, int rc, const struct error *e)
{
    if (rc >= 0 || rc == MILL_EDOWN) {
        return true;
    }
    trace("%s ends: %s", c->folder, e->message);
    bool is_about_file = rc == MILL_ECORRUPT || (rc == MILL_ENOENT && !t->is_in_turn);
    bool is_refusal = rc == MILL_EREFUSED || (is_about_file && !t->kind->is_remote);
    if (!is_refusal || t->is_moved || t->copies[1].store == NULL) {
        trace_fail("%s: %s ends: %s", t->kind->name, c->folder, e->message);
    }
    c->refusals++;
    end(c);
    return false;
}

static void start(struct trial *t, struct copy *c)
{
    struct error e = {0};
    trace("%s starts after epoch %" PRIu64, c->folder, c->epoch);
    c->env = (struct output_env){
        .disk = &t->disk,
        .job_name = "job",
        .data_folder = c->folder,
        .outbox = c->outbox,
        .store_id = t->store_id,
        .store = c->store,
        .epoch = c->epoch,
        .ids = &c->ids,
    };
    int rc = batch_ids_open(&c->ids, c->store, c->epoch, random_below(UINT32_MAX), &e);
    if (rc == 0) {
        rc = !has_folder(t) ? server_open_output(&t->server, &c->env, &t->graph, &c->output, &e)
                            : output_open(&c->env, &t->graph, 1, &c->output, &e);
    }
    rc = rc == 0 ? publisher_open(&c->publisher, &c->env, &c->output, 1, &e) : rc;
    rc = rc == 0 ? publisher_clean_up(&c->publisher, &e) : rc;
    survives(t, c, rc, &e);
}

static bool may_begin_epoch(struct trial *t, struct copy *c)
{
    struct remote *r = (struct remote *)c->output;
    struct error e = {0};
    return !t->kind->is_remote || remote_may_start_without(r) ||
           (survives(t, c, remote_connect(r, true, &e), &e) && remote_may_start_without(r));
}

static int prepare(struct trial *t, struct copy *c, uint32_t count, bool is_last,
                   struct buffer *manifest, struct error *e)
{
    struct output_epoch epoch = {
        .number = c->epoch + 1, .time_ms = ++t->time_ms, .is_last = is_last};
    struct mill_rows rows;
    struct mill_rows *list = &rows;
    struct rows_reader reader;
    rows_init(&rows, c->output->ops->framing, "/no/such/folder", MIB);
    for (uint32_t i = 0; i < count; i++) {
        OWNED char *text = text_format("%03" PRIu32, t->row_count++);
        check(rows_add(&rows, text, strlen(text)) == 0 && t->row_count < COPIES_ROWS_MAX);
    }
    rows_reader_open(&reader, &list, 1);
    int rc = output_prepare(c->output, &epoch, &reader, manifest, e);
    rows_reader_close(&reader);
    rows_deinit(&rows);
    return rc;
}

static void commit(struct copy *c, const struct buffer *manifest)
{
    OWNED_BATCH *batch = store_batch_create();
    struct store_key key = store_key_outbox(c->epoch + 1, c->output->number);
    check(output_commit_into(c->output, batch) == 0);
    batch_ids_commit_into(&c->ids, c->epoch, batch);
    if (manifest->size > 0) {
        store_batch_put(batch, STORE_OUTBOX, store_key_slice(&key), buffer_slice(manifest));
    }
    publisher_commit_into(&c->publisher, batch);
    check(store_write(c->store, batch, true, NULL) == 0);
    c->epoch++;
}

/* @param kills  of 100 times, the job is killed before the commit; as often right after it */
static void run_epoch(struct trial *t, struct copy *c, uint32_t count, uint32_t kills, bool is_last)
{
    OWNED_BUFFER manifest = {.max = MANIFEST_BYTES_MAX};
    struct error e = {0};
    if (!may_begin_epoch(t, c) ||
        !survives(t, c, prepare(t, c, count, is_last, &manifest, &e), &e)) {
        return;
    }
    bool is_killed = maybe(kills);
    if (!is_killed) {
        commit(c, &manifest);
        trace("%s commits epoch %" PRIu64 ": %" PRIu32 " rows before row %" PRIu32, c->folder,
              c->epoch, count, t->row_count);
        memset(c->has_row + t->row_count - count, true, count);
        c->has_own_rows = c->has_own_rows || (count > 0 && t->copies[1].store != NULL);
    }
    if (is_killed || maybe(kills)) {
        trace("%s is killed in an epoch", c->folder);
        end(c);
        return;
    }
    output_committed(c->output);
    publisher_committed(&c->publisher);
    if (manifest.size > 0) {
        publisher_add(&c->publisher, buffer_slice(&manifest), true);
    }
}

static void publish(struct trial *t, struct copy *c)
{
    struct error e = {0};
    int rc = publisher_step(&c->publisher, &e);
    trace("%s publishes: %d", c->folder, rc);
    survives(t, c, rc, &e);
}

/* --- what happens to the jobs --- */

static void make_folders(struct trial *t, const struct copy *c)
{
    check(disk_make_folder_safe(&t->disk, c->outbox, NULL) == 0);
}

static struct store *copy_store(struct store *from)
{
    struct store *copy = store_create_memory();
    OWNED_BATCH *batch = store_batch_create();
    struct slice none = {"", 0};
    for (enum store_family f = 0; f < STORE_FAMILY_COUNT; f++) {
        OWNED_ITERATOR *i = store_iterate(from, f, none, none);
        struct slice key;
        struct slice value;
        while (store_next(i, &key, &value, NULL) == 1) {
            store_batch_put(batch, f, key, value);
        }
    }
    int rc = store_write(copy, batch, true, NULL);
    check(rc == 0);
    return copy;
}

/* All rows that wait in a data directory are in its store. */
static void make_copy(struct trial *t)
{
    struct copy *from = &t->copies[0];
    struct copy *to = &t->copies[1];
    OWNED_BUFFER epochs = {.max = KIB};
    trace("the data directory is %s", t->is_moved ? "moved" : "copied");
    if (t->is_moved) {
        end(from);
    }
    make_folders(t, to);
    if (disk_read(&t->disk, "a/" PUBLISHED_EPOCH, &epochs, NULL) == 0) {
        check(disk_replace(&t->disk, "b/" PUBLISHED_EPOCH, epochs.data, epochs.size, NULL) == 0);
    }
    to->store = copy_store(from->store);
    to->epoch = from->epoch;
    memcpy(to->has_row, from->has_row, sizeof to->has_row);
}

static void lose_power(struct trial *t)
{
    trace("the power goes");
    end(&t->copies[0]);
    end(&t->copies[1]);
    fake_disk_crash(t->fake);
}

static void step(struct trial *t, struct copy *c)
{
    uint32_t choice = random_below(100);
    if (c->output == NULL) {
        start(t, c);
    } else if (choice < 40) {
        run_epoch(t, c, random_below(4), 10, maybe(10));
    } else if (choice < 80) {
        publish(t, c);
    } else if (choice < 86) {
        t->server.is_down = !t->server.is_down;
    } else if (choice < 92) {
        server_settle(&t->server);
    } else if (choice < 97) {
        trace("%s is killed", c->folder);
        end(c);
    } else {
        lose_power(t);
    }
}

static void run_steps(struct trial *t)
{
    uint32_t before = random_below(STEPS_MAX / 3);
    for (uint32_t i = 0; i < before; i++) {
        step(t, &t->copies[0]);
    }
    make_copy(t);
    uint32_t after = random_below(STEPS_MAX);
    uint32_t who = t->is_moved ? 1 : random_below(2);
    for (uint32_t i = 0; i < after; i++) {
        who ^= !t->is_moved && maybe(t->is_in_turn ? 15 : 50);
        if (t->is_in_turn) {
            end(&t->copies[!who]);
        }
        step(t, &t->copies[who]);
    }
}

/* --- the end --- */

/* A life without faults, in which all rows go out. @return false: it was refused */
static bool finish(struct trial *t, struct copy *c)
{
    start(t, c);
    if (c->output != NULL) {
        run_epoch(t, c, 0, 0, true);
    }
    for (int i = 0; c->output != NULL && publisher_waiting(&c->publisher) > 0; i++) {
        if (i == COPIES_ROWS_MAX) {
            trace_fail("%s: %s neither publishes nor is refused", t->kind->name, c->folder);
        }
        publish(t, c);
        if (c->output != NULL && t->kind->is_remote) { /* a backlog may wait for its notes */
            run_epoch(t, c, 0, 0, true);
        }
    }
    bool is_through = c->output != NULL;
    end(c);
    return is_through;
}

struct listing {
    struct trial *trial;
    const char *folder;
};

static int count_rows(void *context, const char *name)
{
    const struct listing *l = context;
    struct trial *t = l->trial;
    OWNED char *path = text_path(l->folder, name);
    OWNED_BUFFER text = {.max = MIB};
    if (text_starts_with(name, "saved-")) {
        return disk_list(&t->disk, path, count_rows, &(struct listing){t, path}, NULL);
    }
    int rc = text_starts_with(name, "part-") ? disk_read(&t->disk, path, &text, NULL) : 0;
    for (size_t at = 0; at < text.size; at += 4) {
        t->server.arrivals[strtoul(text.data + at, NULL, 10)]++;
    }
    return rc;
}

/* Rows that both copies had may have been dropped by either. */
static void check_rows(struct trial *t, const struct copy *c)
{
    uint64_t dropped = t->copies[0].dropped_rows + t->copies[1].dropped_rows;
    for (uint32_t row = 0; row < t->row_count; row++) {
        if (c->has_row[row] && t->server.arrivals[row] == 0 && dropped > 0) {
            dropped--;
        } else if (c->has_row[row] && t->server.arrivals[row] != 1) {
            trace_fail("%s: %s is not refused, but its row %" PRIu32 " arrived %" PRIu32 " times",
                       t->kind->name, c->folder, row, t->server.arrivals[row]);
        }
    }
}

static void judge(struct trial *t)
{
    bool is_through[2] = {false, false};
    end(&t->copies[0]);
    end(&t->copies[1]);
    t->server.is_down = false;
    t->server.losses = 0;
    uint32_t first = random_below(2);
    for (uint32_t i = first; i < first + 2; i++) {
        is_through[i % 2] = (!t->is_moved || i == 1) && finish(t, &t->copies[i % 2]);
    }
    server_settle(&t->server);
    if (has_folder(t)) {
        check(disk_list(&t->disk, "out", count_rows, &(struct listing){t, "out"}, NULL) == 0);
    }
    /* In a folder without a lock, the refusal may hit the job whose rows are safe. */
    bool is_refused = t->copies[0].refusals + t->copies[1].refusals > 0;
    for (uint32_t i = 0; i < 2; i++) {
        if (is_through[i] && (t->kind->is_remote || t->is_in_turn || !is_refused)) {
            check_rows(t, &t->copies[i]);
        }
    }
    bool has_dropped = t->copies[0].dropped_rows + t->copies[1].dropped_rows > 0;
    if (t->copies[0].has_own_rows && t->copies[1].has_own_rows && !is_refused && !has_dropped) {
        trace_fail("%s: the copies have diverged, and neither is refused", t->kind->name);
    }
    if (t->kind->is_remote && !is_through[0] && !is_through[1]) {
        trace_fail("%s: both copies are refused", t->kind->name);
    }
}

static void run_trial(const struct kind *kind)
{
    OWNED struct trial *t = memory_zero(1, sizeof *t);
    bool drops = kind->is_remote && maybe(30);
    t->store_id = 1 + random_below(UINT32_MAX);
    t->kind = kind;
    t->settings[0] = (struct setting){.name = "roll_ms"};
    t->settings[1] = (struct setting){.name = "roll_bytes", .number = kind->roll_bytes};
    t->settings[2] = (struct setting){.name = "bytes_max"};
    t->settings[3] = (struct setting){.name = "backlog_bytes", .number = drops ? 400 : MIB};
    t->settings[4] = (struct setting){"drops_oldest", SETTING_FLAG, drops, NULL};
    t->graph = (struct graph_output){.kind = kind->name,
                                     .label = kind->name,
                                     .format = "text",
                                     .target = kind->target,
                                     .settings = {t->settings, 5}};
    t->fake = fake_disk_create(random_below(UINT32_MAX));
    t->disk = fake_disk_of(t->fake);
    t->server = (struct server){.manner = kind->manner, .losses = random_below(20)};
    t->copies[0] = (struct copy){.folder = "a", .outbox = "a/outbox"};
    t->copies[1] = (struct copy){.folder = "b", .outbox = "b/outbox"};
    t->copies[0].store = store_create_memory();
    t->is_moved = maybe(15);
    t->is_in_turn = maybe(50);
    trace("copies with %s, %s", kind->name, t->is_in_turn ? "in turn" : "at the same time");
    make_folders(t, &t->copies[0]);
    run_steps(t);
    judge(t);
    store_close(t->copies[0].store);
    store_close(t->copies[1].store);
    fake_disk_destroy(t->fake);
}

void copies_run(void)
{
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        run_trial(&kinds[i]);
    }
}
