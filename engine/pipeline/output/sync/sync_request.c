#include "pipeline/output/sync/sync_request.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"

#define SETTING_NAME "sync request"

enum {
    FLAG_CHECK = 1,
    FLAG_SUSPECTS = 2,
    FLAG_ASKED = 4,
    FLAG_FORGOTTEN = 8,
    FLAG_RESTORED = 16,
    FLAG_LOST = 32,
};

/* Returns a target's name in lower case, after a dot, and without quotes. @owns the caller */
static char *plain_name(const char *target)
{
    char *name = memory_zero(strlen(target) + 2, 1);
    size_t size = 0;
    name[size++] = '.';
    for (const char *at = target + strcspn(target, ":"); *at != '\0' && *at != '/'; at++) {
        if (*at != '"' && (*at != ':' || size > 1)) {
            name[size++] = (char)(tolower)((unsigned char)*at);
        }
    }
    return name;
}

bool sync_tables_may_be_one(const char *a, const char *b)
{
    OWNED char *left = plain_name(a);
    OWNED char *right = plain_name(b);
    return strncmp(a, b, strcspn(a, ":") + 1) == 0 &&
           (text_ends_with(left, right) || text_ends_with(right, left));
}

int sync_request_encode(const struct sync_request *q, const struct settings *of_output,
                        struct buffer *into)
{
    int flags = (q->is_check ? FLAG_CHECK : 0) | (q->suspects ? FLAG_SUSPECTS : 0) |
                (q->is_asked ? FLAG_ASKED : 0) | (q->has_forgotten ? FLAG_FORGOTTEN : 0) |
                (q->is_restored ? FLAG_RESTORED : 0) | (q->is_lost ? FLAG_LOST : 0);
    OWNED char *text = text_format("%d %d %" PRId64, flags, (int)q->extra, q->open_from_ms);
    OWNED_ARENA arena = {0};
    struct settings all =
        settings_with(of_output, (struct setting){SETTING_NAME, SETTING_TEXT, 0, text}, &arena);
    return settings_encode(&all, into);
}

bool sync_request_find(const struct manifest *m, struct sync_request *q)
{
    OWNED_ARENA arena = {0};
    struct settings settings;
    if (m->name.size == 0 ||
        memmem(m->name.data, m->name.size, SETTING_NAME, strlen(SETTING_NAME)) == NULL ||
        !settings_decode(m->name, &arena, &settings)) {
        return false;
    }
    const char *text = settings_text(&settings, SETTING_NAME);
    if (text == NULL) {
        return false;
    }
    char *at = NULL;
    long flags = strtol(text, &at, 10);
    unsigned long extra = strtoul(at, &at, 10);
    *q = (struct sync_request){
        .is_check = (flags & FLAG_CHECK) != 0,
        .suspects = (flags & FLAG_SUSPECTS) != 0,
        .is_asked = (flags & FLAG_ASKED) != 0,
        .extra = extra < SYNC_EXTRA_COUNT ? (enum sync_extra)extra : SYNC_EXTRA_UNOWNED,
        .open_from_ms = strtoll(at, NULL, 10),
        .is_restored = (flags & FLAG_RESTORED) != 0,
        .is_lost = (flags & FLAG_LOST) != 0,
        .has_forgotten = (flags & FLAG_FORGOTTEN) != 0,
    };
    return true;
}
