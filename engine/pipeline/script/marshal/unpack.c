/*
 * Lua values of msgpack. The bytes are checked while they are read.
 */
#include "base/limits.h"
#include "base/profile/activity.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/script/marshal/maker.h"
#include "pipeline/script/marshal/numbers.h"

struct unpacker {
    struct maker m;
    const uint8_t *at;
    const uint8_t *end;
    size_t values_left; /* how many more values headers may announce: each needs at least a byte */
    GCtab *records;
    int32_t records_taken;
    struct slice text; /* of the last value; data is NULL if it has no text, or that was taken */
};

static bool is_damaged(struct unpacker *u)
{
    return fail(&u->m, "a stored value is damaged");
}

static bool unpack_array(struct unpacker *u, TValue *v, uint32_t count, uint32_t depth);
static bool unpack_map(struct unpacker *u, TValue *v, uint32_t count, uint32_t depth);

static bool take_record(struct unpacker *u, TValue *v)
{
    if (u->records == NULL) {
        return ask(&u->m, MARSHAL_RECORDS);
    }
    int32_t i = ++u->records_taken;
    const TValue *record = lj_tab_getint(u->records, i);
    if (record == NULL) {
        setnilV(v);
    } else {
        *v = *record;
    }
    return true;
}

/* Makes a table for which had_names of writer.h holds: see pack_emptied of write.c. */
static bool unpack_emptied(struct unpacker *u, TValue *v, uint32_t depth)
{
    if (!unpack_array(u, v, 0, depth)) {
        return false;
    }
    setnilV(lj_tab_setstr(u->m.L, tabV(v), &G(u->m.L)->strempty));
    return true;
}

/* Unpack a value in any form of msgpack: the slow path. */
static bool unpack_rare(struct unpacker *u, TValue *v, uint32_t depth)
{
    struct slice left = {(const char *)u->at, (size_t)(u->end - u->at)};
    if (left.size == 0) {
        return is_damaged(u);
    }
    uint8_t head = u->at[0];
    if (head >= 0xdc && head <= 0xdf) {
        uint32_t count = 0;
        size_t size =
            (head < 0xde ? msgpack_array_header : msgpack_map_header)(left.data, left.size, &count);
        u->at += size;
        if (size != 0 && head == 0xdc && count == 0) {
            return unpack_emptied(u, v, depth);
        }
        return size == 0 ? is_damaged(u)
                         : (head < 0xde ? unpack_array : unpack_map)(u, v, count, depth);
    }
    if (msgpack_scan(left.data, left.size, &left.size) != 0) {
        return is_damaged(u);
    }
    u->at += left.size;
    struct mill_cell cell = cell_of_scalar(left);
    if (cell.kind == MILL_RECORD) {
        return take_record(u, v);
    }
    if (!cell_is_near(&cell)) {
        set_scalar(u->m.L, v, &cell);
        u->text = cell.known != 0 ? msgpack_spelling(left, &cell.num) : u->text;
    } else if (!marshal_set_exact(u->m.L, u->m.context, v, msgpack_spelling(left, &cell.num),
                                  (cell.known & MILL_IS_DECIMAL) != 0)) {
        return is_damaged(u);
    }
    if (tviscdata(v) && msgpack_is_sum(left)) {
        marshal_mark_sum(u->m.L, u->m.context, v);
    }
    return true;
}

/* Unpack the value at u->at, and move u->at past it. @param depth  of the tables around it */
__attribute__((always_inline)) static inline bool unpack_value(struct unpacker *u, TValue *v,
                                                               uint32_t depth)
{
    const uint8_t *at = u->at;
    size_t left = (size_t)(u->end - at);
    uint8_t head = left > 0 ? at[0] : 0xc1;
    size_t size = 1;
    if (head < 0x80 || head >= 0xe0) {
        setnumV(v, (int8_t)head);
    } else if (head < 0xa0) {
        u->at++;
        return head < 0x90 ? unpack_map(u, v, head & 15u, depth)
                           : unpack_array(u, v, head & 15u, depth);
    } else if (head < 0xc0 && left > (head & 31u)) {
        size += head & 31u;
        set_string(u->m.L, v, (const char *)at + 1, size - 1);
    } else if (head == 0xcf && left > 8 && bytes_get_u64(at + 1) <= CINT_EXACT) {
        size += 8;
        setnumV(v, (double)(int64_t)bytes_get_u64(at + 1));
    } else if (head == 0xcb && left > 8) {
        size += 8;
        set_number(v, bytes_get_double(at + 1));
    } else if (head >= 0xcc && head <= 0xce && left > (1u << (head & 3))) {
        size += 1u << (head & 3);
        uint32_t n = head == 0xcc   ? at[1]
                     : head == 0xcd ? bytes_get_u16(at + 1)
                                    : bytes_get_u32(at + 1);
        setnumV(v, n);
    } else if (head == 0xc2 || head == 0xc3) {
        setboolV(v, head == 0xc3);
    } else {
        return unpack_rare(u, v, depth);
    }
    u->at = at + size;
    return true;
}

