#include "connectors/s3/downloader.h"

#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/failpoint.h"
#include "base/limits.h"
#include "base/lock.h"
#include "base/log.h"
#include "base/text.h"
#include "base/thread.h"
#include "base/wait_clock.h"
#include "connectors/s3/object_list.h"

#define LANES          8
#define WAIT_MS_MIN    50
#define WAIT_MS_MAX    5000
#define LONG_WAIT_MS   60000 /* after a listing that was too long: a retry costs as much */
#define QUIET_FAILURES 3     /* in a row: S3 answers 503 now and then */
#define WARNINGS_US    INT64_C(60000000) /* between two warnings */

enum listing_state { LISTING_NONE, LISTING_ASKED, LISTING_RUNS, LISTING_DONE };

struct download {
    struct object_copy copy;
    int code;
    char *why; /* if the code is not 0 */
    bool is_done;
};

/* A thread with its connection. */
struct download_lane {
    struct downloader *owner;
    struct s3 *client;
    pthread_t thread;
    struct outage outage;
    uint32_t failures; /* in a row, without progress... */
    int64_t since_us;  /* ...since then */
};

struct downloader {
    char *label;
    char *pattern;
    bool by_name;
    int64_t timeout_us; /* 0: no limit */
    struct download_lane lanes[LANES];
    uint32_t started;     /* of the lanes */
    uint64_t ahead_bytes; /* asked for, and not taken */
    char *witness;        /* changes only while no lane fetches */
    atomic_bool must_stop;

    pthread_mutex_t lock; /* for the fields below */
    pthread_cond_t has_work;
    pthread_cond_t stops;
    struct source_wakeup wakeup;
    struct error failure;
    bool is_new;
    int64_t warned_us;  /* 0: no warning since all lanes last worked */
    uint32_t failing;   /* the number of failing lanes */
    struct texts spent; /* paths of copies to remove... */
    uint32_t removing;  /* ...and the number of lanes that are removing a copy */
    enum listing_state listing;
    struct file_list list;
    int64_t listed_us;
    struct download ring[LIMIT_S3_AHEAD_OBJECTS];
    uint64_t taken; /* taken <= begun <= asked */
    uint64_t begun;
    uint64_t asked;
};

static struct download *download_at(struct downloader *d, uint64_t number)
{
    return &d->ring[number % LIMIT_S3_AHEAD_OBJECTS];
}

/* The lock is held, except during unlink. */
static void remove_one(struct downloader *d)
{
    OWNED char *path = d->spent.items[--d->spent.count];
    d->removing++;
    pthread_mutex_unlock(&d->lock);
    unlink(path);
    pthread_mutex_lock(&d->lock);
    d->removing--;
}

/* --- failures --- */

static void note_progress(struct download_lane *l)
{
    struct downloader *d = l->owner;
    LOCKED(&d->lock);
    outage_end(&l->outage);
    d->failing -= l->failures > 0;
    l->failures = 0;
    l->since_us = clock_elapsed_us();
    if (d->failing == 0 && d->warned_us != 0) {
        d->warned_us = 0;
        log_info("%s: %s can be read again", d->label, s3_url(l->client));
    }
}

/* The lock is held. */
static bool gives_up(const struct download_lane *l, int code)
{
    const struct downloader *d = l->owner;
    bool may_pass = code == MILL_EDOWN || code == MILL_ENOSPC;
    if (d->timeout_us == 0) {
        return d->is_new && !may_pass;
    }
    return !may_pass || clock_elapsed_us() - l->since_us >= d->timeout_us;
}

/* @return whether to try again */
static bool wait_after(struct download_lane *l, const struct error *e)
{
    struct downloader *d = l->owner;
    LOCKED(&d->lock);
    if (d->must_stop) {
        return false;
    }
    if (gives_up(l, e->code)) {
        error_set(&d->failure, MILL_EFAILED, "%s: %s", d->label, e->message);
        source_wakeup_ring(d->wakeup);
        return false;
    }
    int64_t now_us = clock_elapsed_us();
    int64_t failed_us = wait_clock_us(); /* before a test can see the failure */
    struct outage slow;
    if (l->failures >= QUIET_FAILURES || e->code != MILL_EDOWN || outage_read(&l->outage, &slow)) {
        outage_note(&l->outage, "%s", e->message);
        if (d->warned_us == 0 || now_us - d->warned_us >= WARNINGS_US) {
            d->warned_us = now_us;
            log_warn("%s: %s; the job tries again", d->label, e->message);
        }
    }
    int64_t wait_ms = wait_clock_backoff_ms(WAIT_MS_MIN, WAIT_MS_MAX, l->failures);
    int64_t until_us = failed_us + (e->code == MILL_ELIMIT ? LONG_WAIT_MS : wait_ms) * 1000;
    d->failing += l->failures++ == 0;
    while (d->spent.count > 0) { /* all lanes may be waiting for the disk space */
        remove_one(d);
    }
    while (!d->must_stop && wait_clock_wait(&d->stops, &d->lock, until_us)) {
    }
    return !d->must_stop;
}

