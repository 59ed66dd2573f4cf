#include "connectors/files/output/folder_head.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/backoff.h"
#include "base/clock.h"
#include "base/memory.h"
#include "base/text.h"

#define HEAD_PREFIX     "head-"
#define VERSION_FORMAT  "%" PRIu64 "-%016" PRIx64
#define FIRST_FILE      "FIRST"
#define FIRST_BYTES_MAX 64

static bool parse_version(const char *name, struct folder_version *v)
{
    char *end = NULL;
    v->number = strtoull(name, &end, 10);
    if (end == name || *end != '-') {
        return false;
    }
    v->token = strtoull(end + 1, &end, 16);
    return *end == '\0' || *end == '.';
}

static char *head_path(const struct folder_head *h, struct folder_version v)
{
    return text_format("%s/" HEAD_PREFIX VERSION_FORMAT, h->folder, v.number, v.token);
}

char *folder_head_path(const struct folder_head *h, struct folder_version v, const char *ending)
{
    return text_format("%s/" VERSION_FORMAT "%s", h->folder, v.number, v.token, ending);
}

/* The writer may have died before its sync. */
int folder_head_read(struct folder_head *h, struct error *e)
{
    h->version = (struct folder_version){0};
    int rc = 0;
    FOR_EACH_FILE (file, h->disk, h->folder, &rc, e) {
        struct folder_version v;
        if (text_starts_with(file.name, HEAD_PREFIX) &&
            parse_version(file.name + strlen(HEAD_PREFIX), &v) && v.number > h->version.number) {
            h->version = v;
        }
    }
    rc = rc == 0 ? disk_sync_folder(h->disk, h->folder, e) : rc;
    return rc == MILL_ENOENT ? 0 : rc;
}

struct folder_version folder_head_next(const struct folder_head *h)
{
    uint64_t token = (uint64_t)backoff_random() << 32 | backoff_random();
    return (struct folder_version){h->version.number + 1, token ^ (uint64_t)clock_elapsed_us()};
}

int folder_head_write(const struct folder_head *h, struct folder_version v, const char *ending,
                      const char *text, struct error *e)
{
    OWNED char *path = folder_head_path(h, v, ending);
    struct disk_file file = {.fd = -1};
    int rc = disk_open(h->disk, path, DISK_CREATE, &file, e);
    rc = rc == 0 && *text != '\0' ? disk_write(h->disk, &file, text, strlen(text), 0, e) : rc;
    rc = rc == 0 ? disk_sync(h->disk, &file, e) : rc;
    disk_close(h->disk, &file);
    return rc;
}

void folder_head_discard(const struct folder_head *h, struct folder_version v)
{
    FOR_EACH_FILE (file, h->disk, h->folder, NULL, NULL) {
        struct folder_version its;
        if (parse_version(file.name, &its) && its.number == v.number && its.token == v.token) {
            (void)disk_remove(h->disk, file.path, NULL);
        }
    }
}

/* Creating the first head would also succeed for a writer that comes late. So each one offers a
 * file, and FIRST, which is never replaced, says whose counts. @param path  out: of that file */
static int elect_first(const struct folder_head *h, struct folder_version ours, char **path,
                       struct error *e)
{
    OWNED char *text = text_format(VERSION_FORMAT, ours.number, ours.token);
    OWNED char *vote = folder_head_path(h, ours, ".vote");
    OWNED char *first = text_path(h->folder, FIRST_FILE);
    OWNED_BUFFER found = {.max = FIRST_BYTES_MAX};
    struct folder_version elected = {0};
    int rc = folder_head_write(h, ours, ".head", "", e);
    rc = rc == 0 ? folder_head_write(h, ours, ".vote", text, e) : rc;
    rc = rc == 0 ? disk_sync_folder(h->disk, h->folder, e) : rc;
    rc = rc == 0 ? disk_rename_new(h->disk, vote, first, e) : rc;
    rc = rc >= 0 ? disk_read(h->disk, first, &found, e) : rc;
    if (rc == 0 &&
        (buffer_append_byte(&found, '\0') != 0 || !parse_version(found.data, &elected))) {
        rc = error_set(e, MILL_ECORRUPT, "%s is damaged", first);
    }
    *path = folder_head_path(h, elected, ".head");
    return rc;
}

int folder_head_swap(struct folder_head *h, struct folder_version next, struct error *e)
{
    OWNED char *from = h->version.number > 0 ? head_path(h, h->version) : NULL;
    OWNED char *to = head_path(h, next);
    int rc = from == NULL ? elect_first(h, next, &from, e) : 0;
    rc = rc == 0 ? disk_sync_folder(h->disk, h->folder, e) : rc;
    rc = rc == 0 ? disk_rename(h->disk, from, to, e) : rc;
    rc = rc == 0 ? disk_sync_folder(h->disk, h->folder, e) : rc;
    h->version = rc == 0 ? next : h->version;
    return rc;
}

int folder_head_sweep(const struct folder_head *h, struct error *e)
{
    struct folder_version now = h->version;
    int rc = 0;
    FOR_EACH_FILE (file, h->disk, h->folder, &rc, e) {
        struct folder_version v;
        bool stays = !parse_version(file.name, &v) || v.number > now.number ||
                     (v.number == now.number && v.token == now.token);
        rc = stays ? 0 : disk_remove(h->disk, file.path, e);
    }
    return rc;
}
