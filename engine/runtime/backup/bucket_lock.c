#include "runtime/backup/bucket_lock.h"

#include <inttypes.h>

#include "base/backoff.h"
#include "base/clock.h"
#include "base/failpoint.h"
#include "base/log.h"

#define RENEW_MS      30000
#define LEASE_MS      600000
#define STALE_MS      3600000 /* by two clocks, which signing keeps within 15 minutes */
#define LOOK_EVERY_MS 1000
#define BYTES_MAX     1024

/* The object is never removed, since MinIO lets If-Match write an object that is gone. */
#define FREE "free\n"

/* Time in which the machine was suspended counts against a lease. */
static int64_t since_boot_ms(void)
{
    return clock_read(&clock_machine).since_boot_ms;
}

static char *name_holder(const char *data)
{
    struct disk_entry entry = {.exists = false};
    uint64_t boot_id = clock_read(&clock_machine).boot_id;
    (void)disk_stat(&disk_real, data, &entry, NULL);
    return text_format("held by %016" PRIx64 " %" PRIu64 " %" PRIu64 "\n",
                       boot_id != 0 ? boot_id : backoff_random(), entry.device, entry.inode);
}

/* The time makes the ETag change. @return also S3_UNMET */
static int write_lock(struct bucket_lock *l, struct error *e)
{
    const struct s3_object seen = l->object;
    bool is_new = *seen.etag == '\0';
    const struct s3_write write = {
        .key = l->key, .if_absent = is_new, .if_match = is_new ? NULL : seen.etag};
    l->written_ms = since_boot_ms();
    OWNED char *text = text_format("%s%" PRId64 "\n", l->holder, l->written_ms);
    int rc = bucket_put(l->bucket, &write, slice_of(text), &l->object, e);
    l->is_held = rc == 0;
    return rc;
}

/* @param expired  the ETag of a lease that has run out, or ""  @return also S3_UNMET */
static int try_lock(struct bucket_lock *l, const char *expired, struct error *e)
{
    OWNED_BUFFER bytes = {.max = BYTES_MAX};
    l->object = (struct s3_object){.size = 0};
    int rc = bucket_get(l->bucket, l->key, &bytes, &l->object, e);
    if (rc != 0) {
        return rc == MILL_ENOENT ? write_lock(l, e) : rc;
    }
    OWNED char *text = memory_copy(bytes.size > 0 ? bytes.data : "", bytes.size);
    int64_t modified_ms = l->object.modified_ms;
    bool is_stale = modified_ms > 0 && clock_now_ms(&clock_machine) - modified_ms > STALE_MS;
    bool is_free = strcmp(text, FREE) == 0 || text_starts_with(text, l->holder) || is_stale ||
                   strcmp(l->object.etag, expired) == 0;
    return is_free ? write_lock(l, e) : S3_UNMET;
}

int bucket_lock_take(struct bucket_lock *l, const struct bucket *b, const char *folder,
                     const char *data, struct error *e)
{
    *l = (struct bucket_lock){
        .bucket = b, .key = text_format("%slock", folder), .holder = name_holder(data)};
    int rc = try_lock(l, "", e);
    if (rc != S3_UNMET) {
        return rc;
    }
    log_info("a copy of this data directory makes a backup in %s, or was interrupted at that; "
             "waiting for up to %d minutes",
             s3_url(b->client), LEASE_MS / 60000);
    const struct s3_object first = l->object;
    int64_t end_ms =
        since_boot_ms() + (int64_t)failpoint_limit("TIDEMILL_TEST_BUCKET_LEASE_MS", LEASE_MS);
    for (bool is_over = false; rc == S3_UNMET && !is_over;) {
        rc = bucket_pause(b, LOOK_EVERY_MS, e);
        is_over = since_boot_ms() >= end_ms;
        rc = rc == 0 ? try_lock(l, is_over ? first.etag : "", e) : rc;
    }
    if (rc == S3_UNMET) {
        return error_set(e, MILL_EREFUSED,
                         "a copy of %s still makes a backup in %s; try again later", data,
                         s3_url(b->client));
    }
    return rc;
}

int bucket_lock_renew(struct bucket_lock *l, struct error *e)
{
    check(l->is_held);
    int rc = write_lock(l, e);
    if (rc == S3_UNMET) {
        return error_set(e, MILL_EREFUSED,
                         "a copy of this data directory has taken over %s, since this command "
                         "was stalled for too long; run it again",
                         s3_url(l->bucket->client));
    }
    return rc;
}

int bucket_lock_keep(struct bucket_lock *l, struct error *e)
{
    return since_boot_ms() - l->written_ms < RENEW_MS ? 0 : bucket_lock_renew(l, e);
}

/* Tries only once: after a failure, the lease runs out by itself. */
void bucket_lock_release(struct bucket_lock *l)
{
    if (l->is_held) {
        const struct s3_write write = {.key = l->key, .if_match = l->object.etag};
        (void)s3_put(l->bucket->client, &write, slice_of(FREE), NULL, NULL);
    }
    memory_free(l->key);
    memory_free(l->holder);
}
