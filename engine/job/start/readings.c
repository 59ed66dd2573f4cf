#include "job/start/readings.h"

#include "base/text.h"
#include "job/start/key_search.h"
#include "pipeline/data/key_value.h"

/* The sources of a union may differ, so a lineage can have both kinds. */
static bool is_turned_on(const char *from, const char *to, const char *name)
{
    return lineage_has_reading(from, name, "off") && lineage_has_reading(to, name, "on") &&
           !(lineage_has_reading(from, name, "on") && lineage_has_reading(to, name, "off"));
}

static bool is_turned(const char *a, const char *b, const char *name)
{
    return is_turned_on(a, b, name) || is_turned_on(b, a, name);
}

/* For a reading that has no item while it is off. */
static bool is_added_or_gone(const char *a, const char *b, const char *name)
{
    return lineage_has_reading(a, name, "on") != lineage_has_reading(b, name, "on");
}

static bool is_empty_string(const struct key_element *part)
{
    return part->type == KEY_IS_STRING && part->string.size == 0;
}

static bool has_word(struct slice text, const char *word)
{
    return memmem(text.data, text.size, word, strlen(word)) != NULL;
}

/* Whether a text may have another form in v2, if it is of a column: by its case, its padding, or
 * because it is money or an interval. */
static bool may_be_converted(const struct key_element *part)
{
    struct slice text = part->type == KEY_IS_STRING ? part->string : (struct slice){"", 0};
    bool may = (text.size > 0 && text.data[text.size - 1] == ' ') || has_word(text, " mon") ||
               has_word(text, " year");
    for (const char *c = text.data; c < text.data + text.size && !may; c++) {
        may = (*c >= 'A' && *c <= 'Z') || *c == '$' || *c == ':' || (uint8_t)*c >= 0x80;
    }
    return may;
}

void readings_raise(struct lineage_change *c, enum lineage_verdict verdict, const char *what)
{
    if (verdict > c->verdict) {
        OWNED char *earlier = c->what;
        c->verdict = verdict;
        c->what = earlier == NULL ? memory_text(what) : text_format("%s; %s", earlier, what);
    }
}

/* Whether a reading is new, and the state has a key for which it matters. */
static bool is_found(struct store *store, const struct identity *old, const char *lineage,
                     const char *name, bool (*is_wanted)(const struct key_element *))
{
    struct key_search search = {.is_wanted = is_wanted, .items_max = UINT64_MAX};
    return !lineage_has_reading(old->lineage, name, "on") &&
           lineage_has_reading(lineage, name, "on") && key_search_run(&search, store, old);
}

/* A number that v2 has stored does not show whether it was a decimal. */
static void compare_key_forms(struct store *store, const struct identity *old, const char *lineage,
                              struct lineage_change *change)
{
    if (is_found(store, old, lineage, "equal_numbers", key_differs_by_value)) {
        readings_raise(change, LINEAGE_CHANGED,
                       "it has a decimal in a key, which is the key of the equal number now");
    }
    if (lineage_has_reading(old->lineage, "equal_numbers", "on")) {
        if (lineage_has_reading(old->lineage, "decimal_keys", "on") &&
            !lineage_has_reading(lineage, "equal_numbers", "on")) {
            readings_raise(change, LINEAGE_DOUBTFUL,
                           "the first edition has another form for decimals as keys");
        }
    } else if (lineage_has_reading(lineage, "decimal_sets", "on")) { /* no search finds those */
        readings_raise(change, LINEAGE_CHANGED,
                       "its distinct values may be decimals, which have another form now (if none "
                       "of them is a decimal, keep it)");
    } else if (is_found(store, old, lineage, "column_keys", may_be_converted)) {
        readings_raise(
            change, LINEAGE_CHANGED,
            "its keys are compared as in their table now (if all their columns are plain text "
            "or integers, keep it)");
    }
}

void readings_compare(struct store *store, const struct identity *old, const char *lineage,
                      bool follows_change, struct lineage_change *change)
{
    /* A single key may be empty, so a sample would not do. */
    struct key_search empty = {.is_wanted = is_empty_string, .items_max = UINT64_MAX};
    if (is_turned_on(old->lineage, lineage, "null_keys") && key_search_run(&empty, store, old)) {
        readings_raise(
            change, LINEAGE_CHANGED,
            "it has \"\" in a key, but an empty field is nil now (to keep \"\", give the "
            "source null = false)");
    }
    compare_key_forms(store, old, lineage, change);
    if (follows_change && is_turned(old->lineage, lineage, "earlier_null_keys")) {
        readings_raise(change, LINEAGE_CHANGED, "the keys of a state before it changed");
    }
    if (is_turned(old->lineage, lineage, "null_tests")) {
        readings_raise(change, LINEAGE_DOUBTFUL, "empty fields are read in another way");
    }
    if (is_turned(old->lineage, lineage, "exact_keys")) {
        readings_raise(change, LINEAGE_DOUBTFUL,
                       "a key is computed with arithmetic or tonumber, whose results beyond 2^53 "
                       "changed");
    }
    if (is_added_or_gone(old->lineage, lineage, "placed_dates")) {
        readings_raise(change, LINEAGE_DOUBTFUL,
                       "a date without a time may belong to another window than before");
    }
    if (is_added_or_gone(old->lineage, lineage, "text_dates")) {
        readings_raise(change, LINEAGE_DOUBTFUL, "a date in a key has another form than before");
    }
    if (is_turned(old->lineage, lineage, "encoded_nulls")) {
        readings_raise(change, LINEAGE_DOUBTFUL,
                       "a key is an encoded record, and the job option nulls changed");
    }
}

/* A derived state has no lineage, so any other one tells the edition. */
static bool is_of_v2(const struct identity_set *set)
{
    bool has = false;
    for (const struct identity *i = set->items; i < set->items + set->count && !has; i++) {
        has = i->category == IDENTITY_STATE && i->is_present &&
              lineage_has_reading(i->lineage, "equal_numbers", "on");
    }
    return has;
}

enum edition_move readings_find_move(const struct job *job)
{
    bool is_v2 = is_of_v2(&job->identities);
    if (is_v2 == is_of_v2(&job->changes.before)) {
        return MOVE_NONE;
    }
    return is_v2 ? MOVE_TO_V2 : MOVE_BACK;
}
