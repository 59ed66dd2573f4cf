#include "connectors/files/source/file_registry.h"

#include <string.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/memory.h"
#include "base/search.h"
#include "pipeline/source/files/file_name.h"
#include "pipeline/state/meta.h"

#define MATCH_NEW   UINT32_MAX
#define MATCH_ALIAS (UINT32_MAX - 1)
#define SERIALS_MAX (UINT32_MAX - 2)

#define RETIRED_FORGET_MS (10ll * 60 * 1000)

#define US_PER_MS 1000

void file_registry_deinit(struct file_registry *r)
{
    for (uint32_t i = 0; i < r->count; i++) {
        memory_free(r->files[i].name);
    }
    memory_free(r->files);
    file_backlog_deinit(&r->backlog);
    memory_free(r->touched.items);
    memory_free(r->forgotten.items);
    memory_free(r->matches);
    memory_free(r->index);
    memory_free(r->older);
    *r = (struct file_registry){0};
}

static struct known_file *append(struct file_registry *r)
{
    r->files = memory_room(r->files, r->count, &r->capacity, sizeof *r->files);
    return &r->files[r->count++];
}

uint32_t file_registry_place(const struct file_registry *r, uint32_t serial)
{
    return SEARCH_COUNT(i, r->count, r->files[i].serial < serial);
}

struct known_file *file_registry_find(struct file_registry *r, uint32_t serial)
{
    uint32_t at = file_registry_place(r, serial);
    return at < r->count && r->files[at].serial == serial ? &r->files[at] : NULL;
}

/* --- matching listed files to known files --- */

static uint32_t *slot_of(const struct file_registry *r, const struct file_identity *id)
{
    return &r->index[(uint32_t)hash_bytes(&id->inode, sizeof id->inode) & r->index_mask];
}

static void add_to_index(struct file_registry *r, uint32_t i)
{
    uint32_t *slot = slot_of(r, &r->files[i].identity);
    r->older[i] = *slot;
    *slot = i + 1;
}

/* The index has room for all known files and all files that may be new. Thousands of files may have
 * had the same inode, one after the other, so each slot is a chain of files, newest first. */
static void build_index(struct file_registry *r)
{
    size_t needed = (size_t)r->count + r->list->count + 1;
    size_t size = 64;
    while (size < needed) {
        size *= 2;
    }
    if (r->index == NULL || r->index_mask + (size_t)1 < size) {
        memory_free(r->index);
        memory_free(r->older);
        r->index = memory_alloc(size * sizeof *r->index);
        r->older = memory_alloc(size * sizeof *r->older);
        r->index_mask = (uint32_t)(size - 1);
    }
    memset(r->index, 0, ((size_t)r->index_mask + 1) * sizeof *r->index);
    for (uint32_t i = 0; i < r->count; i++) {
        if ((r->files[i].flags & FILE_RETIRED) == 0) {
            add_to_index(r, i);
        }
    }
}

static struct known_file *find_identity(struct file_registry *r, const struct file_identity *id)
{
    for (uint32_t i = *slot_of(r, id); i != 0; i = r->older[i - 1]) {
        struct known_file *f = &r->files[i - 1];
        if ((f->flags & FILE_RETIRED) == 0 && file_identity_equal(&f->identity, id)) {
            return f;
        }
    }
    return NULL;
}

/* Guesses from the name; the first bytes decide later (known_file_take_format). */
static void set_packed(struct known_file *f)
{
    f->flags = (uint8_t)(f->flags & ~FILE_PACKED);
    f->flags |= file_name_is_packed(f->name) ? FILE_PACKED : 0;
}

static void rename_file(struct known_file *f, const char *name)
{
    memory_free(f->name);
    f->name = memory_text(name);
    f->is_dirty = true;
    if (f->head.size == 0) {
        set_packed(f); /* the file is unread, so its new name tells whether it is packed */
    }
}

