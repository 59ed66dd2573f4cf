#include "connectors/files/output/spool_part.h"

#include <inttypes.h>

#include "base/text.h"
#include "connectors/files/output/staging.h"

/* A restored backup publishes its waiting rows again, so `to` may exist with the same content. A
 * file with other content is never replaced. */
static int move_unless_there(const struct disk *disk, const char *from, const char *to,
                             struct error *e)
{
    int rc = disk_rename_new(disk, from, to, e);
    if (rc != 1) {
        return rc;
    }
    uint64_t ours = 0;
    uint64_t theirs = 0;
    rc = file_checksum(disk, from, &ours, e);
    rc = rc == 0 ? file_checksum(disk, to, &theirs, e) : rc;
    if (rc == 0 && ours != theirs) {
        return error_set(e, MILL_EREFUSED,
                         "rows wait to become %s, and another file has that name; move it away "
                         "and start again",
                         to);
    }
    return rc == 0 ? part_drop_other_name(disk, to, from, e) : rc;
}

static int publish_files(const struct publication *p, const struct staging *s, const char *done,
                         struct error *e)
{
    const struct target *t = s->target;
    int rc = staging_exists(s, e);
    rc = rc == 0 ? staging_write(s, p, p->manifest->epoch, e) : rc;
    rc = rc >= 0 ? staging_move(s, e) : rc;
    return rc == 0 ? disk_rename(t->disk, p->path, done, e) : rc;
}

/* The manifest's id distinguishes our staged files from those of a copy of the store. */
int spool_part_publish(const struct publication *p, const struct target *t,
                       struct old_parts *old_parts, struct error *e)
{
    OWNED char *done = part_published_path(p->manifest);
    OWNED char *prefix = text_format("%s.%016" PRIx64, p->path, p->manifest->id);
    struct staging s = {t, prefix, move_unless_there, old_parts};
    int rc = part_begin_publishing(p, t, done, e);
    rc = rc == 1 ? publish_files(p, &s, done, e) : rc;
    rc = rc == 0 ? disk_sync_folder(t->disk, t->hidden, e) : rc;
    return rc == 0 ? staging_forget(&s, e) : rc;
}

char *spool_part_find_leftover(const struct manifest *m)
{
    return part_is_spool(m) ? part_published_path(m) : NULL;
}
