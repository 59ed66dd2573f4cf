#include "connectors/files/source/file_lookup.h"

#include <string.h>

#include "base/hash.h"
#include "base/memory.h"
#include "pipeline/source/files/file_pattern.h"

#define NS_PER_S 1000000000

enum { KEY_FOLDER, KEY_NAME, KEY_INODE, KEY_TIME, KEY_ORIGINAL, KEYS_OF_FILE };

struct lookup_entry {
    uint32_t key;  /* 0: the entry is in no slot */
    uint32_t next; /* an entry + 1, like `before`; 0: none */
    uint32_t before;
};

static uint32_t lookup_key(const void *bytes, size_t size, uint64_t kind)
{
    uint32_t key = (uint32_t)hash_bytes_seeded(bytes, size, kind);
    return key == 0 ? 1 : key;
}

uint32_t file_lookup_folder_key(const char *folder)
{
    return lookup_key(folder, strlen(folder), KEY_FOLDER);
}

uint32_t file_lookup_parent_key(const char *path)
{
    const char *base = file_pattern_base(path);
    return lookup_key(path, base == path ? 0 : (size_t)(base - path - 1), KEY_FOLDER);
}

uint32_t file_lookup_inode_key(uint64_t inode)
{
    return lookup_key(&inode, sizeof inode, KEY_INODE);
}

uint32_t file_lookup_gone_key(const struct file_identity *id)
{
    uint64_t both[] = {id->inode, (uint64_t)id->birth_ns};
    return lookup_key(both, id->birth_ns == FILE_BIRTH_UNKNOWN ? sizeof *both : sizeof both,
                      KEY_INODE);
}

uint32_t file_lookup_name_key(const char *name, bool is_listed)
{
    return lookup_key(name, strlen(name), is_listed ? KEY_NAME : KEYS_OF_FILE);
}

uint32_t file_lookup_copies_key(uint32_t serial)
{
    return lookup_key(&serial, sizeof serial, KEY_ORIGINAL);
}

uint32_t file_lookup_time_key(int64_t mtime_ns)
{
    int64_t seconds = mtime_ns / NS_PER_S;
    return lookup_key(&seconds, sizeof seconds, KEY_TIME);
}

void file_lookup_deinit(struct file_lookup *l)
{
    memory_free(l->entries);
    memory_free(l->slots);
    *l = (struct file_lookup){0};
}

static uint32_t *lookup_slot(const struct file_lookup *l, uint32_t key)
{
    return &l->slots[key & (l->capacity - 1)];
}

static void set_key(struct file_lookup *l, uint32_t at, uint32_t key)
{
    struct lookup_entry *e = &l->entries[at];
    if (e->key == key) {
        return;
    }
    if (e->key != 0) {
        *(e->before == 0 ? lookup_slot(l, e->key) : &l->entries[e->before - 1].next) = e->next;
    }
    if (e->next != 0) {
        l->entries[e->next - 1].before = e->before;
    }
    *e = (struct lookup_entry){key, key == 0 ? 0 : *lookup_slot(l, key), 0};
    if (e->next != 0) {
        l->entries[e->next - 1].before = at + 1;
    }
    if (key != 0) {
        *lookup_slot(l, key) = at + 1;
    }
}

static void set_keys(struct file_lookup *l, struct file_registry *r, uint32_t file)
{
    const struct known_file *f = &r->files[file];
    uint32_t at = file * KEYS_OF_FILE;
    set_key(l, at + KEY_FOLDER, file_lookup_parent_key(f->name));
    set_key(l, at + KEY_NAME, file_lookup_name_key(f->name, f->is_listed));
    set_key(l, at + KEY_INODE,
            f->is_listed ? file_lookup_inode_key(f->identity.inode)
                         : file_lookup_gone_key(&f->identity));
    set_key(l, at + KEY_TIME, known_file_is_lost(f) ? file_lookup_time_key(f->mtime_ns) : 0);
    set_key(l, at + KEY_ORIGINAL, f->copy_of == 0 ? 0 : file_lookup_copies_key(f->copy_of - 1));
}

void file_lookup_fill(struct file_lookup *l, struct file_registry *r)
{
    file_lookup_deinit(l);
    l->capacity = 64;
    while (l->capacity <= r->count) {
        l->capacity *= 2;
    }
    l->entries = memory_zero((size_t)l->capacity * KEYS_OF_FILE, sizeof *l->entries);
    l->slots = memory_zero(l->capacity, sizeof *l->slots);
    for (uint32_t i = 0; i < r->count; i++) {
        set_keys(l, r, i);
    }
}

void file_lookup_update(struct file_lookup *l, struct file_registry *r, uint32_t file)
{
    if (file < l->capacity) {
        set_keys(l, r, file);
    } else {
        file_lookup_fill(l, r);
    }
}

void file_lookup_find(const struct file_lookup *l, uint32_t key, uint32_t max,
                      struct file_numbers *found)
{
    for (uint32_t at = *lookup_slot(l, key); at != 0 && max > 0; at = l->entries[at - 1].next) {
        if (l->entries[at - 1].key == key) {
            max--;
            file_numbers_add(found, (at - 1) / KEYS_OF_FILE);
        }
    }
}
