/*
 * The model of job.lua.
 */
#include <ftw.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/disk.h"
#include "base/memory.h"
#include "base/text.h"
#include "fake_kafka.h"
#include "model.h"
#include "system/fibers.h"
#include "trace.h"

#define EVENTS_MAX     4096
#define KEYS_MAX       40
#define PARTITIONS_MAX 7
#define BEGIN_MS       INT64_C(1700000000000)
#define STEP_MS        100
#define WINDOW_MS      2000
#define WINDOWS_MAX    (EVENTS_MAX * STEP_MS / WINDOW_MS + 2)
#define LEVELS         2 /* sums, and sums of those */
#define FIELDS         4

static struct {
    const struct script *script;
    uint32_t key_count;
    uint32_t partition_count;
    int64_t offset; /* in the topic of rows */

    uint32_t event_count;
    struct event {
        uint32_t key;
        uint32_t partition;
        char *row; /* NULL: it has not come */
        bool is_in_file;
    } events[EVENTS_MAX]; /* by id, from 1 */

    struct key {
        int64_t state;
        int64_t last_ids[PARTITIONS_MAX];
    } keys[KEYS_MAX];

    struct window {
        int64_t sum;
        bool has_come;
    } windows[WINDOWS_MAX][LEVELS][KEYS_MAX];
} m;

/* --- input --- */

static void append(uint32_t partition, uint32_t id, uint32_t key, int64_t ms)
{
    OWNED char *text =
        text_format("{\"id\":%u,\"key\":%u,\"time\":%" PRId64 "}", id, key, BEGIN_MS + ms);
    fake_kafka_append("in", (int32_t)partition,
                      &(struct fake_message){.value = text, .value_size = strlen(text)});
}

static struct window *window_at(int64_t level, int64_t key, int64_t ms)
{
    bool exists = level >= 0 && level < LEVELS && key >= 0 && key < KEYS_MAX && ms >= 0 &&
                  ms / WINDOW_MS < WINDOWS_MAX;
    if (!exists) {
        trace_fail("wrong: there is no window at %" PRId64 " ms for key %" PRId64, ms, key);
    }
    return &m.windows[ms / (WINDOW_MS << level)][level][key];
}

static void feed(void)
{
    uint32_t id = ++m.event_count;
    check(id < EVENTS_MAX);
    struct event *e = &m.events[id];
    e->key = random_below(m.key_count);
    e->partition = id <= m.partition_count ? id - 1 : random_below(m.partition_count);
    int64_t ms = id * STEP_MS + random_below(1900);
    append(e->partition, id, e->key, ms);
    for (int level = 0; level < LEVELS && m.script->has_windows; level++) {
        struct window *w = window_at(level, level == 0 ? e->key : e->key % 2, ms);
        if (w->has_come) {
            trace_fail("wrong: the window of event %u has closed before it", id);
        }
        w->sum += id;
    }
}

static char *open_model(const struct script *first)
{
    m.script = first;
    m.key_count = 1 + random_below(KEYS_MAX);
    m.partition_count = 1 + random_below(PARTITIONS_MAX);
    fake_kafka_create_topic("in", (int32_t)m.partition_count, false);
    fake_kafka_create_topic("out", 1, false);
    while (m.event_count < m.partition_count) { /* an empty partition holds no watermark back */
        feed();
    }
    OWNED_BUFFER text = {.max = UINT32_MAX};
    int rc = disk_read(&disk_real, SIM_FOLDER "/cluster/job.lua", &text, NULL);
    check(rc == 0);
    return memory_copy(text.data, text.size);
}

static void end_input(void)
{
    for (uint32_t partition = 0; partition < m.partition_count; partition++) {
        append(partition, 0, 0, m.event_count * STEP_MS + 20000);
    }
}

static uint32_t count_events(void)
{
    return m.event_count;
}

/* --- rows --- */

static void require(bool holds, const char *row, const char *otherwise)
{
    if (!holds) {
        trace_fail("wrong: \"%s\" %s", row, otherwise);
    }
}

