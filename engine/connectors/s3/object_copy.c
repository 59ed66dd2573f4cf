#include "connectors/s3/object_copy.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/failpoint.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/min_max.h"
#include "base/text.h"
#include "connectors/s3/object_list.h"
#include "pipeline/format/coding/packer.h"

#define RANGE_BYTES ((uint64_t)8 * MIB)
#define STEP_BYTES  ((uint64_t)64 * KIB) /* stored checksums depend on it */
#define SPARE_BYTES ((uint64_t)64 * MIB) /* disk space that a large copy leaves for commits */
#define ASK_AGAIN   (S3_UNMET + 1)
#define NS_PER_S    1000000000

struct writing {
    int fd;
    uint64_t at;
    int why;               /* the errno of a write that failed */
    struct outage *outage; /* no outage begins while bytes arrive; or NULL */
};

static int fail(const struct object_copy *c, struct s3 *client, int why, struct error *e)
{
    int rc = error_set_system(e, why, "cannot copy %s/%s to %s", s3_url(client), c->key, c->path);
    return e->code = rc == MILL_ENOSPC ? rc : MILL_EIO;
}

static bool write_chunk(void *context, struct slice chunk)
{
    struct writing *w = context;
    w->why = FAILPOINT(spill_write);
    if (w->why == 0 && file_write(w->fd, chunk.data, chunk.size, w->at) != 0) {
        w->why = errno;
    }
    w->at += chunk.size;
    if (w->outage != NULL && w->why == 0) {
        outage_end(w->outage);
        outage_expect(w->outage);
    }
    return w->why == 0;
}

static int check_room(const struct object_copy *c, struct s3 *client, int fd, struct error *e)
{
    struct statvfs disk;
    if (c->size <= RANGE_BYTES || fstatvfs(fd, &disk) != 0 || disk.f_blocks == 0) {
        return 0;
    }
    uint64_t room = (uint64_t)disk.f_bavail * disk.f_frsize;
    if (room >= c->size - c->fetched + SPARE_BYTES) {
        return 0;
    }
    OWNED char *folder = text_folder_of(c->path);
    return error_set(e, MILL_ENOSPC,
                     "%s/%s has %" PRIu64 " bytes, and %s has no room for its copy; free disk "
                     "space, or leave it out with --skip-file",
                     s3_url(client), c->key, c->size, folder);
}

static int fail_as_replaced(const struct object_copy *c, const struct s3 *client, struct error *e)
{
    return error_set(e, MILL_ENOENT, "%s/%s was replaced", s3_url(client), c->key);
}

/* @return 0: the answer has the stored bytes of the wanted version; ASK_AGAIN, in the next way */
static int judge_first_answer(struct object_copy *c, struct s3 *client, const struct s3_object *now,
                              struct error *e)
{
    c->served = object_version(c->key, now);
    int64_t listed = c->version;
    int rc = c->version == 0 || c->served == c->version
                 ? 0
                 : object_list_find(client, c->key, &listed, e);
    if (rc != 0 || listed != c->version) {
        return rc != 0 ? rc : fail_as_replaced(c, client, e);
    }
    if (!now->lacks_ranges && (now->size == c->size || (c->version == 0 && now->size > c->size))) {
        return 0;
    }
    c->way++;
    return ASK_AGAIN;
}

/* @return also ASK_AGAIN: nothing was fetched, and the next call asks in another way */
static int fetch_range(struct object_copy *c, struct s3 *client, struct writing *w, struct error *e)
{
    struct s3_object now = {0};
    struct s3_read read = {
        .key = c->key,
        .offset = c->fetched,
        .size = min_u64(c->size - c->fetched, c->way == OBJECT_GZIP_WHOLE ? c->size : RANGE_BYTES),
        .accepts_gzip = c->way != OBJECT_PLAIN,
        .on_body = write_chunk,
        .context = w,
    };
    int rc = s3_get(client, &read, &now, e);
    if (w->why != 0) {
        return fail(c, client, w->why, e);
    }
    if (c->fetched == 0 && (rc == 0 || now.lacks_ranges)) {
        rc = judge_first_answer(c, client, &now, e);
    }
    if (rc != 0) {
        return rc;
    }
    if (now.size < c->size || (c->version != 0 && object_version(c->key, &now) != c->served)) {
        return fail_as_replaced(c, client, e);
    }
    if (w->at != c->fetched + read.size) {
        return error_set(e, MILL_EDOWN, "%s/%s: the server sent %" PRIu64 " bytes, not %" PRIu64,
                         s3_url(client), c->key, w->at - c->fetched, read.size);
    }
    return 0;
}

/* The checksum covers only complete ranges, so each range is read back. @return 0, or an errno */
static int add_to_sum(struct object_copy *c, int fd, uint64_t end)
{
    char bytes[STEP_BYTES];
    while (c->fetched < end) {
        size_t size = (size_t)min_u64(end - c->fetched, STEP_BYTES);
        size_t got = 0;
        if (file_read(fd, bytes, size, c->fetched, &got) != 0 || got < size) {
            return EIO;
        }
        if (c->prefix_size > c->fetched && c->prefix_size <= c->fetched + size) {
            c->prefix_sum = hash_bytes_seeded(bytes, (size_t)(c->prefix_size - c->fetched), c->sum);
        }
        c->sum = hash_bytes_seeded(bytes, size, c->sum);
        c->fetched += size;
    }
    return 0;
}

