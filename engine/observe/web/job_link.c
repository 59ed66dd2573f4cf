#include "observe/web/job_link.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/check.h"
#include "base/file.h"
#include "base/memory.h"
#include "base/text.h"
#include "observe/web/token.h"

#define BACKLOG    128
#define READ_BYTES ((size_t)64 << 10)
#define HEAD_END   "\r\n\r\n"

/* A socket's path has at most 107 bytes, so files are named through descriptors. */
static struct sockaddr_un address_of(int fd, const char *rest)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    (void)snprintf(address.sun_path, sizeof address.sun_path, "/proc/self/fd/%d%s", fd, rest);
    return address;
}

/* A client finds a socket by its inode, which lives on as long as a descriptor refers to it. */
int job_link_open(const char *folder, int *link, struct error *e)
{
    OWNED char *random = token_make();
    OWNED char *name = text_format("/.%s.sock", random);
    int home = open(folder, O_PATH | O_DIRECTORY | O_CLOEXEC);
    int fd = home < 0 ? -1 : socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    struct sockaddr_un address = address_of(home, name);
    bool is_bound = fd >= 0 && fchmod(fd, 0600) == 0 &&
                    bind(fd, (const struct sockaddr *)&address, sizeof address) == 0;
    *link = is_bound && listen(fd, BACKLOG) == 0 ? open(address.sun_path, O_PATH | O_CLOEXEC) : -1;
    int rc = *link >= 0 ? fd : error_set_system(e, errno, "cannot make a socket in %s", folder);
    if (is_bound) {
        unlink(address.sun_path);
    }
    file_close(home);
    file_close(rc < 0 ? fd : -1);
    return rc;
}

/* --- answers --- */

static const char *find_header(const char *head, const char *start)
{
    const char *found = strcasestr(head, start);
    return found == NULL ? "" : found + strlen(start);
}

static void take_head(struct job_answer *a)
{
    const char *end = memmem(a->body.data, a->body.size, HEAD_END, strlen(HEAD_END));
    if (end == NULL) {
        return;
    }
    size_t size = (size_t)(end - a->body.data);
    OWNED char *head = memory_copy(a->body.data, size);
    const char *type = find_header(head, "\r\nContent-Type: ");
    const char *length = find_header(head, "\r\nContent-Length: ");
    unsigned long status = strtoul(head + strcspn(head, " "), NULL, 10);
    a->status = status >= 200 && status < 600 ? (unsigned)status : 502;
    a->length = *length == '\0' ? SIZE_MAX : strtoull(length, NULL, 10);
    (void)snprintf(a->type, sizeof a->type, "%.*s", (int)strcspn(type, "\r\n"), type);
    buffer_drop(&a->body, size + strlen(HEAD_END));
}

/* Without room, libuv reports UV_ENOBUFS. */
static void give_room(uv_handle_t *handle, size_t wanted, uv_buf_t *room)
{
    struct job_answer *a = handle->data;
    (void)wanted;
    bool has_room = buffer_reserve(&a->body, READ_BYTES) == 0;
    *room = has_room ? uv_buf_init(a->body.data + a->body.size, READ_BYTES) : uv_buf_init(NULL, 0);
}

static void on_read(uv_stream_t *stream, ssize_t size, const uv_buf_t *room)
{
    struct job_answer *a = stream->data;
    (void)room;
    a->body.size += size > 0 ? (size_t)size : 0;
    if (size > 0 && a->status == 0) {
        take_head(a);
    }
    a->is_whole = a->status != 0 && a->body.size == a->length;
    a->has_ended = size < 0 || a->is_whole;
    if (a->has_ended) {
        uv_read_stop(stream);
    }
    if (size != 0) {
        a->on_news(a->context);
    }
}

/* A new socket has room for the largest request that the gate admits. */
static int connect_and_send(int link, struct slice request)
{
    struct sockaddr_un address = address_of(link, "");
    int fd = link < 0 ? -1 : socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd >= 0 && connect(fd, (const struct sockaddr *)&address, sizeof address) == 0 &&
        send(fd, request.data, request.size, MSG_NOSIGNAL) == (ssize_t)request.size) {
        return fd;
    }
    file_close(fd);
    return -1;
}

struct job_answer *job_link_ask(uv_loop_t *loop, int link, struct slice request,
                                void (*on_news)(void *context), void *context)
{
    int fd = connect_and_send(link, request);
    if (fd < 0) {
        return NULL;
    }
    struct job_answer *a = memory_alloc(sizeof *a);
    *a = (struct job_answer){
        .body.max = JOB_LINK_ANSWER_BYTES, .on_news = on_news, .context = context};
    uv_pipe_init(loop, &a->pipe, 0);
    a->pipe.data = a;
    int rc = uv_pipe_open(&a->pipe, fd);
    check(rc == 0);
    job_link_pause(a, false);
    return a;
}

void job_link_pause(struct job_answer *a, bool is_paused)
{
    if (is_paused) {
        uv_read_stop((uv_stream_t *)&a->pipe);
    } else if (!a->has_ended) {
        uv_read_start((uv_stream_t *)&a->pipe, give_room, on_read);
    }
}

static void on_closed(uv_handle_t *handle)
{
    struct job_answer *a = handle->data;
    buffer_deinit(&a->body);
    memory_free(a);
}

void job_link_close(struct job_answer *a)
{
    if (a != NULL) {
        uv_close((uv_handle_t *)&a->pipe, on_closed);
    }
}
