#include "pipeline/source/kafka/partition_list.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/text.h"
#include "pipeline/source/kafka/positions.h"

#define OFFSET_PREFIX "offset."

static int fail(rd_kafka_resp_err_t code, const char *topic, struct error *e)
{
    if (code == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED) {
        return error_set(e, MILL_EFAILED, "the brokers do not allow this client to read %s", topic);
    }
    return error_set(e, code == RD_KAFKA_RESP_ERR__TIMED_OUT ? MILL_EDEADLINE : MILL_EIO, "%s",
                     kafka.err2str(code));
}

/* --- partitions --- */

struct partition_list *partition_list_create(void)
{
    struct partition_list *s = memory_zero(1, sizeof *s);
    return s;
}

void partition_list_add(struct partition_list *s, struct partition_list_entry entry)
{
    s->entries = memory_room(s->entries, s->count, &s->capacity, sizeof *s->entries);
    s->entries[s->count++] = entry;
}

static int add_topic(const struct partition_list_request *r, const rd_kafka_metadata_topic_t *t,
                     struct partition_list *s, struct error *e)
{
    const char *name = arena_text(&s->names, t->topic);
    if (t->err == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART) {
        s->missing = name;
        return 0;
    }
    for (int i = 0; i < t->partition_cnt; i++) {
        const rd_kafka_metadata_partition_t *p = &t->partitions[i];
        if (p->leader < 0 && r->needs_all) {
            return error_set(e, MILL_EIO, "%s-%d has no leader", name, p->id);
        }
        partition_list_add(s, (struct partition_list_entry){
                                  .topic = name, .number = p->id, .has_leader = p->leader >= 0});
        s->sum += hash_bytes_seeded(name, strlen(name), (uint64_t)p->id);
    }
    return t->err == 0 ? 0 : fail(t->err, name, e);
}

int partition_list_compile(regex_t *pattern, const char *text, struct error *e)
{
    char reason[128];
    OWNED char *whole = text_format("^(%s)$", text);
    int code = regcomp(pattern, whole, REG_EXTENDED | REG_NOSUB);
    if (code == 0) {
        return 0;
    }
    (void)regerror(code, pattern, reason, sizeof reason);
    return error_set(e, MILL_EINVAL, "the pattern \"%s\" is not a regular expression: %s", text,
                     reason);
}

/* Topics that begin with "__" are internal ones. */
static bool is_wanted(const struct partition_list_request *r, const char *topic)
{
    return r->pattern == NULL ||
           (!text_starts_with(topic, "__") && regexec(r->pattern, topic, 0, NULL, 0) == 0);
}

/* @param only  NULL: ask for all topics */
static int ask_partitions(const struct partition_list_request *r, rd_kafka_topic_t *only,
                          struct partition_list *s, struct error *e)
{
    const rd_kafka_metadata_t *found = NULL;
    rd_kafka_resp_err_t code = kafka.metadata(r->handle, only == NULL, only, &found, r->timeout_ms);
    if (code != 0) {
        return fail(code, "the topics", e);
    }
    int rc = 0;
    for (int i = 0; i < found->topic_cnt && rc == 0; i++) {
        rc = is_wanted(r, found->topics[i].topic) ? add_topic(r, &found->topics[i], s, e) : 0;
    }
    kafka.metadata_destroy(found);
    return rc;
}

static int ask_named_topics(const struct partition_list_request *r, struct partition_list *s,
                            struct error *e)
{
    OWNED char *names = memory_text(settings_text(r->settings, "topics"));
    int rc = 0;
    for (char *rest = names; rest != NULL && rc == 0;) {
        rd_kafka_topic_t *topic = kafka.topic_new(r->handle, strsep(&rest, ","), NULL);
        check(topic != NULL);
        rc = ask_partitions(r, topic, s, e);
        kafka.topic_destroy(topic);
    }
    return rc;
}

/* @param result  is made in any case. @owns the caller */
static int ask_topics(const struct partition_list_request *r, struct partition_list **result,
                      struct error *e)
{
    struct partition_list *s = *result = partition_list_create();
    return r->pattern != NULL ? ask_partitions(r, NULL, s, e) : ask_named_topics(r, s, e);
}

static int compare_entries(const void *left, const void *right)
{
    const struct partition_list_entry *a = left;
    const struct partition_list_entry *b = right;
    int order = strcmp(a->topic, b->topic);
    return order != 0 ? order : a->number - b->number;
}

/* --- offsets --- */

/* Asks for an offset of each partition.
 * @param when  a time in ms, RD_KAFKA_OFFSET_BEGINNING or RD_KAFKA_OFFSET_END
 * @param offsets  out, by entry; OFFSET_UNKNOWN: no leader, or no message since that time */
