/*
 * Lua values of encoded keys.
 */
#include "base/limits.h"
#include "base/profile/activity.h"
#include "pipeline/data/key.h"
#include "pipeline/script/marshal/maker.h"
#include "pipeline/script/marshal/numbers.h"

static bool set_key_element(struct maker *m, TValue *v, struct reader *r,
                            const struct key_element *element, uint32_t depth);

static bool set_key_list(struct maker *m, TValue *v, struct reader *r, uint32_t depth)
{
    struct elements all;
    all.t = NULL;
    all.count = 0;
    struct key_element element;
    /* Stages put a script's key into lists of their own. */
    while (depth <= 2 * LIMIT_VALUE_DEPTH_MAX && key_read(r, true, &element)) {
        if (element.type == KEY_IS_END) {
            GCtab *t = list_of(m->L, &all);
            settabV(m->L, v, t);
            return true;
        }
        TValue value;
        if (!set_key_element(m, &value, r, &element, depth + 1)) {
            break;
        }
        add_element(m->L, &all, value);
    }
    return false;
}

static bool set_key_string(struct maker *m, TValue *v, struct slice s, bool in_list)
{
    if (!in_list || memchr(s.data, 0, s.size) == NULL) {
        set_string(m->L, v, s.data, s.size);
        return true;
    }
    struct buffer *plain = marshal_buffer(m->context, MARSHAL_SCRATCH);
    int rc = key_unescape(s, plain);
    set_string(m->L, v, plain->data, plain->size);
    return rc == 0;
}

/* @param depth  of the lists around it */
static bool set_key_element(struct maker *m, TValue *v, struct reader *r,
                            const struct key_element *element, uint32_t depth)
{
    switch (element->type) {
    case KEY_IS_BOOLEAN:
        setboolV(v, element->boolean);
        return true;
    case KEY_IS_NUMBER:
        set_number(v, element->number);
        return true;
    case KEY_IS_INT64:
        set_integer(m->L, v, (uint64_t)element->int64, false);
        return true;
    case KEY_IS_UINT64:
        set_integer(m->L, v, element->uint64, true);
        return true;
    case KEY_IS_LONG:
    case KEY_IS_DECIMAL: {
        char text[KEY_NUMBER_TEXT_BYTES];
        return marshal_set_exact(m->L, m->context, v, key_number_text(element, text),
                                 element->type == KEY_IS_DECIMAL);
    }
    case KEY_IS_STRING:
        return set_key_string(m, v, element->string, depth > 0);
    case KEY_IS_ARRAY:
        return set_key_list(m, v, r, depth);
    case KEY_IS_END:
        break;
    }
    return false;
}

GCtab *mill_marshal_read_key(lua_State *L, GCtab *context, const char *bytes, size_t size)
{
    WORKING_ON(WORK_PACKING);
    struct maker m = {.L = L, .context = context};
    struct reader r;
    reader_init(&r, bytes, size);
    struct key_element element;
    TValue v;
    setnilV(&v);
    if (!key_read(&r, false, &element) || !set_key_element(&m, &v, &r, &element, 0) ||
        reader_left(&r) > 0) {
        fail(&m, "a stored key is damaged");
    }
    return result_of(&m, &v);
}