static inline bool has_room(struct unpacker *u, size_t values, uint32_t depth)
{
    if (depth == LIMIT_VALUE_DEPTH_MAX || values > u->values_left) {
        return is_damaged(u);
    }
    u->values_left -= values;
    return true;
}

static void take_text(struct unpacker *u, struct new_texts *texts, const TValue *name)
{
    marshal_add_text(u->m.L, texts, name, u->text);
    u->text.data = NULL;
}

static bool unpack_array(struct unpacker *u, TValue *v, uint32_t count, uint32_t depth)
{
    if (!has_room(u, count, depth)) {
        return false;
    }
    GCtab *t = lj_tab_new(u->m.L, count > 0 ? count + 1 : 0, 0);
    NEW_TEXTS(texts);
    settabV(u->m.L, v, t);
    for (uint32_t i = 1; i <= count; i++) {
        TValue *element = arrayslot(t, i);
        if (!unpack_value(u, element, depth + 1)) {
            return false;
        }
        show_null(&u->m, element);
        if (u->text.data != NULL) {
            TValue name;
            setintV(&name, (int32_t)i);
            take_text(u, &texts, &name);
        }
    }
    return texts.count == 0 || attach_texts(&u->m, t, &texts, false);
}

static bool unpack_rare_name(struct unpacker *u, TValue *name, uint32_t depth)
{
    if (!unpack_value(u, name, depth)) {
        return false;
    }
    u->text.data = NULL;
    show_null(&u->m, name);
    if (tviscint(name)) {
        lj_cint_key(u->m.L, name, name, 1);
    }
    return !tvisnum(name) || !tvisnan(name) || fail(&u->m, "table index is NaN");
}

static inline bool unpack_name(struct unpacker *u, TValue *name, uint32_t depth)
{
    const uint8_t *at = u->at;
    if (at == u->end || (at[0] & 0xe0) != 0xa0 || (size_t)(u->end - at) <= (at[0] & 31u)) {
        return unpack_rare_name(u, name, depth);
    }
    size_t size = at[0] & 31u;
    GCstr *s = name_of(&u->m, (const char *)at + 1, size);
    setstrV(u->m.L, name, s);
    u->at = at + 1 + size;
    return true;
}

static bool unpack_map(struct unpacker *u, TValue *v, uint32_t count, uint32_t depth)
{
    if (!has_room(u, (size_t)count * 2, depth)) {
        return false;
    }
    lua_State *L = u->m.L;
    GCtab *t = new_object(L, count);
    NEW_TEXTS(texts);
    settabV(L, v, t);
    for (uint32_t i = 0; i < count; i++) {
        TValue name;
        TValue value;
        if (!unpack_name(u, &name, depth + 1) || !unpack_value(u, &value, depth + 1)) {
            return false;
        }
        if (u->text.data != NULL) {
            take_text(u, &texts, &name);
        } else {
            show_null(&u->m, &value);
        }
        *(tvisstr(&name) ? place_of(L, t, strV(&name)) : lj_tab_set(L, t, &name)) = value;
    }
    return end_object(&u->m, t, &texts, count == 0);
}

static void list_records(struct unpacker *u, struct slice bytes)
{
    if (msgpack_scan(bytes.data, bytes.size, &bytes.size) != 0) {
        is_damaged(u);
        return;
    }
    lua_State *L = u->m.L;
    GCtab *list = lj_tab_new(L, 5, 0);
    int32_t count = 0;
    for (size_t at = 0; at < bytes.size;) {
        struct slice scalar = msgpack_step(bytes, &at).scalar;
        struct slice json = scalar.data != NULL ? msgpack_record(scalar) : scalar;
        if (json.data != NULL) {
            setnumV(marshal_append(L, list, &count), (double)(json.data - bytes.data));
            setnumV(marshal_append(L, list, &count), (double)json.size);
        }
    }
    settabV(L, &u->m.detail, list);
}

GCtab *mill_marshal_unpack(lua_State *L, GCtab *context, const char *bytes, size_t size,
                           GCtab *records)
{
    WORKING_ON(WORK_PACKING);
    struct unpacker u = {
        .m = {.L = L, .context = context},
        .at = (const uint8_t *)bytes,
        .end = (const uint8_t *)bytes + size,
        .values_left = size,
        .records = records,
    };
    TValue v;
    setnilV(&v);
    if (!unpack_value(&u, &v, 0) && u.m.request == MARSHAL_RECORDS) {
        list_records(&u, (struct slice){bytes, size});
    }
    return result_of(&u.m, &v);
}

GCtab *mill_marshal_unpack_cell(lua_State *L, GCtab *context, const struct mill_cell *cell)
{
    return mill_marshal_unpack(L, context, cell->ptr, cell->len, NULL);
}

int32_t mill_marshal_is_value(lua_State *L, GCtab *context, const char *bytes, size_t size)
{
    (void)L;
    (void)context;
    size_t used = 0;
    return msgpack_scan(bytes, size, &used) == 0 && used == size;
}
