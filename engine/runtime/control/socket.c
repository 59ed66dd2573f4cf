#include "runtime/control/socket.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/file.h"
#include "base/memory.h"
#include "base/text.h"

#define NAME "control.sock"

/* @return the folder's descriptor, by which the address names it; -1: see errno */
static int open_folder(const char *folder, struct sockaddr_un *address)
{
    int fd = open(folder, O_PATH | O_DIRECTORY | O_CLOEXEC);
    *address = (struct sockaddr_un){.sun_family = AF_UNIX};
    snprintf(address->sun_path, sizeof address->sun_path, "/proc/self/fd/%d/" NAME, fd);
    return fd;
}

static void close_all(struct control_socket *s)
{
    file_close(s->fd);
    file_close(s->folder);
    *s = (struct control_socket){-1, -1};
}

int control_socket_bind(struct control_socket *s, const char *folder, struct error *e)
{
    struct sockaddr_un address;
    s->folder = open_folder(folder, &address);
    s->fd = s->folder < 0 ? -1 : socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    /* Set the mode before the socket has a name, so that nobody else can connect. */
    bool is_bound = s->fd >= 0 && fchmod(s->fd, 0600) == 0 &&
                    (unlinkat(s->folder, NAME, 0) == 0 || errno == ENOENT) &&
                    bind(s->fd, (const struct sockaddr *)&address, sizeof address) == 0;
    if (is_bound) {
        return 0;
    }
    int rc = error_set_system(e, errno, "cannot make %s/" NAME, folder);
    close_all(s);
    return rc;
}

void control_socket_remove(struct control_socket *s)
{
    unlinkat(s->folder, NAME, 0);
    close(s->folder);
    *s = (struct control_socket){-1, -1};
}

static int describe(const char *folder, struct error *e)
{
    switch (errno) {
    case ENOENT:
    case ENOTDIR:
    case ECONNREFUSED:
        return error_set(e, MILL_ENOENT, "no job runs in %s", folder);
    case EAGAIN:
        return error_set(e, MILL_EDEADLINE, "the job in %s does not answer: too many clients wait",
                         folder);
    default:
        return error_set_system(e, errno, "cannot talk to the job in %s", folder);
    }
}

/* Waits for room in the backlog: a busy job accepts no client for a while, and then many. */
static bool connect_in_time(int fd, const struct sockaddr_un *address, int64_t wait_ms)
{
    struct timeval wait = {wait_ms / 1000, wait_ms % 1000 * 1000}; /* 0 would be for ever */
    return (wait_ms > 0 || fcntl(fd, F_SETFL, O_NONBLOCK) == 0) &&
           setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &wait, sizeof wait) == 0 &&
           connect(fd, (const struct sockaddr *)address, sizeof *address) == 0 &&
           fcntl(fd, F_SETFL, O_NONBLOCK) == 0;
}

int control_socket_connect(const char *folder, int64_t wait_ms, int *fd, struct error *e)
{
    struct sockaddr_un address;
    int folder_fd = open_folder(folder, &address);
    *fd = folder_fd < 0 ? -1 : socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool is_connected = *fd >= 0 && connect_in_time(*fd, &address, wait_ms);
    int rc = is_connected ? 0 : describe(folder, e);
    file_close(folder_fd);
    if (!is_connected && *fd >= 0) {
        close(*fd);
        *fd = -1;
    }
    return rc;
}

bool control_socket_exists(const char *data_folder)
{
    OWNED char *path = text_path(data_folder, NAME);
    return access(path, F_OK) == 0;
}
