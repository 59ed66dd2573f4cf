#include "pipeline/stage/recorded_answers.h"

/* Of one batch's notes. Further answers are not noted, so a fork asks for them and says so. */
#define NOTES_BYTES_MAX ((size_t)64 * MIB)
/* If the answers of earlier batches take more memory, they are forgotten. */
#define EARLIER_BYTES_MAX ((size_t)64 * MIB)

#define KEYS_MAX    (UINT32_C(1) << 30)
#define ENTRY_BYTES (2 * sizeof(uint32_t) + 1)

void recorded_answers_init(struct recorded_answers *r, uint64_t meaning)
{
    *r = (struct recorded_answers){.meaning = meaning};
    buffer_init(&r->notes, 2 * NOTES_BYTES_MAX);
}

void recorded_answers_deinit(struct recorded_answers *r)
{
    buffer_deinit(&r->notes);
    if (r->batch > 0) {
        keyset_deinit(&r->keys);
    }
    memory_free(r->items);
    arena_deinit(&r->arena);
}

void recorded_answers_begin(struct recorded_answers *r, bool is_noted)
{
    r->is_noted = is_noted;
    buffer_trim(&r->notes, LIMIT_CHUNK_BYTES);
}

void recorded_answers_note(struct recorded_answers *r, struct slice key,
                           const struct recorded_answer *answer)
{
    struct buffer *b = &r->notes;
    if (!r->is_noted || b->size + ENTRY_BYTES + key.size + answer->bytes.size > NOTES_BYTES_MAX) {
        return;
    }
    if (b->size == 0) {
        (void)!bytes_add_u64(b, r->meaning);
        (void)!bytes_add_u64(b, (uint64_t)answer->asked_ms);
    }
    (void)!bytes_add_string(b, key.data, key.size);
    (void)!bytes_add_u8(b, answer->kind);
    (void)!bytes_add_string(b, answer->bytes.data, answer->bytes.size);
}

void recorded_answers_next(struct recorded_answers *r)
{
    if (r->batch++ == 0) {
        keyset_init(&r->keys, KEYS_MAX, SIZE_MAX / 2);
    }
    size_t key_bytes = sizeof *r->items + sizeof *r->keys.keys + 3 * sizeof(uint64_t);
    if (r->arena.bytes + r->keys.arena.bytes + r->keys.count * key_bytes > EARLIER_BYTES_MAX) {
        keyset_clear(&r->keys);
        arena_reset(&r->arena);
    }
}

static void add(struct recorded_answers *r, struct slice key, struct recorded_answer answer)
{
    uint32_t number = keyset_add_key(&r->keys, key);
    check(number > 0);
    r->items = memory_room(r->items, number - 1, &r->capacity, sizeof answer);
    if (answer.bytes.size > 0) {
        answer.bytes = arena_slice(&r->arena, answer.bytes);
    }
    r->items[number - 1] = answer;
}

int recorded_answers_feed(struct recorded_answers *r, struct slice notes, struct error *e)
{
    struct reader in = reader_of(notes);
    uint64_t meaning = reader_u64(&in);
    struct recorded_answer answer = {.asked_ms = (int64_t)reader_u64(&in), .batch = r->batch};
    while (meaning == r->meaning && reader_left(&in) > 0 && !in.failed) {
        struct slice key = reader_string(&in);
        answer.kind = reader_u8(&in);
        answer.bytes = reader_string(&in);
        answer.bytes.data = answer.bytes.size > 0 ? answer.bytes.data : "";
        in.failed = in.failed || key.size == 0;
        if (!in.failed) {
            add(r, key, answer);
        }
    }
    return in.failed ? error_set(e, MILL_ECORRUPT, "the record of a lookup's answers is damaged")
                     : 0;
}

const struct recorded_answer *recorded_answers_find(const struct recorded_answers *r,
                                                    struct slice key)
{
    uint32_t number = r->keys.count == 0 ? 0 : keyset_find_key(&r->keys, key);
    return number == 0 ? NULL : &r->items[number - 1];
}