static void take_over(const struct file_registry *r, struct known_file *f,
                      const struct listed_file *listed)
{
    bool changed = f->size != listed->size || f->mtime_ns != listed->mtime_ns;
    f->wait.is_news = false;
    f->wait.found_us = f->wait.found_us == 0 ? r->when.elapsed_us : f->wait.found_us;
    if (changed || f->changed_us == 0) {
        f->changed_us = r->when.elapsed_us;
    }
    f->is_stuck = f->is_stuck && !changed;
    f->must_compare = f->must_compare || changed;
    if (strcmp(f->name, listed->name) != 0) {
        rename_file(f, listed->name);
    }
    f->is_outside = listed->is_outside;
    f->is_cut = listed->size < ((f->flags & FILE_NEVER) != 0 ? f->size : known_file_read(f));
    f->emptied = listed->size > 0 ? 0 : f->size > 0 ? f->size : f->emptied;
    if (listed->size != f->size) {
        f->grew_by_buffers =
            listed->size > f->size && (listed->size - f->size) % FILE_BUFFER_BYTES == 0;
    }
    f->size = listed->size;
    f->last_mtime_ns = f->mtime_ns;
    f->mtime_ns = listed->mtime_ns;
    int64_t unchanged_us = r->when.elapsed_us - f->changed_us;
    int64_t age_ms = file_moment_age_ms(&r->when, listed->mtime_ns);
    f->is_still = unchanged_us >= r->when.still_ms * US_PER_MS ||
                  age_ms >= r->when.still_ms + FILE_CLOCKS_APART_MS;
    f->must_check = false;
}

static void note_listed(struct file_registry *r, struct known_file *f,
                        const struct listed_file *listed)
{
    f->is_listed = true;
    if ((f->flags & FILE_MISSED) != 0) {
        f->flags = (uint8_t)(f->flags & ~FILE_MISSED);
        f->missed_ms = 0;
        f->is_dirty = true;
    }
    /* Without a birth time, another file may have the inode now. */
    bool is_moved =
        listed->identity.birth_ns == FILE_BIRTH_UNKNOWN && strcmp(f->name, listed->name) != 0;
    bool changed = f->size != listed->size || f->mtime_ns != listed->mtime_ns || is_moved;
    f->must_check = (changed || f->is_another) && f->head.size > 0;
    f->is_another = false;
    if (!f->must_check) {
        take_over(r, f, listed);
    }
}

void file_registry_match(struct file_registry *r, const struct file_list *list,
                         const struct file_moment *when)
{
    check(when->elapsed_us > 0);
    r->list = list;
    r->when = *when;
    r->has_few_touched = false;
    build_index(r);
    r->match_count = 0;
    for (uint32_t i = 0; i < r->count; i++) {
        struct known_file *f = &r->files[i];
        f->is_listed = f->is_blocked = f->must_check = false;
        f->is_cut = (f->flags & FILE_RETIRED) != 0;
    }
    file_registry_match_more(r);
}

void file_registry_match_more(struct file_registry *r)
{
    const struct file_list *list = r->list;
    r->matches = memory_grow(r->matches, ((size_t)list->count + 1) * sizeof *r->matches);
    for (uint32_t i = r->match_count; i < list->count; i++) {
        struct known_file *f = find_identity(r, &list->files[i].identity);
        if (f == NULL) {
            r->matches[i] = MATCH_NEW;
        } else if (f->is_listed) {
            r->matches[i] = MATCH_ALIAS;
        } else {
            r->matches[i] = (uint32_t)(f - r->files);
            f->listed_at = i;
            note_listed(r, f, &list->files[i]);
        }
    }
    r->match_count = list->count;
}

struct known_file *file_registry_next_check(struct file_registry *r, uint32_t *at)
{
    while (*at < r->list->count) {
        uint32_t match = r->matches[(*at)++];
        if (match < MATCH_ALIAS && r->files[match].must_check) {
            return &r->files[match];
        }
    }
    return NULL;
}

void file_registry_accept(struct file_registry *r, struct known_file *f)
{
    check(f->is_listed && f->listed_at < r->list->count);
    take_over(r, f, &r->list->files[f->listed_at]);
}

/* --- files with another identity --- */

struct known_file *file_registry_listed(const struct file_registry *r, uint32_t i)
{
    return r->matches[i] < MATCH_ALIAS ? &r->files[r->matches[i]] : NULL;
}

