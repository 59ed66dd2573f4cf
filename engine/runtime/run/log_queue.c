#include "runtime/run/log_queue.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/limits.h"
#include "base/lock.h"
#include "base/thread.h"

#define QUEUE_BYTES   ((size_t)4 * MIB)
#define RESERVE_BYTES ((size_t)256 * KIB) /* more, for urgent lines */
#define STEP_BYTES    ((size_t)64 * KIB)  /* that a reader must take... */
#define STEP_US       1000000             /* ...in this time, while the queue is full */
#define NOTE_BYTES    ((size_t)8 * KIB)   /* more, for the line about a loss */
#define END_US        30000000
#define HURRY_US      3000000

/* The process has one queue, as it has one standard error. */
static struct {
    pthread_mutex_t lock;
    log_loss_fn describe_loss;
    bool has_reader; /* after log_queue_begin, for a pipe, socket or terminal */
    bool is_socket;
    int fd; /* the same pipe or terminal, non-blocking; or standard error itself */
    bool has_thread;
    bool is_losing;
    bool is_within_line; /* the text queued last has no line end */
    uint64_t unsaid;     /* lines lost since the last report of a loss */
    size_t begin;        /* what waits is in `bytes` from here on */
    _Atomic size_t size; /* these three may be read without the lock */
    _Atomic uint64_t lost;
    atomic_bool is_hurried;
} queue = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* Takes no memory until it is used. What waits moves to the front when it reaches the end. */
static char bytes[2 * QUEUE_BYTES + RESERVE_BYTES + NOTE_BYTES];

/* --- the descriptor --- */

/* @param us  negative: for ever */
static bool wait_for_reader(int64_t us)
{
    struct pollfd p = {.fd = STDERR_FILENO, .events = POLLOUT};
    return poll(&p, 1, us < 0 ? -1 : (int)((us + 999) / 1000)) > 0;
}

/* A pipe takes PIPE_BUF bytes whole or not at all, so lines of several processes do not mix. */
static size_t atomic_size(struct slice text)
{
    if (text.size <= PIPE_BUF) {
        return text.size;
    }
    const char *end = memrchr(text.data, '\n', PIPE_BUF);
    return end == NULL ? PIPE_BUF : (size_t)(end + 1 - text.data);
}

static ssize_t write_once(struct slice text)
{
    if (!queue.has_reader) {
        return write(STDERR_FILENO, text.data, text.size);
    }
    if (queue.is_socket) {
        return send(STDERR_FILENO, text.data, atomic_size(text), MSG_DONTWAIT | MSG_NOSIGNAL);
    }
    if (queue.fd == STDERR_FILENO) {
        errno = EAGAIN;
        return wait_for_reader(0) ? write(queue.fd, text.data, atomic_size(text)) : -1;
    }
    size_t size = text.size <= STEP_BYTES && queue.size == 0 ? text.size : atomic_size(text);
    return write(queue.fd, text.data, size);
}

/* @return the number of bytes written. After an error the rest is lost, and counts as written */
static size_t write_now(struct slice text)
{
    size_t at = 0;
    while (at < text.size) {
        ssize_t n = write_once(slice_after(text, at));
        if (n < 0 && errno == EAGAIN && queue.has_reader) {
            break;
        }
        if (n < 0 && errno != EINTR) {
            queue.lost += slice_count(slice_after(text, at), '\n');
            return text.size;
        }
        at += n > 0 ? (size_t)n : 0;
    }
    return at;
}

/* --- the queue; the lock is held --- */

static void append(struct slice text)
{
    if (queue.size == 0 || queue.begin + queue.size + text.size > sizeof bytes) {
        memmove(bytes, bytes + queue.begin, queue.size);
        queue.begin = 0;
    }
    memcpy(bytes + queue.begin + queue.size, text.data, text.size);
    queue.size += text.size;
    queue.is_within_line = text.size == 0 ? queue.is_within_line : text.data[text.size - 1] != '\n';
}

static void end_line(void)
{
    if (queue.is_within_line) {
        append((struct slice){"\n", 1});
    }
}

static void end_loss(void)
{
    OWNED_BUFFER line = {.max = NOTE_BYTES};
    if (queue.unsaid > 0) {
        queue.describe_loss(&line, queue.unsaid);
        append(buffer_slice(&line));
    }
    queue.unsaid = 0;
    queue.is_losing = false;
}

