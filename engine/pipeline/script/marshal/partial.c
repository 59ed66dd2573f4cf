#include "pipeline/script/marshal/partial.h"

#include "base/profile/activity.h"
#include "pipeline/data/json/json_number.h"
#include "pipeline/script/marshal/maker.h"

struct partial_maker {
    struct maker m;
    struct buffer *outlines;
    size_t nulls;
};

static inline void set_link(const struct partial_maker *r, TValue *v, const struct json_part *p)
{
    v->u64 = (uint64_t)((const char *)p - r->outlines->data) | (uint64_t)LJ_TLIGHTUD << 47;
}

/* Most names differ in their first byte. */
static inline int compare_name(const struct partial_maker *r, const struct json_part *p,
                               const GCstr *name)
{
    const uint8_t *a = (const uint8_t *)r->outlines->data + p->name_at;
    const uint8_t *b = (const uint8_t *)strdata(name);
    uint32_t size = p->name_size < name->len ? p->name_size : name->len;
    if (size > 0 && a[0] != b[0]) {
        return a[0] - b[0];
    }
    bool begins_alike = size > 0 && size <= 16 && is_same((const char *)a, (const char *)b, size);
    int order = begins_alike ? 0 : memcmp(a, b, size);
    return order != 0 ? order : (p->name_size > name->len) - (p->name_size < name->len);
}

static inline bool make_whole(struct partial_maker *r, TValue *v, const struct json_part *p,
                              const TValue *name, struct new_texts *texts)
{
    struct slice value = json_part_value(r->outlines, p);
    if (p->kind == JSON_PART_STRING) {
        set_string(r->m.L, v, value.data + 1, value.size - 2);
        return true;
    }
    if (p->kind == JSON_PART_DIGITS) {
        setnumV(v, json_number_cell(value).num);
        return true;
    }
    return marshal_read_member(&r->m, r->nulls, v, value, name, texts);
}

static bool make_object(struct partial_maker *r, TValue *v, struct json_part *object, GCtab *shape);

/* What may have a text (values/spelling.lua) is never a link.
 * @param how  see SHAPE_NAMES; NULL stands for false */
static inline bool make_member(struct partial_maker *r, TValue *v, struct json_part *p,
                               const TValue *name, const TValue *how, struct new_texts *texts)
{
    if (how != NULL && tvistab(how) && p->kind == JSON_PART_OBJECT) {
        return make_object(r, v, p, tabV(how));
    }
    if ((how != NULL && !tvisfalse(how)) || p->kind == JSON_PART_SCALAR ||
        p->kind == JSON_PART_NULL) {
        return make_whole(r, v, p, name, texts);
    }
    set_link(r, v, p);
    return true;
}

/* A table with a place for each name of a shape. Those of the round before are not in use. */
static inline GCtab *take_table(const struct partial_maker *r, GCtab *shape)
{
    lua_State *L = r->m.L;
    const TValue *round = arrayslot(r->m.context, MARSHAL_ROUND);
    TValue *own = arrayslot(shape, SHAPE_TABLE);
    bool is_free = arrayslot(shape, SHAPE_TAKEN)->u64 != round->u64;
    if (!tvistab(own)) {
        uint32_t count = shape_count(shape);
        GCtab *t = lj_tab_new(L, 1, count <= 1 ? count : 32 - (uint32_t)__builtin_clz(count - 1));
        for (uint32_t i = 0; i < count; i++) {
            setboolV(lj_tab_setstr(L, t, strV(shape_name(shape, i))), 1);
        }
        settabV(L, own, t);
        lj_gc_anybarriert(L, shape);
    }
    *arrayslot(shape, SHAPE_TAKEN) = *round;
    GCtab *t = is_free ? tabV(own) : lj_tab_dup(L, tabV(own));
    setgcrefnull(t->metatable);
    t->nomm = 0;
    lj_gc_anybarriert(L, t);
    return t;
}

static bool make_named(struct partial_maker *r, GCtab *t, struct json_part *object,
                       const GCtab *shape, struct new_texts *texts)
{
    uint32_t at = object->first;
    uint32_t count = shape_count(shape);
    for (uint32_t i = 0; i <= count; i++) {
        const TValue *name = i < count ? shape_name(shape, i) : NULL;
        TValue value;
        setnilV(&value);
        for (int order = -1; at != 0 && order < 0;) {
            struct json_part *p = json_part_at(r->outlines, at);
            order = name != NULL ? compare_name(r, p, strV(name)) : -1;
            if (order == 0 && !make_member(r, &value, p, name, name + 1, texts)) {
                return false;
            }
            p->mark = (uint16_t)(2 * i + (order == 0));
            at = order <= 0 ? p->next : at;
        }
        if (name != NULL) {
            *partial_place(t, strV(name)) = value;
        }
    }
    object->owner = shape;
    set_link(r, arrayslot(t, 0), object);
    return true;
}

