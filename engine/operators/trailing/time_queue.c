#include "operators/trailing/time_queue.h"

#include "base/check.h"

#define PAGE_BYTES   KIB /* an epoch writes both ends again, however few records the key has */
#define BEFORE_BYTES (sizeof(uint32_t) + sizeof(uint64_t)) /* of a value */
#define FRAME_BYTES  (BEFORE_BYTES + sizeof(uint32_t))

/* --- an end --- */

static struct slice rest_of(const struct time_queue_end *end)
{
    size_t size = end->bytes.size - end->at;
    return (struct slice){size == 0 ? "" : end->bytes.data + end->at, size};
}

static bool is_used_up(const struct time_queue_end *end)
{
    return end->at == end->bytes.size;
}

static void clear_end(struct time_queue_end *end)
{
    end->bytes.max = PART_BYTES_MAX;
    buffer_clear(&end->bytes);
    end->at = 0;
}

static struct timed_value value_at(const char *frame)
{
    return (struct timed_value){bytes_get_u64(frame + sizeof(uint32_t)),
                                {frame + BEFORE_BYTES, bytes_get_u32(frame)}};
}

static size_t last_frame_size(const struct time_queue_end *end)
{
    return FRAME_BYTES + bytes_get_u32(end->bytes.data + end->bytes.size - sizeof(uint32_t));
}

static bool has_whole_frames(struct slice bytes)
{
    struct reader in;
    reader_init(&in, bytes.data, bytes.size);
    while (!in.failed && reader_left(&in) > 0) {
        uint32_t size = reader_u32(&in);
        (void)reader_bytes(&in, sizeof(uint64_t) + size);
        in.failed = reader_u32(&in) != size || in.failed;
    }
    return !in.failed;
}

static void read_end(struct time_queue_end *end, struct reader *in)
{
    struct slice bytes = reader_string(in);
    clear_end(end);
    if (!has_whole_frames(bytes) || buffer_append(&end->bytes, bytes.data, bytes.size) != 0) {
        in->failed = true;
    }
}

/* Take a page out of the store, as an end. */
static int take_page(struct time_queue_end *end, uint64_t number, struct part_store *s,
                     struct error *e)
{
    char bytes[sizeof number];
    struct slice name = {bytes, sizeof bytes};
    bytes_put_u64(bytes, number);
    clear_end(end);
    int rc = part_store_get(s, LETTER_PAGE, name, &end->bytes, e);
    if (rc == MILL_ENOENT || (rc == 0 && (is_used_up(end) || !has_whole_frames(rest_of(end))))) {
        return part_store_damaged(e);
    }
    return rc == 0 ? part_store_remove(s, LETTER_PAGE, name, e) : rc;
}

/* --- as bytes --- */

void time_queue_deinit(struct time_queue *q)
{
    buffer_deinit(&q->head.bytes);
    buffer_deinit(&q->tail.bytes);
}

void time_queue_clear(struct time_queue *q)
{
    clear_end(&q->head);
    clear_end(&q->tail);
    q->first_page = q->next_page = 0;
}

void time_queue_read(struct time_queue *q, struct reader *in)
{
    q->first_page = reader_u64(in);
    q->next_page = reader_u64(in);
    read_end(&q->head, in);
    read_end(&q->tail, in);
    if (time_queue_has_pages(q) && (is_used_up(&q->head) || is_used_up(&q->tail))) {
        in->failed = true;
    }
}

/* Returns the tail's first values, if they fill a page and others follow; else nothing. */
static struct slice find_page(const struct time_queue *q)
{
    struct slice rest = rest_of(&q->tail);
    size_t size = 0;
    while (size < PAGE_BYTES && rest.size > PAGE_BYTES) {
        size += FRAME_BYTES + bytes_get_u32(rest.data + size);
    }
    return (struct slice){rest.data, size < rest.size ? size : 0};
}

int time_queue_cut(struct time_queue *q, struct part_store *s, struct error *e)
{
    int rc = 0;
    for (struct slice page = find_page(q); page.size > 0 && rc == 0; page = find_page(q)) {
        if (is_used_up(&q->head)) {
            clear_end(&q->head);
            rc = buffer_append(&q->head.bytes, page.data, page.size);
        } else {
            char name[sizeof q->next_page];
            bytes_put_u64(name, q->next_page++);
            rc = part_store_put(s, LETTER_PAGE, (struct slice){name, sizeof name}, page, e);
        }
        q->tail.at += page.size;
    }
    return rc;
}

void time_queue_write(const struct time_queue *q, struct buffer *into)
{
    struct slice head = rest_of(&q->head);
    struct slice tail = rest_of(&q->tail);
    (void)!bytes_add_u64(into, q->first_page);
    (void)!bytes_add_u64(into, q->next_page);
    (void)!bytes_add_string(into, head.data, head.size);
    (void)!bytes_add_string(into, tail.data, tail.size);
}

/* --- values --- */

bool time_queue_next(const struct time_queue *q, size_t *at, struct timed_value *v)
{
    struct slice head = rest_of(&q->head);
    struct slice tail = rest_of(&q->tail);
    if (*at == head.size + tail.size) {
        return false;
    }
    *v = value_at(*at < head.size ? head.data + *at : tail.data + (*at - head.size));
    *at += FRAME_BYTES + v->value.size;
    return true;
}

bool time_queue_front(const struct time_queue *q, struct timed_value *v)
{
    size_t at = 0;
    return time_queue_next(q, &at, v);
}

bool time_queue_back(const struct time_queue *q, struct timed_value *v)
{
    const struct time_queue_end *end = is_used_up(&q->tail) ? &q->head : &q->tail;
    if (is_used_up(end)) {
        return false;
    }
    *v = value_at(end->bytes.data + end->bytes.size - last_frame_size(end));
    return true;
}

int time_queue_push(struct time_queue *q, struct timed_value v)
{
    struct buffer *bytes = &q->tail.bytes;
    if (q->tail.at > PAGE_BYTES && q->tail.at > bytes->size / 2) {
        buffer_drop(bytes, q->tail.at);
        q->tail.at = 0;
    }
    if (buffer_reserve(bytes, FRAME_BYTES + v.value.size) != 0) {
        return MILL_ELIMIT;
    }
    char *frame = bytes->data + bytes->size;
    bytes_put_u32(frame, (uint32_t)v.value.size);
    bytes_put_u64(frame + sizeof(uint32_t), v.time_ms);
    memcpy(frame + BEFORE_BYTES, v.value.data, v.value.size);
    bytes_put_u32(frame + BEFORE_BYTES + v.value.size, (uint32_t)v.value.size);
    bytes->size += FRAME_BYTES + v.value.size;
    return 0;
}

int time_queue_pop_front(struct time_queue *q, struct part_store *s, struct error *e)
{
    struct time_queue_end *end = is_used_up(&q->head) ? &q->tail : &q->head;
    check(!is_used_up(end));
    end->at += FRAME_BYTES + bytes_get_u32(end->bytes.data + end->at);
    return is_used_up(end) && time_queue_has_pages(q) ? take_page(end, q->first_page++, s, e) : 0;
}

int time_queue_pop_back(struct time_queue *q, struct part_store *s, struct error *e)
{
    struct time_queue_end *end = is_used_up(&q->tail) ? &q->head : &q->tail;
    check(!is_used_up(end));
    end->bytes.size -= last_frame_size(end);
    return is_used_up(end) && time_queue_has_pages(q) ? take_page(end, --q->next_page, s, e) : 0;
}