static int ask_offsets(const struct partition_list_request *r, const struct partition_list *s,
                       int64_t when, uint64_t *offsets, struct error *e)
{
    rd_kafka_topic_partition_list_t *list = kafka.topic_partition_list_new((int)s->count);
    for (const struct partition_list_entry *p = s->entries; p < s->entries + s->count; p++) {
        if (p->has_leader) {
            kafka.topic_partition_list_add(list, p->topic, p->number)->offset = when;
        }
    }
    rd_kafka_resp_err_t code =
        list->cnt == 0 ? 0 : kafka.offsets_for_times(r->handle, list, r->timeout_ms);
    const rd_kafka_topic_partition_t *answer = list->elems;
    for (uint32_t i = 0; i < s->count && code == 0; i++) {
        offsets[i] = OFFSET_UNKNOWN;
        if (s->entries[i].has_leader) {
            bool is_unanswered = answer->err == 0 && when < 0 && answer->offset < 0;
            code = is_unanswered ? RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE : answer->err;
            offsets[i] = answer->offset < 0 ? OFFSET_UNKNOWN : (uint64_t)answer->offset;
            answer++;
        }
    }
    kafka.topic_partition_list_destroy(list);
    return code == 0 ? 0 : fail(code, "the topics", e);
}

static int64_t start_of(const struct partition_list_request *r)
{
    const char *start = r->uses_start ? settings_text(r->settings, "start") : "earliest";
    if (strcmp(start, "time") == 0) {
        return (int64_t)settings_count(r->settings, "start_ms");
    }
    return strcmp(start, "latest") == 0 ? RD_KAFKA_OFFSET_END : RD_KAFKA_OFFSET_BEGINNING;
}

/* The ends come first: a message that arrives between the two questions must not be skipped. */
static int find_offsets(const struct partition_list_request *r, struct partition_list *s,
                        struct error *e)
{
    OWNED uint64_t *ends = memory_zero(s->count, sizeof *ends);
    OWNED uint64_t *starts = memory_zero(s->count, sizeof *starts);
    int64_t start = start_of(r);
    int rc = ask_offsets(r, s, RD_KAFKA_OFFSET_END, ends, e);
    rc = rc == 0 ? ask_offsets(r, s, start, starts, e) : rc;
    for (uint32_t i = 0; i < s->count && rc == 0; i++) {
        struct partition_list_entry *p = &s->entries[i];
        p->end = ends[i];
        p->starts_at_oldest = start == RD_KAFKA_OFFSET_BEGINNING;
        if (p->has_leader) {
            p->start = starts[i] < ends[i] ? starts[i] : ends[i];
        }
    }
    return rc;
}

/* @param name  "TOPIC-N" */
static int start_at(struct partition_list *s, const char *name, uint64_t offset, struct error *e)
{
    const char *dash = strrchr(name, '-');
    OWNED char *topic = memory_copy(name, (size_t)(dash - name));
    struct partition_list_entry key = {.topic = topic,
                                       .number = (int32_t)strtol(dash + 1, NULL, 10)};
    struct partition_list_entry *p =
        s->count == 0 ? NULL : bsearch(&key, s->entries, s->count, sizeof key, compare_entries);
    if (p == NULL) {
        return error_set(e, MILL_EINVAL, "start: the source has no partition %s", name);
    }
    if (offset < p->start || offset > p->end) {
        return error_set(e, MILL_EINVAL, "start: %s can begin at offsets %ju to %ju, not at %ju",
                         name, p->start, p->end, offset);
    }
    p->start = offset;
    p->starts_at_oldest = false;
    return 0;
}

bool partition_list_starts_at_oldest(const struct settings *settings)
{
    for (uint32_t i = 0; i < settings->count; i++) {
        if (text_starts_with(settings->items[i].name, OFFSET_PREFIX)) {
            return false;
        }
    }
    return strcmp(settings_text(settings, "start"), "earliest") == 0;
}

static int use_given_offsets(const struct settings *settings, struct partition_list *s,
                             struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < settings->count && rc == 0; i++) {
        const struct setting *given = &settings->items[i];
        if (text_starts_with(given->name, OFFSET_PREFIX)) {
            rc = start_at(s, given->name + strlen(OFFSET_PREFIX), (uint64_t)given->number, e);
        }
    }
    return rc;
}

int partition_list_take(const struct partition_list_request *request,
                        struct partition_list **result, struct error *e)
{
    int rc = ask_topics(request, result, e);
    struct partition_list *s = *result;
    if (rc == 0 && s->count > 0) {
        qsort(s->entries, s->count, sizeof *s->entries, compare_entries);
        rc = find_offsets(request, s, e);
    }
    rc = rc == 0 && request->uses_start ? use_given_offsets(request->settings, s, e) : rc;
    s->uses_start = request->uses_start;
    s->has_failed = rc != 0;
    return rc;
}

int partition_list_compare(const struct partition_list_request *request,
                           const struct partition_list *known, bool *is_same, struct error *e)
{
    struct partition_list *now = NULL;
    int rc = ask_topics(request, &now, e);
    *is_same = rc == 0 && now->sum == known->sum;
    partition_list_destroy(now);
    if (!*is_same || known->count == 0) {
        return rc;
    }
    OWNED uint64_t *ends = memory_zero(known->count, sizeof *ends);
    rc = ask_offsets(request, known, RD_KAFKA_OFFSET_END, ends, e);
    for (uint32_t i = 0; i < known->count && *is_same; i++) {
        *is_same = rc == 0 && ends[i] <= known->entries[i].end;
    }
    return rc;
}

void partition_list_destroy(struct partition_list *s)
{
    if (s != NULL) {
        arena_deinit(&s->names);
        memory_free(s->entries);
        memory_free(s);
    }
}
