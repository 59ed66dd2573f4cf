#include "pipeline/source/files/known_file.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/memory.h"

static uint32_t mark_of(const void *bytes, size_t size)
{
    return (uint32_t)hash_bytes(bytes, size);
}

void file_head_take(struct file_head *h, const void *bytes, size_t size)
{
    check(size <= FILE_HEAD_BYTES);
    *h = (struct file_head){.size = (uint32_t)size, .hash = hash_bytes(bytes, size)};
    for (uint32_t i = 0; i < FILE_HEAD_MARKS && ((size_t)1 << i) < size; i++) {
        h->marks[i] = mark_of(bytes, (size_t)1 << i);
    }
}

static bool is_head_equal(const struct file_head *h, const void *bytes, uint64_t size)
{
    if (size >= h->size) {
        return hash_bytes(bytes, h->size) == h->hash;
    }
    uint32_t i = 0;
    while (i + 1 < FILE_HEAD_MARKS && ((uint64_t)1 << (i + 1)) <= size) {
        i++;
    }
    return mark_of(bytes, (size_t)1 << i) == h->marks[i];
}

enum file_verdict known_file_judge(const struct known_file *f, const void *head, uint64_t size)
{
    if (f->head.size == 0 || size == 0) {
        return FILE_SAME;
    }
    if (!is_head_equal(&f->head, head, size)) {
        return FILE_ANOTHER;
    }
    return size < known_file_read(f) && (f->flags & FILE_NEVER) == 0 ? FILE_SMALLER : FILE_SAME;
}

size_t file_tail_size(uint64_t offset)
{
    return offset < FILE_TAIL_BYTES ? (size_t)offset : FILE_TAIL_BYTES;
}

uint64_t file_tail_of(const void *bytes, size_t size)
{
    uint64_t hash = hash_bytes(bytes, size);
    return hash == 0 ? 1 : hash;
}

/* Whether the first bytes equal those that were read. For a .gz that an older version has read, the
 * first bytes are not known; then only the size is compared. */
static bool is_text_equal(const struct known_file *f, const struct file_content *c)
{
    if ((f->flags & FILE_PACKED) == 0) {
        return f->head.size > 0 && c->head_size > 0 &&
               is_head_equal(&f->head, c->head, c->head_size);
    }
    if (f->text.size == 0) {
        return f->offset > 0 && f->offset == c->size;
    }
    return c->head_size >= f->text.size && hash_bytes(c->head, f->text.size) == f->text.hash;
}

enum file_likeness known_file_compare(const struct known_file *f, const struct file_content *c)
{
    if (!is_text_equal(f, c)) {
        return FILE_UNLIKE;
    }
    /* The size of a packed text is not known for sure. */
    return c->size < f->offset && !c->is_packed ? FILE_SHORTER : FILE_ALIKE;
}

void known_file_take_head(struct known_file *f, const struct file_content *c,
                          const struct file_head *packed)
{
    if (c->is_packed) {
        f->head = *packed;
        f->text = (struct file_text){(uint32_t)c->head_size, hash_bytes(c->head, c->head_size)};
    } else {
        file_head_take(&f->head, c->head, c->head_size);
    }
    f->is_dirty = true;
}

void known_file_continue(struct known_file *f, const struct file_content *c,
                         const struct file_head *packed, uint64_t packed_size)
{
    f->flags = (uint8_t)(f->flags & ~(FILE_PACKED | FILE_ASSUMED));
    f->text = (struct file_text){0};
    f->packed_size = 0;
    if (c->is_packed) {
        bool is_through = f->offset > 0 && (uint32_t)f->offset == c->size;
        f->flags |= FILE_PACKED;
        f->packed_size = is_through ? packed_size : 0;
    } else {
        f->tail = c->size < f->offset ? 0 : f->tail;
        f->offset = c->size < f->offset ? c->size : f->offset;
    }
    known_file_take_head(f, c, packed);
    f->next_offset = f->offset;
    f->next_packed_size = f->packed_size;
    f->next_tail = f->tail;
}

