#include "pipeline/output/sql/column_notes.h"

#include "base/log.h"
#include "base/memory.h"
#include "base/min_max.h"
#include "base/text.h"

/* These follow from the table's own definition. */
#define EXPECTED (NOTE_GENERATED | NOTE_FIXED | NOTE_NULL | NOTE_MISSING)

static const struct {
    enum column_note note;
    const char *option; /* no note if the script sets this option */
    const char *text;
} notes[] = {
    {NOTE_GENERATED, NULL, "is computed by the database, so the field of that name is left out"},
    {NOTE_FIXED, NULL,
     "is GENERATED ALWAYS AS IDENTITY, so a row that is replaced keeps its value there"},
    {NOTE_NULL, "nulls",
     "gets its default in the place of a null; nulls = \"keep\" writes NULL, and nulls = "
     "\"default\" ends this warning"},
    {NOTE_MISSING, "missing",
     "is reset by a row that lacks the field; missing = \"keep\" keeps what the table has, and "
     "missing = \"default\" ends this warning"},
    {NOTE_UNIT, NULL,
     "gets numbers whose unit is guessed from the size of each; set it with the option units: "
     "\"days\", \"s\", \"ms\", \"us\" or \"ns\""},
    {NOTE_NANOSECONDS, NULL,
     "keeps microseconds, and a time has nanoseconds; a column of integers keeps them all"},
};

void column_notes_report(const struct columns *c, const char *label)
{
    for (size_t i = 0; i < sizeof notes / sizeof *notes; i++) {
        const struct column *column = c->items;
        while (column < c->items + c->count && (column->notes & notes[i].note) == 0) {
            column++;
        }
        bool is_chosen =
            ((notes[i].note & EXPECTED) != 0 && settings_flag(c->settings, "is_quiet")) ||
            (notes[i].option != NULL && settings_text(c->settings, notes[i].option) != NULL) ||
            (notes[i].note == NOTE_NULL && c->keeps_nulls);
        if (column < c->items + c->count && !is_chosen) {
            OWNED char *topic = text_format("note %zu on the columns of %s", i, label);
            log_warn_once(topic, "%s: the column \"%s\" %s", label, column->name.data,
                          notes[i].text);
        }
    }
}

/* With `create`, the option units may name a column that the table does not have yet.
 * @return whether no column is in doubt any more */
static bool doubt_units(const struct columns *c, uint64_t row_count, const char *label)
{
    bool has_all = true;
    for (const struct column *column = c->items; column < c->items + c->count; column++) {
        if (column->unit_ns == 0 || column->is_declared) {
            continue;
        }
        OWNED char *text = text_format("%s: no row so far has the field \"%s\", which the option "
                                       "units names; check its spelling",
                                       label, column->name.data);
        if (column->is_filled || column->sql_type != NULL) {
            mill_doubt_found(text);
        } else {
            mill_doubt_missed(text, text, (uint32_t)min_u64(row_count, DOUBTS_MISSES_MAX));
            has_all = false;
        }
    }
    return has_all;
}

void column_notes_keys(const struct columns *c, struct unfilled_columns *u, const char *label)
{
    const unsigned both = NOTE_KEY_NUMBER | NOTE_KEY_DIGITS;
    for (uint32_t i = 0; i < c->key_count; i++) {
        unsigned before = u->key_notes[i];
        u->key_notes[i] |= (uint8_t)(c->keys[i]->notes & both);
        if (u->key_notes[i] == both && before != both) {
            OWNED char *topic = text_format("types of the keys of %s", label);
            doubts_note(
                topic,
                "%s: the key \"%s\" gets both numbers and strings of digits. 7 and \"7\" are "
                "two keys of the job, but overwrite each other in the table; convert the "
                "key with tostring or mill.number",
                label, c->keys[i]->name.data);
        }
    }
}

void column_notes_unfilled(const struct columns *c, struct unfilled_columns *u, const char *label)
{
    if (u->row_count > 0 && !u->has_all_units && settings_text(c->settings, "units") != NULL) {
        u->has_all_units = doubt_units(c, u->row_count, label);
    }
    if (u->is_over) {
        return;
    }
    OWNED struct slice *names = memory_zero(c->declared_count + 1, sizeof *names);
    for (const struct column *column = c->items; column < c->items + c->count; column++) {
        if (column->is_declared && (column->traits & (TRAIT_GENERATED | TRAIT_IDENTITY)) == 0) {
            names[column->place] = column->name;
            u->is_filled[column->place] = u->is_filled[column->place] || column->is_filled;
        }
    }
    u->keeps_missing = c->keeps_missing;
    unfilled_columns_end_batch(u, label, names, c->declared_count);
}
