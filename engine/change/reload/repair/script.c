#include "change/reload/repair/script.h"

#include <string.h>

#include "base/memory.h"
#include "job/past/folder.h"

#define TEXT_BYTES_MAX ((size_t)256 << 20)

/*
 * The file also has the path as the user gave it: messages and dead letters show that path, and the
 * encoded text lacks it.
 */
int repair_script_save(const char *path, const struct source_text *text, struct error *e)
{
    OWNED_BUFFER bytes = {.max = TEXT_BYTES_MAX};
    int rc = bytes_add_string(&bytes, text->path, strlen(text->path));
    rc = rc == 0 ? source_text_encode(text, &bytes) : rc;
    return rc == 0 ? past_write_file(path, bytes.data, bytes.size, e)
                   : error_set(e, rc, "the script and its modules are too large to be stored");
}

static int read_text(const char *path, struct source_text *text, struct error *e)
{
    OWNED_BUFFER bytes = {.max = TEXT_BYTES_MAX};
    int rc = disk_read(&disk_real, path, &bytes, e);
    struct reader in = reader_of(buffer_slice(&bytes));
    struct slice given = reader_string(&in);
    rc = rc == 0 ? source_text_decode(reader_bytes(&in, reader_left(&in)), text, e) : rc;
    if (rc == 0) {
        memory_free(text->path);
        text->path = memory_copy(given.data, given.size);
    }
    return rc;
}

int repair_script_load(struct candidate *c, const char *path, struct slice request,
                       struct job_options *options, struct error *e)
{
    OWNED_SOURCE_TEXT text = {0};
    int rc = read_text(path, &text, e);
    if (rc != 0) {
        return rc;
    }
    rc = candidate_open(c, options, e);
    rc = rc == 0 ? candidate_push_request(c, request, &text, e) : rc;
    return rc == 0 ? candidate_load(c, options, e) : rc;
}