/* --- the threads --- */

static struct object_list empty_list(const struct downloader *d)
{
    return (struct object_list){.pattern = d->pattern, .list.by_name = d->by_name};
}

/* A short failure repeats one page. After an outage the listing starts over, because its first
 * pages are stale: the watermark would pass the objects that they lack. @return false: the thread
 * must stop */
static bool list(struct download_lane *l)
{
    struct downloader *d = l->owner;
    struct object_list found = empty_list(d);
    struct error e;
    for (uint64_t furthest = 0;;) {
        outage_expect(&l->outage);
        if (object_list_read(&found, l->client, &l->outage, &e) == 0) {
            break;
        }
        if (found.seen > furthest && e.code == MILL_EDOWN) {
            furthest = found.seen;
            note_progress(l);
        }
        if (!wait_after(l, &e)) {
            file_list_deinit(&found.list);
            return false;
        }
        if (l->failures > QUIET_FAILURES || e.code != MILL_EDOWN) {
            file_list_deinit(&found.list);
            found = empty_list(d);
            furthest = d->timeout_us == 0 ? 0 : furthest; /* --once must come to an end */
        }
    }
    note_progress(l);
    LOCKED(&d->lock);
    d->list = found.list;
    d->listed_us = clock_elapsed_us();
    d->listing = LISTING_DONE;
    d->is_new = false;
    source_wakeup_ring(d->wakeup);
    return true;
}

static bool is_refusal(int code)
{
    return code == MILL_EFAILED || code == MILL_EINVAL;
}

/* After a refusal, find out what else is refused. @return 0: the bucket can be listed */
static int probe_others(struct download_lane *l, struct object_copy *copy, struct error *e)
{
    const char *witness = l->owner->witness;
    int rc = object_list_probe(l->client, e);
    if (rc != 0 || witness == NULL) {
        return rc;
    }
    struct s3_object object = {0};
    struct error why;
    rc = s3_head(l->client, witness, &object, &why);
    copy->is_refused_alone = rc == 0 || object.lacks_ranges;
    return rc == MILL_EDOWN ? error_set(e, rc, "%s", why.message) : 0;
}

/* An object that is refused while the bucket can be listed must not stop the other objects.
 * @return false: the thread must stop */
static bool fetch(struct download_lane *l, struct download *wanted)
{
    struct error e;
    int rc = 0;
    for (bool is_listable = false;;) {
        uint64_t before = wanted->copy.fetched;
        outage_expect(&l->outage);
        rc = object_copy_fetch(&wanted->copy, l->client, &l->outage, &e);
        if (rc == 0 || rc == MILL_ENOENT || (is_refusal(rc) && is_listable)) {
            break;
        }
        if (wanted->copy.fetched > before) {
            note_progress(l);
        }
        is_listable = is_refusal(rc) && probe_others(l, &wanted->copy, &e) == 0;
        if (!is_listable && !wait_after(l, &e)) {
            return false;
        }
    }
    note_progress(l);
    struct downloader *d = l->owner;
    LOCKED(&d->lock);
    wanted->code = rc;
    wanted->why = rc == 0 ? NULL : memory_text(e.message);
    wanted->is_done = true;
    if (wanted == download_at(d, d->taken)) {
        source_wakeup_ring(d->wakeup);
    }
    return true;
}

/* Removes spent copies first. A listing waits for the removals, since it may lead to a new copy
 * with the same path.
 * @param wanted  out; NULL: make a listing
 * @return false: the thread must stop */
static bool wait_for_work(struct downloader *d, struct download **wanted)
{
    LOCKED(&d->lock);
    for (;;) {
        while (d->spent.count > 0) {
            remove_one(d);
        }
        if (d->must_stop || d->begun < d->asked ||
            (d->listing == LISTING_ASKED && d->removing == 0)) {
            break;
        }
        pthread_cond_wait(&d->has_work, &d->lock);
    }
    if (d->must_stop) {
        return false;
    }
    *wanted = d->listing == LISTING_ASKED ? NULL : download_at(d, d->begun++);
    d->listing = *wanted == NULL ? LISTING_RUNS : d->listing;
    return true;
}

static void *run(void *context)
{
    struct download_lane *l = context;
    struct download *wanted = NULL;
    for (bool goes_on = true; goes_on && wait_for_work(l->owner, &wanted);) {
        l->since_us = clock_elapsed_us();
        goes_on = wanted == NULL ? list(l) : fetch(l, wanted);
    }
    return NULL;
}

/* --- for the coordinator --- */

/* Objects that arrive one by one need only one thread and connection. The lock is held. */
static void wake_lane(struct downloader *d)
{
    if (d->started == 0 || (d->started < LANES && d->started < d->asked - d->taken)) {
        struct download_lane *l = &d->lanes[d->started++];
        thread_start(&l->thread, run, l);
    }
    pthread_cond_signal(&d->has_work);
}

bool downloader_ask_list(struct downloader *d)
{
    LOCKED(&d->lock);
    if (d->listing != LISTING_NONE) {
        return false;
    }
    check(d->taken == d->asked);
    d->listing = LISTING_ASKED;
    wake_lane(d);
    return true;
}

