/* For a program that loads this, a file grows whenever the program looks at it. So it never stands
 * still, however long the machine stalls. The environment names the file (GROWING_FILE), what it
 * is to become (GROWING_INTO), and the bytes of a step (GROWING_STEP). */
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static void grow(const char *path)
{
    int from = open(getenv("GROWING_INTO"), O_RDONLY);
    int to = open(path, O_WRONLY);
    off_t end = lseek(to, 0, SEEK_END);
    if (sendfile(to, from, &end, strtoul(getenv("GROWING_STEP"), NULL, 10)) < 0) {
        abort();
    }
    close(from);
    close(to);
}

int statx(int folder, const char *name, int flags, unsigned mask, struct statx *result)
{
    const char *path = getenv("GROWING_FILE");
    if (strcmp(basename(name), basename(path)) == 0) {
        grow(path);
    }
    return (int)syscall(SYS_statx, folder, name, flags, mask, result);
}