bool file_registry_is_unfamiliar(const struct file_registry *r, uint32_t i)
{
    const struct known_file *f = file_registry_listed(r, i);
    if (f == NULL) {
        return r->matches[i] == MATCH_NEW && r->list->files[i].size > 0;
    }
    bool is_new = f->offset == 0 && f->packed_size == 0 && f->size > 0;
    return (is_new && (f->flags & FILE_NEVER) == 0) || f->copy_of != 0;
}

void file_registry_release(struct file_registry *r, uint32_t i)
{
    struct known_file *f = file_registry_listed(r, i);
    if (f != NULL) {
        f->is_listed = false;
        file_registry_reread(r, f);
    }
    r->matches[i] = MATCH_NEW;
}

void file_registry_move(struct file_registry *r, struct known_file *f, uint32_t i)
{
    if (f->is_listed) {
        r->matches[f->listed_at] = MATCH_NEW;
    }
    file_registry_release(r, i);
    r->matches[i] = (uint32_t)(f - r->files);
    f->flags = (uint8_t)(f->flags & ~(FILE_RETIRED | FILE_MISSED));
    f->missed_ms = 0;
    f->is_listed = true;
    f->is_blocked = false;
    f->listed_at = i;
    f->identity = r->list->files[i].identity;
    f->is_dirty = true;
    take_over(r, f, &r->list->files[i]);
    r->was_moved = true;
}

/* --- adding and forgetting files after a listing --- */

static void mark_missed(const struct file_registry *r, struct known_file *f)
{
    f->flags |= FILE_MISSED;
    f->missed_ms = r->when.now_ms - r->when.offset_ms;
    f->is_dirty = true;
}

void file_registry_retire(struct file_registry *r, struct known_file *f)
{
    check(f->is_listed && f->listed_at < r->list->count);
    r->matches[f->listed_at] = MATCH_NEW;
    f->is_listed = false;
    f->is_cut = true;
    f->flags |= FILE_RETIRED;
    f->is_dirty = true;
}

void file_registry_lose(struct file_registry *r, const struct known_file *f, uint64_t bytes)
{
    file_losses_add(&r->source.lost, f, bytes);
    r->has_lost = true; /* also without bytes: in version 1 the file would count as uncounted */
}

static void forget_content(struct file_registry *r, struct known_file *f)
{
    file_registry_lose(r, f, f->offset);
    r->has_few_touched = false;
    f->offset = f->next_offset = 0;
    f->packed_size = f->next_packed_size = 0;
    f->head = (struct file_head){0};
    f->is_dirty = true;
}

void file_registry_reread(struct file_registry *r, struct known_file *f)
{
    f->flags = (uint8_t)((f->flags | FILE_RETIRED) & ~FILE_NEVER);
    forget_content(r, f); /* so that no other file continues this file */
}

void file_registry_skip(struct file_registry *r, struct known_file *f)
{
    f->flags |= FILE_NEVER;
    forget_content(r, f); /* the present content becomes the known content */
}

static int add_new(struct file_registry *r, const struct listed_file *listed, bool is_read,
                   struct error *e)
{
    if (r->source.next_serial >= SERIALS_MAX) {
        return error_set(e, MILL_ELIMIT, "this source has seen %u files; no more can be numbered",
                         r->source.next_serial);
    }
    struct known_file *f = append(r);
    *f = (struct known_file){
        .serial = r->source.next_serial++,
        .flags = is_read ? 0 : FILE_NEVER,
        .name = memory_text(listed->name),
        .identity = listed->identity,
        .is_listed = true,
        .is_dirty = true,
    };
    set_packed(f);
    take_over(r, f, listed);
    f->wait.is_news = true;
    add_to_index(r, r->count - 1);
    r->is_source_dirty = true;
    return 0;
}