static bool parse(const char *row, const char *kind, int64_t fields[FIELDS])
{
    char *at = text_starts_with(row, kind) ? strchr(row, ' ') : NULL;
    for (int i = 0; i < FIELDS && at != NULL; i++) {
        fields[i] = strtoll(at, &at, 10);
    }
    return at != NULL && *at == '\0';
}

static struct event *event_of(const char *row, int64_t id)
{
    require(id >= 1 && id <= m.event_count, row, "is of no event");
    return &m.events[id];
}

/* A script that has failed cannot finish its records, so the one that follows it gets them. */
static bool may_pass(int64_t sender, int64_t receiver)
{
    const struct script *s = script_numbered((uint32_t)sender);
    return s != NULL && (sender == receiver || s->fails_at != FAILS_NOWHERE);
}

static void take_link(const char *row, const int64_t fields[FIELDS])
{
    int64_t id = fields[0];
    struct event *e = event_of(row, id);
    struct key *k = &m.keys[e->key];
    require(e->row == NULL, row, "has come twice");
    require(fields[1] == k->state, row, "was made from another state than its key's last one");
    require(id > k->last_ids[e->partition], row, "was overtaken in its key and partition");
    require(may_pass(fields[2], fields[3]), row, "has passed from one script to another");
    e->row = memory_text(row);
    k->state = id % 4 == 0 ? 0 : id;
    k->last_ids[e->partition] = id;
}

static void take_window(const char *row, const int64_t fields[FIELDS])
{
    struct window *w = window_at(fields[0], fields[1], fields[2] - BEGIN_MS);
    require(!w->has_come, row, "has come twice");
    require(w->sum == fields[3], row, "has a wrong sum");
    w->has_come = true;
}

static void read_rows(void)
{
    struct fake_message message;
    while (fake_kafka_read("out", 0, &m.offset, &message)) {
        OWNED char *row = memory_copy(message.value, message.value_size);
        int64_t fields[FIELDS] = {0};
        if (parse(row, "link", fields)) {
            take_link(row, fields);
        } else {
            require(parse(row, "window", fields), row, "is no row");
            take_window(row, fields);
        }
        outcome->counts[COUNT_rows]++;
    }
}

/* --- the end --- */

/* Readers pass over names that begin with a dot or an underscore. */
static int read_file(const char *path, const struct stat *s, int type)
{
    (void)s;
    if (type != FTW_F || strstr(path, "/.") != NULL || strstr(path, "/_") != NULL) {
        return 0;
    }
    FILE *file = fopen(path, "re");
    check(file != NULL);
    for (char row[128]; fgets(row, sizeof row, file) != NULL;) {
        int64_t fields[FIELDS] = {0};
        row[strcspn(row, "\n")] = '\0';
        require(parse(row, "link", fields), row, "in a file is no row");
        struct event *e = event_of(row, fields[0]);
        require(!e->is_in_file, row, "is twice in the files");
        require(strcmp(row, e->row) == 0, row, "in a file differs from the topic");
        e->is_in_file = true;
    }
    return fclose(file);
}

static char *find_missing_in_files(void)
{
    for (uint32_t id = 1; id <= m.event_count; id++) {
        m.events[id].is_in_file = false;
    }
    (void)ftw("links", read_file, 4);
    for (uint32_t id = 1; id <= m.event_count; id++) {
        if (!m.events[id].is_in_file) {
            return text_format("event %u of %u in the files", id, m.event_count);
        }
    }
    return NULL;
}

static char *find_missing(const struct script *running)
{
    for (uint32_t id = 1; id <= m.event_count; id++) {
        if (m.events[id].row == NULL) {
            return text_format("event %u of %u", id, m.event_count);
        }
    }
    for (uint32_t at = 0; at < m.event_count * STEP_MS / WINDOW_MS + 2; at++) {
        for (uint32_t i = 0; i < LEVELS * KEYS_MAX; i++) {
            const struct window *w = &m.windows[at][i % LEVELS][i / LEVELS];
            if (w->sum > 0 && !w->has_come) {
                return text_format("window %u of key %u, level %u", at, i / LEVELS, i % LEVELS);
            }
        }
    }
    return running->has_files ? find_missing_in_files() : NULL;
}

const struct model events_model = {
    open_model, feed, end_input, count_events, read_rows, find_missing, .must_rest = false,
};
