/*
 * Tables of JSON text.
 */
#include "base/limits.h"
#include "base/profile/activity.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_spelling.h"
#include "pipeline/script/marshal/maker.h"
#include "pipeline/script/marshal/numbers.h"

/* A view of a text, as document_type of values/views.lua has it. */
struct document {
    const char *text;
    uint32_t size;
    uint32_t rest[5];
};

struct json_reader {
    struct maker m;
    size_t nulls;
    struct buffer *scratch;
    const GCcdata *model; /* NULL, or objects become documents modelled on it */
};

/* The members of an object so far. A member that was null has the value nil. */
struct object {
    GCtab *t;     /* NULL while the members fit into the arrays */
    GCtab *nulls; /* names of null members beyond the first FEW_MEMBERS */
    uint32_t count;
    uint32_t null_count;
    GCstr *names[FEW_MEMBERS];
    TValue values[FEW_MEMBERS];
};

static inline bool is_set(GCtab *t, const GCstr *name)
{
    const TValue *v = t != NULL ? lj_tab_getstr(t, name) : NULL;
    return v != NULL && !tvisnil(v);
}

static inline bool object_has(const struct object *o, const GCstr *name)
{
    for (uint32_t i = 0; i < o->count && i < FEW_MEMBERS; i++) {
        if (o->names[i] == name) {
            return true;
        }
    }
    return is_set(o->t, name) || is_set(o->nulls, name);
}

static GCtab *table_of(lua_State *L, struct object *o)
{
    if (o->t == NULL) {
        o->t = new_object(L, o->count - o->null_count);
        for (uint32_t i = 0; i < o->count; i++) {
            if (!tvisnil(&o->values[i])) {
                *place_of(L, o->t, o->names[i]) = o->values[i];
            }
        }
    }
    return o->t;
}

static inline void object_add(lua_State *L, struct object *o, GCstr *name, TValue v)
{
    if (o->count < FEW_MEMBERS) {
        o->names[o->count] = name;
        o->values[o->count] = v;
    } else if (tvisnil(&v)) {
        table_of(L, o);
        o->nulls = o->nulls != NULL ? o->nulls : lj_tab_new(L, 0, 0);
        setboolV(lj_tab_setstr(L, o->nulls, name), 1);
    } else {
        *lj_tab_setstr(L, table_of(L, o), name) = v;
    }
    o->count++;
    o->null_count += tvisnil(&v);
}

static bool read_object(struct json_reader *r, TValue *v, struct slice text, uint32_t depth);
static bool read_list(struct json_reader *r, TValue *v, struct slice text, uint32_t depth);

/* @param cell  says why the value of that name or place cannot be read */
static bool fail_at(struct json_reader *r, const TValue *key, const struct mill_cell *cell)
{
    struct buffer *message = marshal_buffer(r->m.context, MARSHAL_SECOND);
    if (tvisstr(key)) {
        mill_json_raw(message, strVdata(key), strV(key)->len);
    } else {
        json_add_text(message, "an element");
    }
    json_add_text(message, ": ");
    mill_json_raw(message, cell->ptr, cell->len);
    return ask_with(&r->m, MARSHAL_FAIL, lj_str_new(r->m.L, message->data, message->size));
}

static void set_document(struct json_reader *r, TValue *v, struct slice text)
{
    struct document document;
    memcpy(&document, r->model + 1, sizeof document);
    document.text = text.data;
    document.size = (uint32_t)text.size;
    GCcdata *view = lj_cdata_new_(r->m.L, r->model->ctypeid, sizeof document);
    memcpy(cdataptr(view), &document, sizeof document);
    setcdataV(r->m.L, v, view);
}

/* Convert the value that a cursor has just read, which is not null. @param key  in the table */
static inline bool read_member(struct json_reader *r, TValue *v, const struct mill_cursor *c,
                               const TValue *key, struct new_texts *texts, uint32_t depth)
{
    const struct mill_cell *cell = &c->value;
    if (cell_is_near(cell) && marshal_set_exact(r->m.L, r->m.context, v, json_spelling(c),
                                                (cell->known & MILL_IS_DECIMAL) != 0)) {
        return true;
    }
    if (set_scalar(r->m.L, v, cell)) {
        uint32_t size = cell->known != 0 ? mill_spelling_size(c) : 0;
        if (size > 0) {
            marshal_add_text(r->m.L, texts, key, (struct slice){c->at - size, size});
        }
        return true;
    }
    if (cell->kind != MILL_RECORD && cell->kind != MILL_LIST) {
        return fail_at(r, key, cell);
    }
    struct slice text = {cell->ptr, cell->len};
    if (cell->kind == MILL_RECORD && r->model != NULL) {
        set_document(r, v, text);
        return true;
    }
    if (depth > LIMIT_JSON_DEPTH_MAX) {
        return fail(&r->m, "a value is nested too deep");
    }
    return (cell->kind == MILL_RECORD ? read_object : read_list)(r, v, text, depth + 1);
}

