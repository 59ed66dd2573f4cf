#include "connectors/files/source/file_index.h"

#include <string.h>

#include "base/hash.h"
#include "base/memory.h"
#include "pipeline/source/files/file_name.h"

#define NS_PER_S 1000000000

enum { BY_NAME, BY_TIME, BY_INODE, BY_LOG, KEY_COUNT };

static uint64_t key_of(int kind, uint64_t a, uint64_t b)
{
    uint64_t key[3] = {(uint64_t)kind, a, b};
    return hash_bytes(key, sizeof key);
}

static uint64_t key_of_name(const char *name, size_t size)
{
    return key_of(BY_NAME, hash_bytes(name, size), size);
}

static uint64_t key_of_time(int64_t mtime_ns, uint64_t head)
{
    return key_of(BY_TIME, (uint64_t)(mtime_ns / NS_PER_S), head);
}

static uint64_t key_of_log(const char *log)
{
    return key_of(BY_LOG, hash_bytes(log, strlen(log)), 0);
}

static void add(struct file_index *x, uint32_t file, uint32_t kind, uint64_t key)
{
    uint32_t entry = file * KEY_COUNT + kind;
    uint32_t *slot = &x->slots[(uint32_t)key & x->mask];
    x->next[entry] = *slot;
    *slot = entry + 1;
}

/* A retired file without a head was taken over by another file. */
static bool is_wanted(const struct known_file *f)
{
    return (f->flags & FILE_RETIRED) == 0 || f->head.size > 0;
}

static void add_log(struct file_index *x, uint32_t i)
{
    char log[FILE_NAME_BYTES_MAX + 1];
    if (x->files[i].is_outside && file_name_find_log(x->files[i].name, x->pattern, log)) {
        add(x, i, BY_LOG, key_of_log(log));
    }
}

void file_index_build(struct file_index *x, const struct known_file *files, uint32_t count,
                      const char *pattern)
{
    size_t size = 64;
    while (size < (size_t)count * KEY_COUNT) {
        size *= 2;
    }
    *x = (struct file_index){
        .files = files,
        .pattern = pattern,
        .slots = memory_zero(size, sizeof *x->slots),
        .next = memory_zero((size_t)count * KEY_COUNT + 1, sizeof *x->next),
        .mask = (uint32_t)(size - 1),
    };
    for (uint32_t i = 0; i < count; i++) {
        const struct known_file *f = &files[i];
        if (is_wanted(f)) {
            bool is_packed = (f->flags & FILE_PACKED) != 0;
            add(x, i, BY_NAME, key_of_name(f->name, strlen(f->name)));
            add(x, i, BY_TIME, key_of_time(f->mtime_ns, is_packed ? f->text.hash : f->head.hash));
            add(x, i, BY_INODE, key_of(BY_INODE, f->identity.inode, 0));
            add_log(x, i);
        }
    }
}

void file_index_deinit(struct file_index *x)
{
    memory_free(x->slots);
    memory_free(x->next);
    *x = (struct file_index){0};
}

/* --- finding --- */

struct search {
    const struct file_index *x;
    const struct listed_file *listed;
    const struct file_content *content; /* NULL: any content */
    bool (*is_wanted)(const struct known_file *f, unsigned has);
    struct file_relative *found;
    uint32_t count;
};

/* Some file systems and programs keep times in coarser steps than others. */
static bool is_time_equal(int64_t a, int64_t b)
{
    static const int64_t steps[] = {1, 1000, 1000000, NS_PER_S};
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        if (a == b / steps[i] * steps[i] || b == a / steps[i] * steps[i]) {
            return true;
        }
    }
    return false;
}

/* If the birth times differ, the inode was reused after its file was removed. */
static bool is_inode_equal(const struct file_identity *a, const struct file_identity *b)
{
    bool births_known = a->birth_ns != FILE_BIRTH_UNKNOWN && b->birth_ns != FILE_BIRTH_UNKNOWN;
    return a->inode == b->inode && (!births_known || a->birth_ns == b->birth_ns);
}

static unsigned compare(const struct known_file *f, const struct listed_file *listed)
{
    unsigned has = strcmp(f->name, listed->name) == 0 ? FILE_HAS_NAME : 0;
    has |= file_name_is_rotated(listed->name, f->name) ? FILE_HAS_ROTATED : 0;
    has |= is_time_equal(f->mtime_ns, listed->mtime_ns) ? FILE_HAS_TIME : 0;
    has |= is_inode_equal(&f->identity, &listed->identity) ? FILE_HAS_INODE : 0;
    return has;
}

static bool is_found(const struct search *s, uint32_t file)
{
    for (uint32_t i = 0; i < s->count; i++) {
        if (s->found[i].file == file) {
            return true;
        }
    }
    return false;
}

/* Keep the list in order: most read first. */
static void insert(struct search *s, struct file_relative relative)
{
    const struct known_file *files = s->x->files;
    uint32_t at = s->count++;
    while (at > 0 && files[s->found[at - 1].file].offset < files[relative.file].offset) {
        s->found[at] = s->found[at - 1];
        at--;
    }
    s->found[at] = relative;
}

