#include "formats/logs/syslog_frames.h"

#include <ctype.h>
#include <string.h>

#define COUNT_MAX 100000000

static void keep(struct syslog_frames *f, struct slice *rest, size_t size)
{
    size_t room = f->message.max - f->message.size;
    (void)!buffer_append(&f->message, rest->data, size < room ? size : room);
    f->message.failed = f->message.failed || size > room;
    *rest = slice_after(*rest, size);
}

/* The digits are kept, because they belong to the message unless a blank and a message follow. */
static void take_count(struct syslog_frames *f, struct slice *rest)
{
    unsigned char c = (unsigned char)*rest->data;
    bool is_after = f->state == SYSLOG_AFTER_COUNT;
    if (is_after && (f->first == 0 || *rest->data == f->first || (f->has_sizes && !f->has_lines))) {
        buffer_clear(&f->message);
        f->has_sizes = true;
        f->state = SYSLOG_COUNTED;
    } else if (is_after && !f->has_lines) {
        f->state = SYSLOG_DOUBTED;
    } else if (!is_after && isdigit(c) && f->count < COUNT_MAX) {
        f->count = 10 * f->count + (uint32_t)(c - '0');
        keep(f, rest, 1);
    } else if (!is_after && c == ' ' && f->count > 0) {
        keep(f, rest, 1);
        f->state = SYSLOG_AFTER_COUNT;
    } else {
        f->count = 0;
        f->state = SYSLOG_DELIMITED;
    }
}

static bool take_counted(struct syslog_frames *f, struct slice *rest)
{
    size_t size = rest->size < f->count ? rest->size : f->count;
    keep(f, rest, size);
    f->count -= (uint32_t)size;
    return f->count == 0;
}

static void drop_count(struct buffer *message)
{
    const char *blank = memchr(message->data, ' ', message->size);
    size_t size = blank == NULL ? message->size : (size_t)(blank + 1 - message->data);
    message->size -= size;
    memmove(message->data, message->data + size, message->size);
}

static bool take_doubted(struct syslog_frames *f, struct slice *rest)
{
    for (; rest->size > 0 && f->count > 0; f->count--) {
        if (f->last == '\n' && *rest->data == f->first) {
            f->count = 0;
            f->has_lines = true;
            return true;
        }
        f->last = *rest->data;
        keep(f, rest, 1);
    }
    if (f->count == 0) {
        drop_count(&f->message);
        f->has_sizes = true;
    }
    return f->count == 0;
}

/* Some senders add a line end to a message that has a size. That does not count as a line. */
static bool take_delimited(struct syslog_frames *f, struct slice *rest)
{
    size_t size = 0;
    while (size < rest->size && rest->data[size] != '\n' && rest->data[size] != '\0') {
        size++;
    }
    keep(f, rest, size);
    bool is_whole = rest->size > 0;
    *rest = slice_after(*rest, is_whole);
    f->has_lines = f->has_lines || (is_whole && f->message.size > 1);
    return is_whole;
}

bool syslog_frames_take(struct syslog_frames *f, struct slice *rest)
{
    while (rest->size > 0 && (f->state == SYSLOG_BEGINS || f->state == SYSLOG_AFTER_COUNT)) {
        take_count(f, rest);
    }
    bool is_whole = f->state == SYSLOG_COUNTED   ? take_counted(f, rest)
                    : f->state == SYSLOG_DOUBTED ? take_doubted(f, rest)
                                                 : take_delimited(f, rest);
    f->state = is_whole ? SYSLOG_BEGINS : f->state;
    return is_whole;
}
