#include "base/spill.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/failpoint.h"
#include "base/file.h"
#include "base/memory.h"
#include "base/text.h"

void spill_init(struct spill *s)
{
    *s = (struct spill){.fd = -1};
}

/* Not every file system knows O_TMPFILE. */
static int open_and_unlink(const char *folder)
{
    OWNED char *path = text_path(folder, "spill-XXXXXX");
    int fd = mkostemp(path, O_CLOEXEC);
    if (fd >= 0) {
        unlink(path);
    }
    return fd;
}

int spill_open(struct spill *s, const char *folder, struct error *e)
{
    s->size = 0;
    s->fd = open(folder, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (s->fd < 0) {
        s->fd = open_and_unlink(folder);
    }
    return s->fd >= 0 ? 0 : error_set_system(e, errno, "cannot open a spill file in %s", folder);
}

void spill_close(struct spill *s)
{
    file_close(s->fd);
    spill_init(s);
}

int spill_write(struct spill *s, const void *bytes, size_t size, struct error *e)
{
    int fault = FAILPOINT(spill_write);
    if (fault != 0 || file_write(s->fd, bytes, size, s->size) != 0) {
        return error_set_system(e, fault != 0 ? fault : errno, "cannot write a spill file");
    }
    s->size += size;
    return 0;
}

int spill_read(const struct spill *s, void *into, size_t size, uint64_t offset, struct error *e)
{
    size_t got = 0;
    int rc = file_read(s->fd, into, size, offset, &got);
    if (rc == 0 && got == size) {
        return 0;
    }
    return error_set_system(e, rc == 0 ? EIO : errno, "cannot read a spill file");
}

void spill_reset(struct spill *s)
{
    if (s->fd >= 0 && ftruncate(s->fd, 0) == 0) {
        s->size = 0;
    } else {
        spill_close(s);
    }
}