void known_file_take_format(struct known_file *f, enum file_kind kind)
{
    bool is_live = file_format_is_live(kind);
    bool was_packed = (f->flags & FILE_PACKED) != 0;
    bool was_read = f->offset > 0 || f->packed_size > 0;
    bool is_packed = was_read ? was_packed || is_live : kind != FILE_PLAIN;
    if (is_packed != was_packed) {
        f->flags ^= FILE_PACKED;
        f->packed_size = f->next_packed_size = f->offset;
        f->is_dirty = true;
    }
    f->is_live = is_live;
}

struct known_file known_file_as_next(const struct known_file *f)
{
    struct known_file next = *f;
    next.offset = f->next_offset;
    next.packed_size = f->next_packed_size;
    next.tail = f->next_tail;
    return next;
}

uint64_t known_file_read(const struct known_file *f)
{
    return (f->flags & FILE_PACKED) != 0 ? f->packed_size : f->offset;
}

uint64_t known_file_left(const struct known_file *f)
{
    uint64_t read = known_file_read(f);
    bool counts = f->is_listed && f->copy_of == 0 && (f->flags & (FILE_NEVER | FILE_RETIRED)) == 0;
    return counts && f->size > read ? f->size - read : 0;
}

/* A packed file cannot be unpacked while it is being written, so it waits until it stands still. So
 * does an unfinished line. An unfinished binary record waits until the file grows. */
static bool is_unreadable(const struct known_file *f)
{
    bool is_packed = (f->flags & FILE_PACKED) != 0 && !f->is_live;
    bool is_incomplete = !f->is_still || f->awaited == f->size;
    return is_packed ? f->is_stuck || !f->is_still : f->is_stuck && is_incomplete;
}

uint64_t known_file_unread(const struct known_file *f)
{
    return is_unreadable(f) || f->is_blocked || f->wait.is_behind ? 0 : known_file_left(f);
}

/* An object of S3 is complete. */
bool known_file_is_unready(const struct known_file *f)
{
    bool is_damaged = f->is_stuck && f->is_still && f->awaited != f->size && !f->wait.is_recent;
    bool is_given_up = is_damaged || f->wait.is_no_text || f->wait.is_over || f->is_blocked ||
                       (f->flags & FILE_OBJECT) != 0;
    return !is_given_up && is_unreadable(f) && known_file_left(f) > 0;
}

bool known_file_is_done(const struct known_file *f)
{
    return (f->flags & (FILE_NEVER | FILE_RETIRED)) == 0 && known_file_read(f) >= f->size;
}

void file_backlog_deinit(struct file_backlog *b)
{
    memory_free(b->files.items);
    *b = (struct file_backlog){0};
}

void file_numbers_add(struct file_numbers *n, uint32_t number)
{
    n->items = memory_room(n->items, n->count, &n->capacity, sizeof *n->items);
    n->items[n->count++] = number;
}

void file_backlog_fill(struct file_backlog *b, struct known_file *files, uint32_t count)
{
    b->files.count = b->from = 0;
    b->bytes = 0;
    for (uint32_t i = 0; i < count; i++) {
        files[i].counted = 0;
        file_backlog_update(b, &files[i]);
        if (known_file_left(&files[i]) > 0) {
            file_numbers_add(&b->files, i);
        }
    }
}

void file_backlog_sift(struct file_backlog *b, struct known_file *files)
{
    uint32_t count = b->files.count;
    b->files.count = b->from = 0;
    b->bytes = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct known_file *f = &files[b->files.items[i]];
        f->counted = 0;
        file_backlog_update(b, f);
        if (known_file_left(f) > 0) {
            b->files.items[b->files.count++] = b->files.items[i];
        }
    }
}

bool file_backlog_is_empty(struct file_backlog *b, const struct known_file *files)
{
    while (b->from < b->files.count && known_file_left(&files[b->files.items[b->from]]) == 0) {
        b->from++;
    }
    return b->from == b->files.count;
}

void file_backlog_update(struct file_backlog *b, struct known_file *f)
{
    uint64_t unread = known_file_unread(f);
    b->bytes += unread - f->counted;
    f->counted = unread;
}