static void pass_on(void)
{
    size_t done = write_now((struct slice){bytes + queue.begin, queue.size});
    queue.begin += done;
    queue.size -= done;
    if (queue.is_losing && queue.size <= QUEUE_BYTES / 2) {
        end_loss();
    }
}

static void *pass_on_all(void *nothing)
{
    for (bool has_more = true; has_more;) {
        (void)wait_for_reader(-1);
        LOCKED(&queue.lock);
        pass_on();
        has_more = queue.has_thread = queue.size > 0;
    }
    return nothing;
}

/* If no thread can start, later writes and log_queue_end pass the waiting text on. */
static void start_thread(void)
{
    pthread_t thread;
    if (queue.size > 0 && !queue.has_thread && thread_try_start(&thread, pass_on_all, NULL) == 0) {
        pthread_detach(thread);
        queue.has_thread = true;
    }
}

/* @return false: the reader is too slow */
static bool make_room(void)
{
    int64_t end_us = clock_elapsed_us() + STEP_US;
    for (int64_t left_us = STEP_US; left_us > 0; left_us = end_us - clock_elapsed_us()) {
        (void)wait_for_reader(left_us);
        pass_on();
        if (queue.size + STEP_BYTES <= QUEUE_BYTES) {
            return true;
        }
    }
    return false;
}

/* @return the text that did not fit */
static struct slice enqueue(struct slice text)
{
    while (text.size > 0 && !queue.is_losing) {
        size_t size = text.size < STEP_BYTES ? text.size : STEP_BYTES;
        if (queue.size + size <= QUEUE_BYTES || make_room()) {
            append((struct slice){text.data, size});
            text = slice_after(text, size);
        } else {
            queue.is_losing = true;
            end_line();
        }
    }
    return text;
}

void log_queue_write(struct slice text, bool is_urgent)
{
    LOCKED(&queue.lock);
    if (queue.size > 0 && !queue.has_thread) {
        pass_on();
    }
    if (queue.size == 0) {
        text = slice_after(text, write_now(text));
    }
    text = enqueue(text);
    if (is_urgent && text.size > 0 && queue.size + text.size <= QUEUE_BYTES + RESERVE_BYTES) {
        append(text);
    } else {
        uint64_t count = slice_count(text, '\n');
        queue.unsaid += count;
        queue.lost += count;
    }
    start_thread();
}

/* --- the program --- */

/* O_NONBLOCK on standard error itself would change it for all programs that share it. */
static int open_again(void)
{
    int fd = open("/proc/self/fd/2", O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    return fd < 0 ? STDERR_FILENO : fd;
}

void log_queue_begin(log_loss_fn describe_loss)
{
    LOCKED(&queue.lock);
    struct stat s;
    if (queue.has_reader || fstat(STDERR_FILENO, &s) != 0) {
        return;
    }
    queue.describe_loss = describe_loss;
    queue.is_socket = S_ISSOCK(s.st_mode);
    queue.has_reader = queue.is_socket || S_ISFIFO(s.st_mode) || isatty(STDERR_FILENO) == 1;
    queue.fd = queue.has_reader && !queue.is_socket ? open_again() : STDERR_FILENO;
}

bool log_queue_is_behind(void)
{
    return queue.size > 0;
}

uint64_t log_queue_lost(void)
{
    return queue.lost;
}

void log_queue_hurry(void)
{
    queue.is_hurried = true;
}

void log_queue_end(void)
{
    LOCKED(&queue.lock);
    int64_t timeout_us = queue.is_hurried ? HURRY_US : END_US;
    int64_t begun_us = clock_elapsed_us();
    int64_t heard_us = begun_us;
    if (queue.is_losing) {
        end_loss();
    }
    while (queue.size > 0) {
        size_t before = queue.size;
        int64_t now_us = clock_elapsed_us();
        if (now_us - heard_us >= timeout_us || (queue.is_hurried && now_us - begun_us >= END_US)) {
            return;
        }
        (void)wait_for_reader(heard_us + timeout_us - now_us);
        pass_on();
        heard_us = queue.size < before ? clock_elapsed_us() : heard_us;
    }
}