/* @param was_inside  true: add the listed files that have left the pattern; false: the others */
static int add_all(struct file_registry *r, bool was_inside, bool is_read, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < r->list->count && rc == 0; i++) {
        const struct listed_file *listed = &r->list->files[i];
        bool counts = r->matches[i] == MATCH_NEW && listed->was_inside == was_inside &&
                      (was_inside || !listed->is_outside);
        const struct known_file *known = counts ? find_identity(r, &listed->identity) : NULL;
        bool is_alias = known != NULL && known->is_listed; /* of a file that was just added */
        if (counts && !is_alias) {
            rc = add_new(r, listed, is_read, e);
        }
    }
    return rc;
}

static void forget(struct file_registry *r, struct known_file *f)
{
    file_registry_lose(r, f, f->offset);
    file_numbers_add(&r->forgotten, f->serial);
    memory_free(f->name);
}

/* @return whether anything has changed */
static bool forget_missed(struct file_registry *r)
{
    uint32_t kept = 0;
    bool has_marked = false;
    for (uint32_t i = 0; i < r->count; i++) {
        struct known_file *f = &r->files[i];
        if (!f->is_listed && (f->flags & FILE_MISSED) == 0) {
            mark_missed(r, f);
            has_marked = true;
        }
        /* A file that was replaced cannot come back. */
        int64_t wait_ms = (f->flags & FILE_RETIRED) != 0 ? RETIRED_FORGET_MS : FILE_FORGET_MS;
        bool is_missed = (f->flags & FILE_MISSED) != 0 && !r->is_part;
        if (is_missed && r->when.now_ms - r->when.offset_ms - f->missed_ms >= wait_ms) {
            forget(r, f);
        } else {
            r->files[kept++] = *f;
        }
    }
    bool has_changed = has_marked || kept < r->count;
    r->count = kept;
    return has_changed;
}

bool file_registry_forget(struct file_registry *r)
{
    if (!forget_missed(r)) {
        return false;
    }
    r->has_few_touched = false;
    file_backlog_fill(&r->backlog, r->files, r->count);
    return true;
}

int file_registry_finish(struct file_registry *r, bool is_read, struct error *e)
{
    int rc = 0;
    if (r->was_moved) {
        build_index(r);
        r->was_moved = false;
    }
    /* Logs that left the pattern are older than the files that have their names now. */
    rc = add_all(r, true, is_read, e);
    rc = rc == 0 ? add_all(r, false, is_read, e) : rc;
    if (r->list->count > 0 || r->has_others) {
        (void)forget_missed(r);
    }
    r->is_source_dirty = r->is_source_dirty || !r->source.was_polled;
    r->source.was_polled = true;
    r->list = NULL;
    file_backlog_fill(&r->backlog, r->files, r->count);
    return rc;
}

/* --- a part of the files --- */

void file_registry_split(const struct file_registry *all, const struct file_numbers *files,
                         bool has_others, struct file_registry *part)
{
    *part =
        (struct file_registry){.source = all->source, .is_part = true, .has_others = has_others};
    for (uint32_t i = 0; i < files->count; i++) {
        *append(part) = all->files[files->items[i]];
    }
}

bool file_registry_merge(struct file_registry *all, struct file_numbers *files,
                         struct file_registry *part)
{
    check(part->is_part && part->count >= files->count);
    bool has_changed = part->is_source_dirty || part->has_lost;
    for (uint32_t i = 0; i < part->count; i++) {
        if (i == files->count) {
            file_numbers_add(files, all->count);
            *append(all) = (struct known_file){0};
        }
        struct known_file *f = &all->files[files->items[i]];
        *f = part->files[i];
        if (f->is_dirty) {
            file_registry_touch(all, f);
            has_changed = true;
        }
    }
    all->source = part->source;
    all->is_source_dirty = all->is_source_dirty || part->is_source_dirty;
    all->has_lost = all->has_lost || part->has_lost;
    part->count = 0; /* `all` owns the names */
    file_registry_deinit(part);
    return has_changed;
}

/* --- the store --- */

