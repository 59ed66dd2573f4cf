#include "pipeline/format/decoder.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/check.h"
#include "base/limits.h"

void decoder_want(struct decoder *d, const struct slice *names, uint32_t count)
{
    check(count <= LIMIT_FIELDS_MAX);
    d->names = names;
    d->name_count = count;
    if (d->ops->want != NULL) {
        d->ops->want(d);
    }
}

void decoder_refuse(struct decoder *d, const char *format, ...)
{
    if (d->refusal[0] != '\0') {
        return;
    }
    va_list args;
    va_start(args, format);
    vsnprintf(d->refusal, sizeof d->refusal, format, args);
    va_end(args);
}

void decoder_notice(struct decoder *d, size_t topic, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(d->notice, sizeof d->notice, format, args);
    va_end(args);
    d->notice_topic = topic;
}
