#include "connectors/s3/object_list.h"

#include <inttypes.h>
#include <string.h>

#include "base/failpoint.h"
#include "base/hash.h"
#include "base/limits.h"

#define NS_PER_MS 1000000

struct reading {
    struct object_list *into;
    struct outage *outage;
    uint64_t count_max;
};

/* Some servers quote an ETag in headers, but not in listings. */
int64_t object_version(const char *key, const struct s3_object *object)
{
    const char *quote = strchr(object->etag, '"');
    const char *tag = quote == NULL ? object->etag : quote + 1;
    uint64_t seed = hash_bytes_seeded(key, strlen(key), object->size);
    return (int64_t)(hash_bytes_seeded(tag, strcspn(tag, "\""), seed) | 1);
}

/* Whether all keys that match begin as the pattern does. Two slashes separate alternatives. */
static bool is_for_keys(const char *pattern)
{
    return strchr(pattern, '/') != NULL && strstr(pattern, "//") == NULL;
}

bool object_list_shows(const char *key, const char *pattern)
{
    const char *name = key;
    for (const char *slash; (slash = strchr(name, '/')) != NULL; name = slash + 1) {
        bool is_column = memchr(name, '=', (size_t)(slash - name)) != NULL;
        if (name[0] == '.' || (name[0] == '_' && !is_column)) {
            return false;
        }
    }
    if (name[0] == '\0') { /* consoles make such objects for folders */
        return false;
    }
    return file_list_shows(key, pattern);
}

static int add_entry(void *context, const struct s3_entry *entry)
{
    struct reading *r = context;
    struct object_list *l = r->into;
    size_t size = strlen(entry->key);
    if (size > S3_KEY_BYTES_MAX) {
        return MILL_ECORRUPT;
    }
    if (object_list_shows(entry->key, l->pattern)) {
        if (l->list.count == r->count_max) {
            return MILL_ELIMIT;
        }
        int64_t ms = entry->object.modified_ms;
        struct listed_file file = {
            .identity = {.inode = hash_bytes(entry->key, size),
                         .birth_ns = object_version(entry->key, &entry->object)},
            .size = entry->object.size,
            .mtime_ns = ms > 0 && ms < INT64_MAX / NS_PER_MS ? ms * NS_PER_MS : 0,
        };
        file_list_add(&l->list, &file, entry->key);
    }
    memcpy(l->last, entry->key, size + 1);
    if (l->seen++ % 100 == 99) {
        outage_end(r->outage);
        outage_expect(r->outage);
    }
    return 0;
}

int object_list_read(struct object_list *l, struct s3 *client, struct outage *outage,
                     struct error *e)
{
    struct reading r = {l, outage, failpoint_limit("TIDEMILL_TEST_OBJECTS", LIMIT_S3_LISTED_MAX)};
    OWNED char *after = l->last[0] == '\0' ? NULL : memory_text(l->last);
    OWNED char *prefix =
        is_for_keys(l->pattern) ? memory_copy(l->pattern, strcspn(l->pattern, "*?[\\")) : NULL;
    struct s3_listing listing = {
        .prefix = prefix, .start_after = after, .on_entry = add_entry, .context = &r};
    int rc = s3_list(client, &listing, e);
    if (rc == MILL_ECORRUPT) {
        return error_set(e, MILL_EFAILED, "%s: the server lists a key of more than %d bytes",
                         s3_url(client), S3_KEY_BYTES_MAX);
    }
    if (rc == MILL_ELIMIT && l->list.count == r.count_max) {
        return error_set(e, rc,
                         "%s has more than %" PRIu64 " objects to read, which is the limit of a "
                         "source; remove those that were read, or name a longer prefix",
                         s3_url(client), r.count_max);
    }
    if (rc == 0) {
        file_list_sort(&l->list);
    }
    return rc;
}

struct finding {
    const char *key;
    int64_t version;
};

/* A key sorts before all longer keys, but not all servers sort. */
static int take_version(void *context, const struct s3_entry *entry)
{
    struct finding *f = context;
    f->version = strcmp(entry->key, f->key) == 0 ? object_version(f->key, &entry->object) : 0;
    return f->version != 0;
}

int object_list_find(struct s3 *client, const char *key, int64_t *version, struct error *e)
{
    struct finding f = {key, 0};
    struct s3_listing listing = {
        .prefix = key, .by_folder = true, .on_entry = take_version, .context = &f};
    int rc = s3_list(client, &listing, e);
    *version = f.version;
    return rc == 1 ? 0 : rc;
}

static int stop(void *context, const struct s3_entry *entry)
{
    (void)context;
    (void)entry;
    return 1;
}

int object_list_probe(struct s3 *client, struct error *e)
{
    int rc = s3_list(client, &(struct s3_listing){.page_size = 1, .on_entry = stop}, e);
    return rc == 1 ? 0 : rc;
}