/* --- an object that the server unpacks in any case --- */

struct repacking {
    struct writing *to;
    struct packer *packer;
    struct buffer packed;
    uint64_t received;
    bool is_gzip; /* it was packed twice, so it is packed still */
};

static bool pack(struct repacking *r, struct slice chunk, bool is_last)
{
    buffer_clear(&r->packed);
    int rc = packer_add(r->packer, chunk, is_last, &r->packed);
    check(rc == 0);
    return write_chunk(r->to, buffer_slice(&r->packed));
}

static bool repack_chunk(void *context, struct slice chunk)
{
    struct repacking *r = context;
    if (r->received == 0) {
        r->is_gzip = chunk.size >= 2 && memcmp(chunk.data, "\x1f\x8b", 2) == 0;
    }
    r->received += chunk.size;
    return r->is_gzip ? write_chunk(r->to, chunk) : pack(r, chunk, false);
}

/* Only the ETag tells an unpacked object from a newer one that the listing does not show yet. */
static bool has_listed_etag(const struct object_copy *c, const struct s3_object *now)
{
    struct s3_object stored = *now;
    stored.size = c->size;
    return c->version == 0 || object_version(c->key, &stored) == c->version;
}

/* It comes in one answer, because the server has no ranges of it. */
static int fetch_unpacked(struct object_copy *c, struct s3 *client, struct writing *w,
                          struct error *e)
{
    struct s3_object now = {0};
    struct repacking r = {.to = w, .packer = packer_create(".gz"), .packed.max = RANGE_BYTES};
    const struct s3_read read = {.key = c->key, .on_body = repack_chunk, .context = &r};
    int rc = s3_get(client, &read, &now, e);
    if (rc == 0 && !r.is_gzip) {
        (void)pack(&r, (struct slice){"", 0}, true);
    }
    packer_destroy(r.packer);
    buffer_deinit(&r.packed);
    if (w->why != 0 || (rc == 0 && ftruncate(w->fd, (off_t)w->at) != 0)) {
        return fail(c, client, w->why != 0 ? w->why : errno, e);
    }
    if (rc != 0 || has_listed_etag(c, &now)) {
        return rc;
    }
    return error_set(e, MILL_EFAILED,
                     "%s/%s: the server sends neither the size nor the ETag that it lists; if it "
                     "unpacks the object, store that without Content-Encoding, or with "
                     "Cache-Control: no-transform",
                     s3_url(client), c->key);
}

/* @return as add_to_sum */
static int sum_whole(struct object_copy *c, int fd, uint64_t size)
{
    c->sum = 0;
    int why = add_to_sum(c, fd, size);
    c->fetched = why == 0 ? c->size : 0;
    return why;
}

/* --- a whole copy --- */

static int fetch_into(struct object_copy *c, struct s3 *client, int fd, struct outage *outage,
                      struct error *e)
{
    while (c->fetched < c->size) {
        struct writing w = {.fd = fd, .at = c->fetched, .outage = outage};
        int rc = check_room(c, client, fd, e);
        bool is_unpacked = c->way == OBJECT_UNPACKED;
        rc = rc == 0 ? (is_unpacked ? fetch_unpacked : fetch_range)(c, client, &w, e) : rc;
        if (rc == ASK_AGAIN) {
            continue;
        }
        if (rc != 0) {
            return rc;
        }
        int why = is_unpacked ? sum_whole(c, fd, w.at) : add_to_sum(c, fd, w.at);
        if (why != 0) {
            return fail(c, client, why, e);
        }
    }
    struct timespec time = {c->mtime_ns / NS_PER_S, c->mtime_ns % NS_PER_S};
    return futimens(fd, (struct timespec[]){time, time}) == 0 ? 0 : fail(c, client, errno, e);
}

int object_copy_fetch(struct object_copy *c, struct s3 *client, struct outage *outage,
                      struct error *e)
{
    check(c->prefix_size <= c->size);
    int fd = open(c->path, O_RDWR | O_CLOEXEC | (c->fetched == 0 ? O_CREAT : 0), 0600);
    if (fd < 0) {
        return fail(c, client, errno, e);
    }
    int rc = fetch_into(c, client, fd, outage, e);
    close(fd);
    return rc;
}

void object_copy_deinit(struct object_copy *c)
{
    memory_free(c->key);
    memory_free(c->path);
    *c = (struct object_copy){0};
}

void object_copy_remove(struct object_copy *c)
{
    if (c->path != NULL) {
        unlink(c->path);
    }
    object_copy_deinit(c);
}

char *object_copy_make_path(const char *folder)
{
    static atomic_uint count;
    return text_format("%s/s3-%d-%u-", folder, (int)getpid(), atomic_fetch_add(&count, 1));
}
