/*
 * The texts of a table's numbers and nulls (lua/tidemill/values/spelling.lua), while the table is
 * made.
 *
 * Texts such as 0.0 come again and again, and a table with texts costs three times as much as one
 * without. So objects with the same few texts share a metatable. It also lists what each text was
 * checked for, and a writer need not parse the text again:
 *
 *     {MARK, texts, is_object, name, number, text, name, number, text, ...}
 */
#pragma once

#include "pipeline/script/marshal/marshal.h"

#define TEXTS_FEW 4

enum texts_slot { TEXTS_MARK = 1, TEXTS_ALL, TEXTS_IS_OBJECT, TEXTS_CHECKED };
enum checked_slot { CHECKED_NAME, CHECKED_NUMBER, CHECKED_TEXT, CHECKED_SLOTS };

struct new_texts {
    uint32_t count;
    GCtab *all; /**< if there are more than TEXTS_FEW */
    struct new_text {
        TValue name;
        struct slice text; /**< borrowed */
    } few[TEXTS_FEW];
};

/** Declares a struct new_texts. Most tables have no text, so nothing else is cleared. */
#define NEW_TEXTS(name)                                                                            \
    struct new_texts name;                                                                         \
    (name).count = 0

void marshal_add_text(lua_State *L, struct new_texts *texts, const TValue *name, struct slice text);
/** Returns the metatable for a table that has all its members, and some texts. */
GCtab *marshal_texts_meta(lua_State *L, GCtab *context, GCtab *t, const struct new_texts *texts,
                          bool is_object);

/** Whether a table still has each number that the texts of its metatable were checked for. */
static inline bool texts_are_checked(GCtab *t, const GCtab *meta)
{
    bool is_so = meta->asize > TEXTS_CHECKED;
    for (uint32_t at = TEXTS_CHECKED; at < meta->asize && is_so; at += CHECKED_SLOTS) {
        const TValue *checked = arrayslot(meta, at);
        const TValue *v = lj_tab_getstr(t, strV(&checked[CHECKED_NAME]));
        is_so = v != NULL && tvisnumber(v) && v->u64 == checked[CHECKED_NUMBER].u64;
    }
    return is_so;
}

/** Returns the text of a member, after texts_are_checked; NULL if it has none. */
static inline const GCstr *texts_find_checked(const GCtab *meta, const TValue *name)
{
    for (uint32_t at = TEXTS_CHECKED; at < meta->asize; at += CHECKED_SLOTS) {
        if (arrayslot(meta, at + CHECKED_NAME)->u64 == name->u64) {
            return strV(arrayslot(meta, at + CHECKED_TEXT));
        }
    }
    return NULL;
}
