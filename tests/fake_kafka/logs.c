#include "logs.h"

#include <stdlib.h>

/* --- topics --- */

struct topic *fake_topic(const char *name)
{
    EACH (struct topic, t, fake.topics) {
        if (strcmp(t->name, name) == 0) {
            return t;
        }
    }
    struct topic *t = NEW(struct topic, .name = fake_text(name));
    fake_push(&fake.topics, t);
    return t;
}

struct partition *fake_partition(const struct topic *t, int32_t number)
{
    return number >= 0 && number < t->count ? t->partitions.items[number] : NULL;
}

struct vector *fake_log_readers(struct topic *t, int32_t number)
{
    while (t->partitions.count <= (uint32_t)number) {
        fake_push(&t->partitions, fake_zero(1, sizeof(struct partition)));
    }
    return &((struct partition *)t->partitions.items[number])->readers;
}

static void notify(const struct vector *readers)
{
    EACH (struct timer, reader, *readers) {
        if (!reader->life->is_over) {
            fake_timer_hasten(reader, 0);
        }
    }
}

code_t fake_topic_create(struct topic *t, int32_t partitions, const struct vector *config)
{
    if (t->count > 0) {
        return ERR(TOPIC_ALREADY_EXISTS);
    }
    TRACE("topic %s is created", t->name);
    t->count = partitions;
    t->config = (struct vector){0};
    fake_option_set(&t->config, "cleanup.policy", "delete");
    fake_option_set(&t->config, "delete.retention.ms", "86400000");
    fake_option_set(&t->config, "max.message.bytes", "1048588");
    EACH (struct kafka_option, o, *config) {
        fake_option_set(&t->config, o->name, o->value);
    }
    t->is_compacted = strstr(fake_option(&t->config, "cleanup.policy", ""), "compact") != NULL;
    t->message_bytes_max = (size_t)fake_option_number(&t->config, "max.message.bytes", 0);
    for (int32_t i = 0; i < partitions; i++) {
        notify(fake_log_readers(t, i));
    }
    return 0;
}

/* Open transactions keep the old partitions, so their markers go nowhere. */
void fake_topic_delete(struct topic *t)
{
    TRACE("topic %s is deleted", t->name);
    t->count = 0;
    EACH (struct partition, p, t->partitions) {
        notify(&p->readers);
        t->partitions.items[p_at] = NEW(struct partition, .readers = p->readers);
        p->readers = (struct vector){0};
    }
}

/* --- writing --- */

void fake_log_append(struct partition *p, struct record *r)
{
    r->message.offset = p->end++;
    fake_push(&p->records, r);
    if (r->span != NULL && r->span->first < 0) {
        r->span->first = r->message.offset;
        fake_push(&p->open_spans, r->span);
    }
    notify(&p->readers);
}

void fake_log_write_marker(struct span *span, bool is_aborted)
{
    span->is_aborted = is_aborted;
    fake_remove(&span->partition->open_spans, span);
    fake_log_append(span->partition, NEW(struct record, .is_marker = true));
}

code_t fake_log_trim(struct partition *p, int64_t offset)
{
    offset = offset == RD_KAFKA_OFFSET_END ? p->end : offset;
    if (offset < 0 || offset > p->end) {
        return ERR(OFFSET_OUT_OF_RANGE);
    }
    p->start = offset > p->start ? offset : p->start;
    notify(&p->readers);
    return 0;
}

/* --- reading --- */

int64_t fake_log_end(const struct partition *p, bool reads_committed)
{
    if (!reads_committed || p->open_spans.count == 0) {
        return p->end;
    }
    const struct span *oldest = p->open_spans.items[0];
    return oldest->first > p->start ? oldest->first : p->start;
}

static bool is_aborted(const struct record *r)
{
    return r->span != NULL && r->span->is_aborted;
}

