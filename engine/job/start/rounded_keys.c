#include "job/start/rounded_keys.h"

#include <math.h>

#include "base/log.h"
#include "base/text.h"
#include "job/start/key_search.h"

/* A large state must not delay the start for long. */
#define ITEMS_READ_MAX 1000000

/* Whether it is a number beyond 64 bits without its digits. */
static bool is_rounded(const struct key_element *part)
{
    bool is_double =
        part->type == KEY_IS_NUMBER || (part->type == KEY_IS_LONG && part->string.size == 0);
    return is_double && isfinite(part->number) && fabs(part->number) > 0x1p63;
}

void rounded_keys_warn(const struct job *job)
{
    for (uint32_t k = 0; k < job->identities.count; k++) {
        const struct identity *i = &job->identities.items[k];
        const struct identity *stored =
            identity_numbered(&job->changes.before, IDENTITY_STATE, i->number);
        bool is_old = i->is_present && stored != NULL && stored->is_legacy;
        struct key_search search = {.is_wanted = is_rounded, .items_max = ITEMS_READ_MAX};
        if (!is_old || !key_search_run(&search, job->data->store, stored)) {
            continue;
        }
        OWNED char *word = text_shell_word(i->identity);
        log_warn("%s: \"%s\" has keys that an earlier release has rounded, such as %.17g. Long "
                 "integers now keep their digits, so their records start new keys, and the old "
                 "values stay under the rounded ones. `tidemill state %s %s` shows both",
                 i->line, i->identity, search.number, job->graph->name, word);
    }
}
