/* Preloaded, it stands in for a file system without links, such as exFAT. Each call fails with the
 * errno whose number is in its environment variable, and works without that. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

static int refuse(const char *number)
{
    errno = (int)strtol(number, NULL, 10);
    return -1;
}

int link(const char *from, const char *to)
{
    const char *number = getenv("LINK_ERRNO");
    return number != NULL ? refuse(number) : linkat(AT_FDCWD, from, AT_FDCWD, to, 0);
}

int symlink(const char *from, const char *to)
{
    const char *number = getenv("SYMLINK_ERRNO");
    return number != NULL ? refuse(number) : symlinkat(from, AT_FDCWD, to);
}