static uint32_t count_before(const struct partition *p, int64_t offset)
{
    uint32_t low = 0;
    for (uint32_t high = p->records.count; low < high;) {
        uint32_t middle = (low + high) / 2;
        const struct record *r = p->records.items[middle];
        if (r->message.offset < offset) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

const struct record *fake_log_next(const struct partition *p, int64_t *offset, bool reads_committed)
{
    int64_t end = fake_log_end(p, reads_committed);
    if (*offset >= end) {
        return NULL;
    }
    uint32_t first = count_before(p, *offset > p->start ? *offset : p->start);
    for (uint32_t i = first; i < p->records.count; i++) {
        const struct record *r = p->records.items[i];
        if (r->message.offset >= end) {
            break;
        }
        if (!reads_committed || !is_aborted(r)) {
            *offset = r->message.offset + 1;
            return r;
        }
    }
    *offset = end;
    return NULL;
}

int64_t fake_log_find(const struct partition *p, int64_t when, bool reads_committed)
{
    int64_t end = fake_log_end(p, reads_committed);
    if (when < 0) {
        return when == RD_KAFKA_OFFSET_BEGINNING ? p->start : end;
    }
    EACH (struct record, r, p->records) {
        const struct fake_message *m = &r->message;
        if (m->offset >= p->start && m->offset < end && m->timestamp_ms >= when) {
            return m->offset;
        }
    }
    return RD_KAFKA_OFFSET_END;
}

/* --- compaction --- */

static int compare_keys(const struct fake_message *a, const struct fake_message *b)
{
    if (a->key_size != b->key_size) {
        return a->key_size < b->key_size ? -1 : 1;
    }
    return a->key_size == 0 ? 0 : memcmp(a->key, b->key, a->key_size);
}

static int by_key_and_offset(const void *left, const void *right)
{
    const struct record *a = *(void *const *)left;
    const struct record *b = *(void *const *)right;
    int order = compare_keys(&a->message, &b->message);
    return order != 0 ? order : (int)(a->message.offset - b->message.offset);
}

static void compact(struct partition *p, int64_t retention_us, bool drops_tombstones)
{
    int64_t now_us = fake.host.now_us();
    uint32_t stable = count_before(p, fake_log_end(p, true));
    OWNED void **sorted = memory_zero(stable + 1, sizeof *sorted);
    uint32_t count = 0;
    for (uint32_t i = 0; i < stable; i++) {
        struct record *r = p->records.items[i];
        r->is_obsolete = is_aborted(r);
        if (!r->is_marker && !r->is_obsolete) {
            sorted[count++] = r;
        }
    }
    qsort(sorted, count, sizeof *sorted, by_key_and_offset);
    for (uint32_t i = 0; i < count; i++) {
        struct record *r = sorted[i];
        const struct record *next = sorted[i + 1];
        r->is_obsolete = next != NULL && compare_keys(&r->message, &next->message) == 0;
        if (r->message.value == NULL) {
            r->is_obsolete |= drops_tombstones || (r->expires_us != 0 && now_us >= r->expires_us);
            r->expires_us = r->expires_us != 0 ? r->expires_us : now_us + retention_us;
        }
    }
    uint32_t kept = 0;
    EACH (struct record, r, p->records) {
        if (!r->is_obsolete) {
            p->records.items[kept++] = r;
        }
    }
    p->records.count = kept;
}

void fake_kafka_compact(bool drops_tombstones)
{
    EACH (struct topic, t, fake.topics) {
        int64_t retention_us = fake_option_number(&t->config, "delete.retention.ms", 0) * MS;
        for (int32_t i = 0; i < t->count && t->is_compacted; i++) {
            compact(fake_partition(t, i), retention_us, drops_tombstones);
        }
    }
}

/* --- direct access --- */

void fake_kafka_create_topic(const char *topic, int32_t partitions, bool is_compacted)
{
    struct vector config = {0};
    fake_option_set(&config, "cleanup.policy", is_compacted ? "compact" : "delete");
    check(fake_topic_create(fake_topic(topic), partitions, &config) == 0);
}

void fake_kafka_delete_before(const char *topic, int32_t partition, int64_t offset)
{
    struct partition *p = fake_partition(fake_topic(topic), partition);
    check(p != NULL && fake_log_trim(p, offset < p->end ? offset : p->end) == 0);
}

const char *fake_kafka_topic(size_t index)
{
    EACH (struct topic, t, fake.topics) {
        if (t->count > 0 && index-- == 0) {
            return t->name;
        }
    }
    return NULL;
}

int32_t fake_kafka_partitions(const char *topic)
{
    return fake_topic(topic)->count;
}

int64_t fake_kafka_append(const char *topic, int32_t partition, const struct fake_message *m)
{
    struct partition *p = fake_partition(fake_topic(topic), partition);
    check(p != NULL);
    struct record *r = NEW(struct record, .message = *m);
    r->message.key = fake_copy(m->key, m->key_size);
    r->message.value = fake_copy(m->value, m->value_size);
    r->message.timestamp_ms = m->timestamp_ms != 0 ? m->timestamp_ms : fake.host.now_us() / MS;
    fake_log_append(p, r);
    return r->message.offset;
}

bool fake_kafka_read(const char *topic, int32_t partition, int64_t *offset, struct fake_message *m)
{
    const struct partition *p = fake_partition(fake_topic(topic), partition);
    const struct record *r = NULL;
    while (p != NULL && (r = fake_log_next(p, offset, true)) != NULL) {
        if (!r->is_marker) {
            *m = r->message;
            return true;
        }
    }
    return false;
}
