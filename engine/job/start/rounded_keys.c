#include "job/start/rounded_keys.h"

#include <math.h>

#include "base/log.h"
#include "base/text.h"
#include "pipeline/data/key.h"
#include "pipeline/stage/state_form.h"

/* A large state must not delay the start for long. Keys come by their hashes, so as a sample. */
#define ITEMS_READ_MAX 1000000

/* @return a number beyond 64 bits that the key has without its digits; 0: none, or it is no key */
static double rounded_part(struct slice key)
{
    struct reader in;
    reader_init(&in, key.data, key.size);
    double found = 0;
    int depth = 0;
    do {
        struct key_element part = {.type = KEY_IS_END};
        if (!key_read(&in, depth > 0, &part)) {
            return 0;
        }
        depth += (part.type == KEY_IS_ARRAY) - (part.type == KEY_IS_END);
        bool is_double =
            part.type == KEY_IS_NUMBER || (part.type == KEY_IS_LONG && part.string.size == 0);
        if (is_double && isfinite(part.number) && fabs(part.number) > 0x1p63) {
            found = part.number;
        }
    } while (depth > 0);
    return reader_left(&in) == 0 ? found : 0;
}

/* The distinct values of a window are stored as keys too. */
static double rounded_key_or_element(const struct key_state *k)
{
    struct key_state elements = key_state_in(k, AREA_ELEMENT);
    double found = rounded_part(k->key);
    for (uint32_t i = 0; i < elements.count && found == 0; i++) {
        found = rounded_part(elements.items[i].rest);
    }
    return found;
}

/* A state that cannot be read is left to its stage to report. */
static double find_rounded(struct store *store, const struct identity *state)
{
    const struct state_form *form = state_form_of(state);
    if (form == NULL || form->is_cache) {
        return 0;
    }
    struct key_reader reader;
    struct key_state k;
    struct error ignored;
    double found = 0;
    uint64_t count = 0;
    key_reader_init(&reader, store, state->number, form->areas);
    while (found == 0 && count < ITEMS_READ_MAX && key_reader_next(&reader, &k, &ignored) == 1) {
        found = rounded_key_or_element(&k);
        count += k.count;
    }
    key_reader_deinit(&reader);
    return found;
}

void rounded_keys_warn(const struct job *job)
{
    for (uint32_t k = 0; k < job->identities.count; k++) {
        const struct identity *i = &job->identities.items[k];
        const struct identity *stored =
            identity_numbered(&job->changes.before, IDENTITY_STATE, i->number);
        bool is_old = i->is_present && stored != NULL && stored->is_legacy;
        double key = is_old ? find_rounded(job->data->store, stored) : 0;
        if (key == 0) {
            continue;
        }
        OWNED char *word = text_shell_word(i->identity);
        log_warn("%s: \"%s\" has keys that an earlier release has rounded, such as %.17g. Long "
                 "integers now keep their digits, so their records start new keys, and the old "
                 "values stay under the rounded ones. `tidemill state %s %s` shows both",
                 i->line, i->identity, key, job->graph->name, word);
    }
}