static bool read_null(struct json_reader *r, TValue *v, const TValue *name, struct new_texts *texts)
{
    setnilV(v);
    if (r->nulls == MARSHAL_NULLS_SHOWN) {
        show_null(&r->m, v);
    } else if (r->nulls == MILL_NULLS_KEPT) {
        marshal_add_text(r->m.L, texts, name, (struct slice){"null", 4});
    }
    return r->nulls != MILL_NULLS_NOT_SAID || ask_with(&r->m, MARSHAL_SAY, strV(name));
}

/* Of several members with one name, the first counts. */
static bool read_object(struct json_reader *r, TValue *v, struct slice text, uint32_t depth)
{
    lua_State *L = r->m.L;
    struct object o;
    o.t = o.nulls = NULL;
    o.count = o.null_count = 0;
    NEW_TEXTS(texts);
    struct mill_cursor c = {0};
    mill_json_begin(&c, text.data, text.size);
    while (mill_json_next(&c, r->scratch)) {
        if (c.key.ptr == NULL) {
            return fail(&r->m, "a field's name has an invalid escape");
        }
        GCstr *s = name_of(&r->m, c.key.ptr, c.key.len);
        if (object_has(&o, s)) {
            continue;
        }
        TValue name;
        TValue value;
        setstrV(L, &name, s);
        if (c.value.kind == MILL_EMPTY ? !read_null(r, &value, &name, &texts)
                                       : !read_member(r, &value, &c, &name, &texts, depth)) {
            return false;
        }
        object_add(L, &o, s, value);
    }
    GCtab *t = table_of(L, &o);
    settabV(L, v, t);
    return end_object(&r->m, t, &texts, o.count == o.null_count);
}

static bool read_list(struct json_reader *r, TValue *v, struct slice text, uint32_t depth)
{
    struct elements all;
    all.t = NULL;
    all.count = 0;
    NEW_TEXTS(texts);
    struct mill_cursor c = {0};
    mill_json_begin(&c, text.data, text.size);
    while (mill_json_next(&c, r->scratch)) {
        TValue place;
        TValue element = *arrayslot(r->m.context, MARSHAL_NULL);
        setintV(&place, all.count + 1);
        if (c.value.kind != MILL_EMPTY && !read_member(r, &element, &c, &place, &texts, depth)) {
            return false;
        }
        add_element(r->m.L, &all, element);
    }
    GCtab *t = list_of(r->m.L, &all);
    settabV(r->m.L, v, t);
    return texts.count == 0 || attach_texts(&r->m, t, &texts, false);
}

bool marshal_read_member(struct maker *m, size_t nulls, TValue *v, struct slice text,
                         const TValue *name, struct new_texts *texts)
{
    struct json_reader r = {
        .m = *m, .nulls = nulls, .scratch = marshal_buffer(m->context, MARSHAL_SCRATCH)};
    struct mill_cursor c = {.at = text.data, .end = text.data + text.size};
    mill_json_next(&c, r.scratch);
    bool is_read = c.value.kind == MILL_EMPTY ? read_null(&r, v, name, texts)
                                              : read_member(&r, v, &c, name, texts, 1);
    *m = r.m;
    return is_read;
}

GCtab *mill_marshal_read_json(lua_State *L, GCtab *context, const char *text, size_t size,
                              size_t nulls, size_t is_list)
{
    WORKING_ON(WORK_PACKING);
    struct json_reader r = {
        .m = {.L = L, .context = context},
        .nulls = nulls,
        .scratch = marshal_buffer(context, MARSHAL_SCRATCH),
    };
    TValue v;
    setnilV(&v);
    (is_list != 0 ? read_list : read_object)(&r, &v, (struct slice){text, size}, 1);
    marshal_trim(r.scratch);
    return result_of(&r.m, &v);
}

GCtab *mill_marshal_read_list(lua_State *L, GCtab *context, const char *document)
{
    struct json_reader r = {
        .m = {.L = L, .context = context},
        .scratch = marshal_buffer(context, MARSHAL_SCRATCH),
        .model = (const GCcdata *)document - 1,
    };
    struct document whole;
    memcpy(&whole, document, sizeof whole);
    TValue v;
    setnilV(&v);
    read_list(&r, &v, (struct slice){whole.text, whole.size}, 1);
    marshal_trim(r.scratch);
    return result_of(&r.m, &v);
}

GCtab *mill_marshal_read_names(lua_State *L, GCtab *context, const char *text, size_t size)
{
    struct maker m = {.L = L, .context = context};
    struct buffer *scratch = marshal_buffer(context, MARSHAL_SCRATCH);
    struct object seen;
    seen.t = seen.nulls = NULL;
    seen.count = seen.null_count = 0;
    struct elements names;
    names.t = NULL;
    names.count = 0;
    struct mill_cursor c = {0};
    mill_json_begin(&c, text, size);
    while (mill_json_next(&c, scratch)) {
        if (c.key.ptr == NULL) {
            fail(&m, "a field's name has an invalid escape");
            break;
        }
        GCstr *s = name_of(&m, c.key.ptr, c.key.len);
        if (!object_has(&seen, s)) {
            TValue name;
            setstrV(L, &name, s);
            object_add(L, &seen, s, name);
            add_element(L, &names, name);
        }
    }
    marshal_trim(scratch);
    TValue v;
    GCtab *t = list_of(L, &names);
    settabV(L, &v, t);
    return result_of(&m, &v);
}
