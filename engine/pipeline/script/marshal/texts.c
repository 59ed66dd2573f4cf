#include "pipeline/script/marshal/texts.h"

#include "pipeline/data/json/json_spelling.h"

static void put_text(lua_State *L, GCtab *all, const TValue *name, struct slice text)
{
    GCstr *s = lj_str_new(L, text.data, text.size);
    setstrV(L, lj_tab_set(L, all, name), s);
}

/* @param count  of the first texts, at most TEXTS_FEW */
static GCtab *table_of_few(lua_State *L, const struct new_texts *texts, uint32_t count)
{
    GCtab *all = lj_tab_new(L, 0, count <= 2 ? 1 : 2);
    all->nomm = 0; /* its names may be those of metamethods */
    for (uint32_t i = 0; i < count; i++) {
        put_text(L, all, &texts->few[i].name, texts->few[i].text);
    }
    return all;
}

void marshal_add_text(lua_State *L, struct new_texts *texts, const TValue *name, struct slice text)
{
    if (texts->count < TEXTS_FEW) {
        texts->few[texts->count++] = (struct new_text){*name, text};
        return;
    }
    if (texts->count++ == TEXTS_FEW) {
        texts->all = table_of_few(L, texts, TEXTS_FEW);
    }
    put_text(L, texts->all, name, text);
}

static GCtab *make_meta(lua_State *L, GCtab *context, GCtab *all, bool is_object, uint32_t checked)
{
    GCtab *meta = lj_tab_new(L, TEXTS_CHECKED + checked * CHECKED_SLOTS, 0);
    *arrayslot(meta, TEXTS_MARK) = *arrayslot(context, MARSHAL_MARK);
    settabV(L, arrayslot(meta, TEXTS_ALL), all);
    setboolV(arrayslot(meta, TEXTS_IS_OBJECT), is_object);
    return meta;
}

static TValue *place_in_cache(GCtab *context, const struct new_texts *texts)
{
    uint64_t mix = 0;
    for (const struct new_text *n = texts->few; n < texts->few + texts->count; n++) {
        mix = (mix + n->name.u64 + slice_word_at(n->text, 0) / 257) * 0x9e3779b97f4a7c15u;
    }
    return arrayslot(context, MARSHAL_METAS + (uint32_t)(mix >> (64 - MARSHAL_META_BITS)));
}

static bool is_meta_of(const GCtab *meta, const struct new_texts *texts)
{
    bool is_so = meta->asize == TEXTS_CHECKED + texts->count * CHECKED_SLOTS;
    for (uint32_t i = 0; i < texts->count && is_so; i++) {
        const TValue *checked = arrayslot(meta, TEXTS_CHECKED + i * CHECKED_SLOTS);
        const GCstr *text = strV(&checked[CHECKED_TEXT]);
        is_so = checked[CHECKED_NAME].u64 == texts->few[i].name.u64 &&
                slice_equal((struct slice){strdata(text), text->len}, texts->few[i].text);
    }
    return is_so;
}

/* Whether each text belongs to a string name of its own, and is packed with the table's number. */
static bool can_share(GCtab *t, const struct new_texts *texts)
{
    for (const struct new_text *n = texts->few; n < texts->few + texts->count; n++) {
        const TValue *v = tvisstr(&n->name) ? lj_tab_getstr(t, strV(&n->name)) : NULL;
        if (v == NULL || !tvisnumber(v) || !json_spelling_is_packed(n->text, numberVnum(v))) {
            return false;
        }
        for (const struct new_text *earlier = texts->few; earlier < n; earlier++) {
            if (earlier->name.u64 == n->name.u64) {
                return false;
            }
        }
    }
    return true;
}

GCtab *marshal_texts_meta(lua_State *L, GCtab *context, GCtab *t, const struct new_texts *texts,
                          bool is_object)
{
    if (texts->count > TEXTS_FEW) {
        return make_meta(L, context, texts->all, is_object, 0);
    }
    TValue *cached = place_in_cache(context, texts);
    if (is_object && tvistab(cached) && is_meta_of(tabV(cached), texts)) {
        return tabV(cached);
    }
    GCtab *all = table_of_few(L, texts, texts->count);
    if (!is_object || !can_share(t, texts)) {
        return make_meta(L, context, all, is_object, 0);
    }
    GCtab *meta = make_meta(L, context, all, true, texts->count);
    for (uint32_t i = 0; i < texts->count; i++) {
        TValue *checked = arrayslot(meta, TEXTS_CHECKED + i * CHECKED_SLOTS);
        const GCstr *name = strV(&texts->few[i].name);
        checked[CHECKED_NAME] = texts->few[i].name;
        checked[CHECKED_NUMBER] = *lj_tab_getstr(t, name);
        checked[CHECKED_TEXT] = *lj_tab_getstr(all, name);
    }
    settabV(L, cached, meta);
    lj_gc_anybarriert(L, context);
    return meta;
}