bool downloader_take_list(struct downloader *d, struct file_list *list, int64_t *at_us)
{
    LOCKED(&d->lock);
    if (d->listing != LISTING_DONE) {
        return false;
    }
    d->listing = LISTING_NONE;
    *list = d->list;
    *at_us = d->listed_us;
    return true;
}

void downloader_set_witness(struct downloader *d, const char *key)
{
    LOCKED(&d->lock);
    check(d->taken == d->asked);
    memory_free(d->witness);
    d->witness = key == NULL ? NULL : memory_text(key);
}

bool downloader_has_room(const struct downloader *d)
{
    return d->asked - d->taken < LIMIT_S3_AHEAD_OBJECTS && d->ahead_bytes < LIMIT_S3_AHEAD_BYTES;
}

void downloader_ask_copy(struct downloader *d, struct object_copy copy)
{
    LOCKED(&d->lock);
    check(downloader_has_room(d));
    *download_at(d, d->asked++) = (struct download){.copy = copy};
    d->ahead_bytes += copy.size;
    wake_lane(d);
}

bool downloader_take_copy(struct downloader *d, struct object_copy *copy, struct error *why)
{
    LOCKED(&d->lock);
    check(d->taken < d->asked);
    struct download *oldest = download_at(d, d->taken);
    if (!oldest->is_done) {
        return false;
    }
    error_clear(why);
    if (oldest->code != 0) {
        error_set(why, oldest->code, "%s", oldest->why);
    }
    memory_free(oldest->why);
    *copy = oldest->copy;
    d->ahead_bytes -= copy->size;
    d->taken++;
    return true;
}

void downloader_remove_copy(struct downloader *d, char *path)
{
    LOCKED(&d->lock);
    texts_add(&d->spent, path);
    pthread_cond_signal(&d->has_work);
}

int downloader_check(struct downloader *d, struct error *e)
{
    LOCKED(&d->lock);
    return d->failure.code == 0 ? 0 : error_set(e, d->failure.code, "%s", d->failure.message);
}

bool downloader_find_outage(const struct downloader *d, struct outage *found)
{
    uint32_t i = 0;
    while (i < d->started && !outage_read(&d->lanes[i].outage, found)) {
        i++;
    }
    return i < d->started;
}

void downloader_set_wakeup(struct downloader *d, struct source_wakeup wakeup)
{
    LOCKED(&d->lock);
    d->wakeup = wakeup;
}

/* --- opening and closing --- */

int downloader_open(const struct source_options *o, bool is_new, struct downloader **result,
                    struct error *e)
{
    const struct settings *settings = &o->graph->settings;
    uint64_t timeout_ms = source_is_captured(o)
                              ? LIMIT_S3_SAMPLE_WAIT_MS
                              : failpoint_limit("TIDEMILL_TEST_S3_READ_MS", LIMIT_S3_READ_WAIT_MS);
    struct downloader *d = memory_zero(1, sizeof *d);
    d->label = memory_text(o->label);
    d->pattern = memory_text(settings_text(settings, "pattern"));
    d->by_name = settings_flag(settings, "by_name");
    d->timeout_us = o->mode.is_bounded ? (int64_t)timeout_ms * 1000 : 0;
    d->is_new = is_new;
    condition_init(&d->stops);
    pthread_cond_init(&d->has_work, NULL);
    pthread_mutex_init(&d->lock, NULL);
    int rc = 0;
    for (uint32_t i = 0; i < LANES && rc == 0; i++) {
        d->lanes[i].owner = d;
        rc = s3_open(&d->lanes[i].client, o->graph->target, settings, &d->must_stop, e);
    }
    if (rc != 0) {
        downloader_close(d);
        return error_prefix(e, "%s: ", o->label);
    }
    *result = d;
    return 0;
}

static void stop(struct downloader *d)
{
    LOCKED(&d->lock);
    d->must_stop = true;
    d->wakeup.ring = NULL;
    pthread_cond_broadcast(&d->has_work);
    pthread_cond_broadcast(&d->stops);
}

void downloader_close(struct downloader *d)
{
    if (d == NULL) {
        return;
    }
    stop(d);
    for (uint32_t i = 0; i < LANES; i++) {
        if (i < d->started) {
            pthread_join(d->lanes[i].thread, NULL);
        }
        s3_close(d->lanes[i].client);
    }
    for (; d->taken < d->asked; d->taken++) {
        object_copy_remove(&download_at(d, d->taken)->copy);
        memory_free(download_at(d, d->taken)->why);
    }
    for (uint32_t i = 0; i < d->spent.count; i++) {
        unlink(d->spent.items[i]);
    }
    texts_clear(&d->spent);
    if (d->listing == LISTING_DONE) {
        file_list_deinit(&d->list);
    }
    pthread_cond_destroy(&d->has_work);
    pthread_cond_destroy(&d->stops);
    pthread_mutex_destroy(&d->lock);
    memory_free(d->label);
    memory_free(d->pattern);
    memory_free(d->witness);
    memory_free(d);
}