static void visit(struct search *s, uint32_t file)
{
    const struct known_file *f = &s->x->files[file];
    unsigned has = compare(f, s->listed);
    if (has == 0 || !s->is_wanted(f, has) || is_found(s, file)) {
        return;
    }
    enum file_likeness likeness =
        s->content == NULL ? FILE_ALIKE : known_file_compare(f, s->content);
    if (likeness != FILE_UNLIKE) {
        insert(s, (struct file_relative){file, has, likeness});
    }
}

static void look_up(struct search *s, uint64_t key)
{
    uint32_t e = s->x->slots[(uint32_t)key & s->x->mask];
    for (; e != 0 && s->count < FILE_RELATIVES_MAX; e = s->x->next[e - 1]) {
        visit(s, (e - 1) / KEY_COUNT);
    }
}

static bool look_up_name(void *context, const char *name)
{
    look_up(context, key_of_name(name, strlen(name)));
    return false;
}

static bool is_log(const struct known_file *f, unsigned has)
{
    (void)f;
    return (has & FILE_HAS_ROTATED) != 0;
}

uint32_t file_index_logs(const struct file_index *x, const char *name,
                         struct file_relative found[FILE_RELATIVES_MAX])
{
    struct listed_file listed = {.name = name};
    struct search s = {x, &listed, NULL, is_log, found, 0};
    file_name_each_log(s.listed->name, look_up_name, &s);
    return s.count;
}

static bool is_any(const struct known_file *f, unsigned has)
{
    (void)f;
    return has != 0;
}

uint32_t file_index_find(const struct file_index *x, const struct listed_file *listed,
                         const struct file_content *content,
                         struct file_relative found[FILE_RELATIVES_MAX])
{
    struct search s = {x, listed, content, is_any, found, 0};
    file_name_each_log(s.listed->name, look_up_name, &s);
    look_up(&s, key_of(BY_INODE, listed->identity.inode, 0));
    look_up(&s, key_of_time(listed->mtime_ns, hash_bytes(content->head, content->head_size)));
    return s.count;
}

/* --- files that the pattern does not match --- */

static int64_t time_before(const struct known_file *f)
{
    return f->is_listed ? f->last_mtime_ns : f->mtime_ns;
}

static bool is_of_log(const struct file_index *x, const struct known_file *f, const char *log)
{
    char other[FILE_NAME_BYTES_MAX + 1];
    return f->is_outside ? file_name_find_log(f->name, x->pattern, other) && strcmp(other, log) == 0
                         : strcmp(f->name, log) == 0;
}

static bool is_unread(const struct known_file *f)
{
    return f->offset == 0 && f->packed_size == 0 && f->copy_of == 0 && (f->flags & FILE_NEVER) == 0;
}

/* The modification times of a log's known files before this listing. */
struct log_times {
    int64_t read;   /* of the newest file that was read; -1: no such file */
    int64_t unread; /* of the newest unread file */
    bool is_missed; /* an unread file with the wanted time is missing */
};

static struct log_times times_of_log(const struct file_index *x, const char *log, int64_t wanted)
{
    uint64_t keys[] = {key_of_name(log, strlen(log)), key_of_log(log)};
    struct log_times times = {.read = -1, .unread = -1};
    for (size_t k = 0; k < sizeof keys / sizeof *keys; k++) {
        for (uint32_t e = x->slots[(uint32_t)keys[k] & x->mask]; e != 0; e = x->next[e - 1]) {
            const struct known_file *f = &x->files[(e - 1) / KEY_COUNT];
            int64_t *newest = is_unread(f) ? &times.unread : &times.read;
            int64_t time = time_before(f);
            bool is_missed = is_unread(f) && !f->is_listed && time == wanted;
            if ((time > *newest || is_missed) && is_of_log(x, f, log)) {
                *newest = time > *newest ? time : *newest;
                times.is_missed |= is_missed;
            }
        }
    }
    return times;
}

static bool is_known_log(const struct file_index *x, const char *log)
{
    struct log_times times = times_of_log(x, log, -1);
    return times.read >= 0 || times.unread >= 0;
}

static bool is_missed(const struct known_file *f, unsigned has)
{
    return (has & FILE_HAS_INODE) != 0 && known_file_is_lost(f);
}

bool file_index_may_be(const struct file_index *x, const char *name, uint64_t inode)
{
    char log[FILE_NAME_BYTES_MAX + 1];
    struct listed_file listed = {.name = name, .identity.inode = inode};
    struct file_relative found[FILE_RELATIVES_MAX];
    struct search s = {x, &listed, NULL, is_missed, found, 0};
    look_up(&s, key_of(BY_INODE, inode, 0));
    return s.count > 0 || (file_name_find_log(name, x->pattern, log) && is_known_log(x, log));
}

/* A file may be copied or packed before it is opened, and then its content is unknown. So unread
 * files count only if no file of the log was read, and a missing unread file may come back with the
 * same time. */
bool file_index_is_new_log(const struct file_index *x, const struct listed_file *listed)
{
    char log[FILE_NAME_BYTES_MAX + 1];
    if (!file_name_find_log(listed->name, x->pattern, log)) {
        return false;
    }
    struct log_times times = times_of_log(x, log, listed->mtime_ns);
    int64_t newest = times.read >= 0 ? times.read : times.unread;
    return times.is_missed || (newest >= 0 && listed->mtime_ns > newest);
}
