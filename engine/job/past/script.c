#include "job/past/script.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "base/memory.h"
#include "base/text.h"
#include "job/past/batch_record.h"
#include "job/past/blob.h"
#include "job/start/working_folder.h"

enum { IS_ONCE = 1, KEEPS_OPEN = 2, IS_VIRTUAL = 4, HAS_JIT_OFF = 8, HAS_ZONE = 16 };

int past_script_encode(const struct job *job, struct buffer *into)
{
    const struct job_options *o = &job->options;
    OWNED_BUFFER identities = {.max = into->max};
    char path[PATH_MAX];
    const char *folder = getcwd(path, sizeof path) != NULL ? path : "";
    OWNED char *named = working_folder_named();
    bool has_link = named != NULL && strcmp(named, folder) != 0;
    OWNED char *both = text_format("%s %s", folder, has_link ? named : "");
    size_t size = has_link ? strlen(both) : strlen(folder);
    both[strlen(folder)] = '\0';
    const char *zone = getenv("TZ");
    int flags = (zone != NULL ? HAS_ZONE : 0) | (job_is_bounded(job) ? IS_ONCE : 0) |
                (o->keep_open ? KEEPS_OPEN : 0) | (job_has_virtual_clock(job) ? IS_VIRTUAL : 0) |
                (o->jit_off ? HAS_JIT_OFF : 0);
    int rc = bytes_add_u8(into, (uint8_t)flags);
    rc = rc == 0 ? bytes_add_string(into, both, size) : rc;
    rc = rc == 0 && zone != NULL ? bytes_add_string(into, zone, strlen(zone)) : rc;
    rc = rc == 0 ? bytes_add_string(into, o->source->path, strlen(o->source->path)) : rc;
    rc = rc == 0 ? bytes_add_string(into, TIDEMILL_VERSION, strlen(TIDEMILL_VERSION)) : rc;
    rc = rc == 0 ? identity_set_encode(&job->identities, &identities) : rc;
    rc = rc == 0 ? bytes_add_string(into, identities.data, identities.size) : rc;
    return rc == 0 ? source_text_encode(o->source, into) : rc;
}

/* When an old release is deleted, the link by which the job entered it leads to its successor. */
static void read_folder(struct past_script *s, struct slice both)
{
    OWNED char *real = memory_copy(both.data, both.size);
    const char *named = strlen(real) < both.size ? real + strlen(real) + 1 : real;
    s->folder = memory_text(access(real, F_OK) != 0 && access(named, F_OK) == 0 ? named : real);
    s->named = memory_text(named);
}

int past_script_read(const char *data_path, uint64_t name, struct past_script *s, struct error *e)
{
    OWNED_BUFFER bytes = {.max = PAST_RECORD_BYTES_MAX};
    *s = (struct past_script){.folder = NULL};
    int rc = blob_read(data_path, name, &bytes, e);
    if (rc != 0) {
        return rc;
    }
    struct reader in = reader_of(buffer_slice(&bytes));
    uint8_t flags = reader_u8(&in);
    struct slice folder = reader_string(&in);
    struct slice zone = (flags & HAS_ZONE) != 0 ? reader_string(&in) : (struct slice){NULL, 0};
    struct slice path = reader_string(&in);
    struct slice version = reader_string(&in);
    rc = identity_set_decode(reader_string(&in), &s->identities, e);
    rc = rc == 0 ? source_text_decode(reader_bytes(&in, reader_left(&in)), &s->text, e) : rc;
    if (rc != 0) {
        identity_set_deinit(&s->identities);
    } else {
        s->version = memory_copy(version.data, version.size);
        memory_free(s->text.path);
        s->text.path = memory_copy(path.data, path.size);
        read_folder(s, folder);
        s->zone = zone.data == NULL ? NULL : memory_copy(zone.data, zone.size);
        s->once = (flags & IS_ONCE) != 0;
        s->keep_open = (flags & KEEPS_OPEN) != 0;
        s->virtual_clock = (flags & IS_VIRTUAL) != 0;
        s->jit_off = (flags & HAS_JIT_OFF) != 0;
    }
    return rc;
}

int past_script_enter(const struct past_script *s, struct error *e)
{
    const char *zone = getenv("TZ");
    if (zone == NULL || s->zone == NULL ? zone != s->zone : strcmp(zone, s->zone) != 0) {
        (void)(s->zone == NULL ? unsetenv("TZ") : setenv("TZ", s->zone, 1));
        tzset();
    }
    (void)setenv("PWD", s->named, 1);
    return chdir(s->folder) == 0
               ? 0
               : error_set_system(e, errno, "cannot go to the job's folder %s", s->folder);
}

void past_script_deinit(struct past_script *s)
{
    source_text_deinit(&s->text);
    memory_free(s->folder);
    memory_free(s->named);
    memory_free(s->zone);
    memory_free(s->version);
    identity_set_deinit(&s->identities);
    *s = (struct past_script){.folder = NULL};
}
