#include "pipeline/output/sync/sync_request.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"

#define SETTING_NAME "sync request"

enum { FLAG_CHECK = 1, FLAG_SUSPECTS = 2, FLAG_ASKED = 4 };

int sync_request_encode(const struct sync_request *q, const struct settings *of_output,
                        struct buffer *into)
{
    int flags = (q->is_check ? FLAG_CHECK : 0) | (q->suspects ? FLAG_SUSPECTS : 0) |
                (q->is_asked ? FLAG_ASKED : 0);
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
    };
    return true;
}
