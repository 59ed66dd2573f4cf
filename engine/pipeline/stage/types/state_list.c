#include "pipeline/stage/types/state_list.h"

#include "base/check.h"

#define PAGE_BYTES   KIB /* an epoch writes both ends again, however few records the key has */
#define BEFORE_BYTES (sizeof(uint32_t) + sizeof(uint64_t)) /* of a value */
#define FRAME_BYTES  (BEFORE_BYTES + sizeof(uint32_t))

#define PAGE_LETTER 'p'

/* --- tags --- */

static struct key_item item_of_tag(struct state_tag *s, struct slice letter, struct slice rest)
{
    s->name.max = SIZE_MAX / 2;
    buffer_clear(&s->name);
    if (s->tag.size > 0) {
        (void)!bytes_add_string(&s->name, s->tag.data, s->tag.size);
    }
    (void)!buffer_append(&s->name, letter.data, letter.size);
    (void)!buffer_append(&s->name, rest.data, rest.size);
    return key_item_named(key_item_at(AREA_GROWING, 0, s->key), buffer_slice(&s->name));
}

struct key_item state_tag_item(struct state_tag *s, char letter, struct slice rest)
{
    check(s->tag.size > 0);
    return item_of_tag(s, (struct slice){&letter, 1}, rest);
}

int state_tag_remove_all(struct state_tag *s, struct error *e)
{
    return state_remove_all(&s->at, state_names(item_of_tag(s, STATE_EMPTY, STATE_EMPTY)), e);
}

static struct key_item page_of(struct state_tag *s, uint64_t number)
{
    char bytes[sizeof number];
    bytes_put_u64(bytes, number);
    return state_tag_item(s, PAGE_LETTER, (struct slice){bytes, sizeof bytes});
}

/* --- an end --- */

static struct slice rest_of(const struct state_list_end *end)
{
    size_t size = end->bytes.size - end->at;
    return (struct slice){size == 0 ? "" : end->bytes.data + end->at, size};
}

static bool is_used_up(const struct state_list_end *end)
{
    return end->at == end->bytes.size;
}

static void clear_end(struct state_list_end *end)
{
    end->bytes.max = STATE_LIST_BYTES_MAX;
    buffer_clear(&end->bytes);
    end->at = 0;
}

static struct timed_value value_at(const char *frame)
{
    return (struct timed_value){bytes_get_u64(frame + sizeof(uint32_t)),
                                {frame + BEFORE_BYTES, bytes_get_u32(frame)}};
}

static size_t last_frame_size(const struct state_list_end *end)
{
    return FRAME_BYTES + bytes_get_u32(end->bytes.data + end->bytes.size - sizeof(uint32_t));
}

bool state_list_take(struct slice *page, struct timed_value *v)
{
    size_t size = page->size < FRAME_BYTES ? SIZE_MAX : FRAME_BYTES + bytes_get_u32(page->data);
    if (size > page->size ||
        bytes_get_u32(page->data + size - sizeof(uint32_t)) != size - FRAME_BYTES) {
        return false;
    }
    *v = value_at(page->data);
    *page = slice_after(*page, size);
    return true;
}

static bool has_whole_frames(struct slice bytes)
{
    struct timed_value v;
    while (state_list_take(&bytes, &v)) {
    }
    return bytes.size == 0;
}

static void read_end(struct state_list_end *end, struct reader *in)
{
    struct slice bytes = reader_string(in);
    clear_end(end);
    if (!has_whole_frames(bytes) || buffer_append(&end->bytes, bytes.data, bytes.size) != 0) {
        in->failed = true;
    }
}

/* Take a page out of the store, as an end. */
static int take_page(struct state_list_end *end, uint64_t number, struct state_tag *s,
                     struct error *e)
{
    struct key_item page = page_of(s, number);
    clear_end(end);
    int rc = state_get(&s->at, page, &end->bytes, e);
    if (rc < 0) {
        return rc;
    }
    if (is_used_up(end) || !has_whole_frames(rest_of(end))) {
        return error_set(e, MILL_ECORRUPT, "a list in the data directory is damaged");
    }
    state_remove(&s->at, page);
    return 0;
}

/* --- as bytes --- */

void state_list_deinit(struct state_list *q)
{
    buffer_deinit(&q->head.bytes);
    buffer_deinit(&q->tail.bytes);
}

void state_list_clear(struct state_list *q)
{
    clear_end(&q->head);
    clear_end(&q->tail);
    q->first_page = q->next_page = 0;
}

void state_list_read(struct state_list *q, struct reader *in)
{
    q->first_page = reader_u64(in);
    q->next_page = reader_u64(in);
    read_end(&q->head, in);
    read_end(&q->tail, in);
    if (state_list_has_pages(q) && (is_used_up(&q->head) || is_used_up(&q->tail))) {
        in->failed = true;
    }
}

/* Returns the tail's first values, if they fill a page and others follow; else nothing. */
static struct slice find_page(const struct state_list *q)
{
    struct slice rest = rest_of(&q->tail);
    size_t size = 0;
    while (size < PAGE_BYTES && rest.size > PAGE_BYTES) {
        size += FRAME_BYTES + bytes_get_u32(rest.data + size);
    }
    return (struct slice){rest.data, size < rest.size ? size : 0};
}

void state_list_cut(struct state_list *q, struct state_tag *s)
{
    for (struct slice page = find_page(q); page.size > 0; page = find_page(q)) {
        if (is_used_up(&q->head)) {
            clear_end(&q->head);
            int rc = buffer_append(&q->head.bytes, page.data, page.size);
            check(rc == 0); /* the tail has the same limit */
        } else {
            state_put(&s->at, page_of(s, q->next_page++), page);
        }
        q->tail.at += page.size;
    }
}

void state_list_write(const struct state_list *q, struct buffer *into)
{
    struct slice head = rest_of(&q->head);
    struct slice tail = rest_of(&q->tail);
    (void)!bytes_add_u64(into, q->first_page);
    (void)!bytes_add_u64(into, q->next_page);
    (void)!bytes_add_string(into, head.data, head.size);
    (void)!bytes_add_string(into, tail.data, tail.size);
}

/* --- values --- */

bool state_list_next(const struct state_list *q, size_t *at, struct timed_value *v)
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

bool state_list_front(const struct state_list *q, struct timed_value *v)
{
    size_t at = 0;
    return state_list_next(q, &at, v);
}

bool state_list_back(const struct state_list *q, struct timed_value *v)
{
    const struct state_list_end *end = is_used_up(&q->tail) ? &q->head : &q->tail;
    if (is_used_up(end)) {
        return false;
    }
    *v = value_at(end->bytes.data + end->bytes.size - last_frame_size(end));
    return true;
}

int state_list_push(struct state_list *q, struct timed_value v)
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

int state_list_pop_front(struct state_list *q, struct state_tag *s, struct error *e)
{
    struct state_list_end *end = is_used_up(&q->head) ? &q->tail : &q->head;
    check(!is_used_up(end));
    end->at += FRAME_BYTES + bytes_get_u32(end->bytes.data + end->at);
    return is_used_up(end) && state_list_has_pages(q) ? take_page(end, q->first_page++, s, e) : 0;
}

int state_list_pop_back(struct state_list *q, struct state_tag *s, struct error *e)
{
    struct state_list_end *end = is_used_up(&q->tail) ? &q->head : &q->tail;
    check(!is_used_up(end));
    end->bytes.size -= last_frame_size(end);
    return is_used_up(end) && state_list_has_pages(q) ? take_page(end, --q->next_page, s, e) : 0;
}