static int load_one(struct file_registry *r, struct slice key, struct slice value, struct error *e)
{
    if (key.size == file_record_source_key(0).size) {
        return file_source_record_decode(key, value, &r->source, e);
    }
    struct known_file f;
    int rc = file_record_decode(key, value, &f, e);
    if (rc != 0) {
        return rc;
    }
    *append(r) = f;
    if (f.serial >= r->source.next_serial) {
        return error_set(e, MILL_ECORRUPT,
                         "the record META f/%u/%u of a known file is beyond the "
                         "last serial number",
                         bytes_get_u16(key.data + 1), f.serial);
    }
    return 0;
}

/* Each serial was given to a file. If that has no record, or one without content after --reread,
 * nobody knows how much of it was read. */
static void find_uncounted(struct file_registry *r)
{
    struct file_losses *lost = &r->source.lost;
    uint32_t expected = 0;
    lost->uncounted = r->source.next_serial;
    for (uint32_t i = 0; i < r->count; i++) {
        const struct known_file *f = &r->files[i];
        if ((f->flags & FILE_RETIRED) == 0 || f->head.size > 0) {
            lost->uncounted--;
            lost->serial_end = f->serial > expected ? f->serial : lost->serial_end;
            expected = f->serial + 1;
        }
    }
    lost->serial_end = r->source.next_serial > expected ? r->source.next_serial : lost->serial_end;
}

int file_registry_load(struct file_registry *r, uint16_t source, struct store *store,
                       struct error *e)
{
    struct store_key from = file_record_source_key(source);
    struct store_key to = file_record_end_key(source);
    struct store_iterator *i =
        store_iterate(store, STORE_META, store_key_slice(&from), store_key_slice(&to));
    struct slice key;
    struct slice value;
    int rc = store_next(i, &key, &value, e);
    while (rc == 1) {
        rc = load_one(r, key, value, e);
        rc = rc == 0 ? store_next(i, &key, &value, e) : rc;
    }
    store_iterate_end(i);
    if (rc == 0 && r->source.lacks_losses) {
        find_uncounted(r);
    }
    return rc;
}

static void put(struct store_batch *batch, const struct store_key *key, const struct buffer *value)
{
    store_batch_put(batch, STORE_META, store_key_slice(key), buffer_slice(value));
}

/* --- what changed since the last commit --- */

static uint32_t count_touched(const struct file_registry *r)
{
    return r->has_few_touched ? r->touched.count : r->count;
}

static struct known_file *touched(const struct file_registry *r, uint32_t i)
{
    return &r->files[r->has_few_touched ? r->touched.items[i] : i];
}

void file_registry_commit_into(struct file_registry *r, uint16_t source, struct store_batch *batch)
{
    OWNED_BUFFER value = {.max = FILE_RECORD_BYTES_MAX};
    if (r->is_source_dirty || r->has_lost) {
        struct store_key key = file_record_source_key(source);
        file_source_record_encode(&r->source, &value);
        put(batch, &key, &value);
    }
    for (uint32_t i = 0; i < r->forgotten.count; i++) {
        struct store_key key = file_record_key(source, r->forgotten.items[i]);
        store_batch_remove(batch, STORE_META, store_key_slice(&key));
    }
    uint32_t count = count_touched(r);
    for (uint32_t i = 0; i < count; i++) {
        const struct known_file *f = touched(r, i);
        if (f->is_dirty) {
            struct store_key key = file_record_key(source, f->serial);
            buffer_clear(&value);
            file_record_encode(f, &value);
            put(batch, &key, &value);
        }
    }
}

void file_registry_committed(struct file_registry *r)
{
    uint32_t count = count_touched(r);
    for (uint32_t i = 0; i < count; i++) {
        struct known_file *f = touched(r, i);
        f->is_dirty = false;
        f->offset = f->next_offset;
        f->packed_size = f->next_packed_size;
        f->tail = f->next_tail;
    }
    r->is_source_dirty = r->has_lost = false;
    r->forgotten.count = 0;
    r->touched.count = 0;
    r->has_few_touched = true;
}

void file_registry_abandon(struct file_registry *r)
{
    uint32_t count = count_touched(r);
    for (uint32_t i = 0; i < count; i++) {
        struct known_file *f = touched(r, i);
        f->next_offset = f->offset;
        f->next_packed_size = f->packed_size;
        f->next_tail = f->tail;
    }
}