static bool make_all(struct partial_maker *r, GCtab *t, const struct json_part *object,
                     const GCtab *shape, struct new_texts *texts)
{
    uint32_t i = 0;
    uint32_t count = shape_count(shape);
    for (uint32_t at = object->first; at != 0; at = json_part_at(r->outlines, at)->next) {
        struct json_part *p = json_part_at(r->outlines, at);
        int order = -1;
        while (i < count && (order = compare_name(r, p, strV(shape_name(shape, i)))) > 0) {
            i++;
        }
        TValue name;
        TValue value;
        GCstr *s = name_of(&r->m, r->outlines->data + p->name_at, p->name_size);
        setstrV(r->m.L, &name, s);
        if (!make_member(r, &value, p, &name, order == 0 ? shape_name(shape, i) + 1 : NULL,
                         texts)) {
            return false;
        }
        if (!tvisnil(&value)) {
            *place_of(r->m.L, t, s) = value;
        }
    }
    return true;
}

static bool make_object(struct partial_maker *r, TValue *v, struct json_part *object, GCtab *shape)
{
    bool sets_any = tvistrue(arrayslot(shape, SHAPE_SETS_ANY));
    GCtab *t = sets_any ? new_object(r->m.L, object->count + 1) : take_table(r, shape);
    NEW_TEXTS(texts);
    settabV(r->m.L, v, t);
    return (sets_any ? make_all(r, t, object, shape, &texts)
                     : make_named(r, t, object, shape, &texts)) &&
           end_object(&r->m, t, &texts, object->count == 0);
}

GCtab *mill_marshal_read_partial(lua_State *L, GCtab *context, const char *text, size_t size,
                                 size_t nulls, GCtab *shape)
{
    WORKING_ON(WORK_PACKING);
    struct partial_maker r = {{.L = L, .context = context}, partial_outlines(context), nulls};
    TValue *round = arrayslot(context, MARSHAL_ROUND);
    setnumV(round, numberVnum(round) + (r.outlines->size == 0));
    uint32_t root = json_outline_read(r.outlines, (struct slice){text, size}, (uint32_t)nulls);
    TValue v;
    setboolV(&v, 0);
    if (root != 0) {
        make_object(&r, &v, json_part_at(r.outlines, root), shape);
    }
    return result_of(&r.m, &v);
}

static bool add_whole(struct partial_maker *r, GCtab *t, const struct json_part *p)
{
    TValue name;
    TValue value;
    NEW_TEXTS(texts);
    set_string(r->m.L, &name, r->outlines->data + p->name_at, p->name_size);
    bool is_made = make_whole(r, &value, p, &name, &texts);
    if (is_made) {
        *lj_tab_set(r->m.L, t, &name) = value;
    }
    return is_made;
}

GCtab *mill_marshal_all_members(lua_State *L, GCtab *context, GCtab *partial)
{
    struct partial_maker r = {
        {.L = L, .context = context}, partial_outlines(context), MILL_NULLS_DROPPED};
    TValue v;
    GCtab *t = new_object(L, 0);
    bool has_rest = partial_has_rest(partial);
    bool is_made = true;
    settabV(L, &v, t);
    for (uint32_t place = has_rest; place < marshal_places(partial) && is_made; place++) {
        TValue name;
        const TValue *value = marshal_member(partial, place, &name);
        if (tvislightud(value)) {
            is_made = add_whole(&r, t, partial_part(r.outlines, value));
        } else if (!tvisnil(value)) {
            *lj_tab_set(L, t, &name) = *value;
        }
    }
    uint32_t at = has_rest ? partial_begin(context, partial).next : 0;
    for (; at != 0 && is_made; at = json_part_at(r.outlines, at)->next) {
        const struct json_part *p = json_part_at(r.outlines, at);
        is_made = p->mark % 2 == 1 || add_whole(&r, t, p);
    }
    return result_of(&r.m, &v);
}

int32_t mill_marshal_has_members(lua_State *L, GCtab *context, const GCtab *t)
{
    (void)L;
    bool has_rest = partial_has_rest(t);
    for (uint32_t place = has_rest; place < marshal_places(t); place++) {
        TValue name;
        if (!tvisnil(marshal_member(t, place, &name))) {
            return 1;
        }
    }
    for (uint32_t at = has_rest ? partial_begin(context, t).next : 0; at != 0;) {
        const struct json_part *p = json_part_at(partial_outlines(context), at);
        if (p->mark % 2 == 0) {
            return 1;
        }
        at = p->next;
    }
    return 0;
}
