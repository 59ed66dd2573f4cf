#include "formats/protobuf/protobuf_schema.h"

#include <stdlib.h>

#include "base/text.h"

#define NAME_BYTES_MAX   1024
#define NAMES_SHOWN      8
#define PATH_BYTES_MAX   200 /* of an error with its path; outer names are then left out */
#define VALUE_JSON_BYTES 48  /* for any number, with the quotes, colon and comma of a member */
#define WELL_KNOWN       "google.protobuf."

/* The numbers of fields in descriptor.proto. */
enum { D_NAME = 1, D_SET_FILE = 1, D_ENUM_VALUE_NUMBER = 2 };
enum { D_FILE_PACKAGE = 2, D_FILE_MESSAGE = 4, D_FILE_ENUM = 5, D_FILE_SYNTAX = 12 };
enum { D_MEMBER = 2, D_NESTED_MESSAGE = 3, D_NESTED_ENUM = 4, D_MESSAGE_OPTIONS = 7 };
enum { D_NUMBER = 3, D_LABEL, D_KIND, D_TYPE_NAME, D_DEFAULT, D_FIELD_OPTIONS, D_ONEOF };
enum { D_OPTION_PACKED = 2, D_OPTION_MAP_ENTRY = 7 };
enum { D_LABEL_REQUIRED = 2, D_LABEL_REPEATED = 3 };

static const struct {
    const char *name;
    enum pb_wire wire;
} pb_kinds[] = {
    [PB_DOUBLE] = {"double", PB_EIGHT},    [PB_FLOAT] = {"float", PB_FOUR},
    [PB_INT64] = {"int64", PB_VARINT},     [PB_UINT64] = {"uint64", PB_VARINT},
    [PB_INT32] = {"int32", PB_VARINT},     [PB_FIXED64] = {"fixed64", PB_EIGHT},
    [PB_FIXED32] = {"fixed32", PB_FOUR},   [PB_BOOL] = {"bool", PB_VARINT},
    [PB_STRING] = {"string", PB_LENGTH},   [PB_GROUP] = {"group", PB_GROUP_BEGIN},
    [PB_MESSAGE] = {"message", PB_LENGTH}, [PB_BYTES] = {"bytes", PB_LENGTH},
    [PB_UINT32] = {"uint32", PB_VARINT},   [PB_ENUM] = {"enum", PB_VARINT},
    [PB_SFIXED32] = {"sfixed32", PB_FOUR}, [PB_SFIXED64] = {"sfixed64", PB_EIGHT},
    [PB_SINT32] = {"sint32", PB_VARINT},   [PB_SINT64] = {"sint64", PB_VARINT},
};

/* A message or an enum of the set; or a file, as the scope of these. */
struct declaration {
    struct slice name; /* with its scope; a NUL follows */
    struct slice bytes;
    struct slice syntax;
    bool is_enum;
    const struct declaration *scope;
    uint32_t depth;           /* 0: a file */
    uint32_t index;           /* among the messages of its scope */
    uint32_t first_value;     /* of an enum */
    struct pb_type *type;     /* NULL: nothing uses it yet */
    struct declaration *next; /* in the list `unbuilt` */
};

/* The first failure sticks in `error`. */
struct loader {
    struct pb_schema *schema;
    bool with_defaults;
    struct arena arena; /* of the declarations */
    struct declaration **all;
    uint32_t count;
    uint32_t capacity;
    struct declaration *unbuilt; /* messages that are used, and have no fields yet */
    struct error error;
};

/* --- finding fields --- */

/* For pointers to fields and to declarations, which both begin with their name. */
static int compare_named(const void *a, const void *b)
{
    return slice_compare(**(const struct slice *const *)a, **(const struct slice *const *)b);
}

const struct pb_field *pb_field_named(const struct pb_type *t, struct slice name)
{
    const struct slice *key = &name;
    const struct pb_field **found =
        bsearch(&key, t->by_name, t->field_count, sizeof(void *), compare_named);
    return found == NULL ? NULL : *found;
}

const char *pb_field_type_name(const struct pb_field *f)
{
    return f->type != NULL ? f->type->name : pb_kinds[f->kind].name;
}

int pb_blame(struct error *e, struct slice name)
{
    bool is_innermost = e->message[0] == ':';
    if (!is_innermost && strlen(e->message) > PATH_BYTES_MAX) {
        return e->message[0] == '.' ? e->code : error_prefix(e, "...");
    }
    int size = name.size < PATH_BYTES_MAX ? (int)name.size : PATH_BYTES_MAX;
    return error_prefix(e, "%.*s%s", size, name.data, is_innermost ? "" : ".");
}

/* --- the parts of a descriptor --- */

/* @return whether loading may go on */
static bool expect(struct loader *l, bool condition)
{
    if (!condition && l->error.code == 0) {
        error_set(&l->error, MILL_EINVAL,
                  "it is not a descriptor set, or is damaged; make one with protoc "
                  "--include_imports --descriptor_set_out=FILE.desc FILE.proto");
    }
    return l->error.code == 0;
}

static bool next_part(struct loader *l, struct slice *rest, uint32_t number, enum pb_wire wire,
                      struct pb_value *value)
{
    struct pb_item item = {0};
    while (rest->size > 0 && expect(l, pb_take_item(rest, &item))) {
        if (item.number == number && expect(l, item.wire == wire)) {
            *value = item.value;
            return true;
        }
    }
    return false;
}

static struct slice text_part(struct loader *l, struct slice bytes, uint32_t number)
{
    struct pb_value v = {0, ""};
    next_part(l, &bytes, number, PB_LENGTH, &v);
    return pb_bytes(v);
}

static uint32_t number_part(struct loader *l, struct slice bytes, uint32_t number, uint32_t absent)
{
    struct pb_value v = {absent, ""};
    next_part(l, &bytes, number, PB_VARINT, &v);
    return (uint32_t)v.bits;
}

/* Names go into JSON and into messages as they are. */
static struct slice name_part(struct loader *l, struct slice bytes, uint32_t number)
{
    struct slice name = text_part(l, bytes, number);
    for (size_t i = 0; i < name.size; i++) {
        char c = name.data[i];
        bool is_letter = (c | 0x20) >= 'a' && (c | 0x20) <= 'z';
        expect(l, is_letter || (c >= '0' && c <= '9') || c == '_' || c == '.');
    }
    expect(l, name.size <= NAME_BYTES_MAX);
    return name;
}

/* --- declarations --- */

static void declare_all(struct loader *l, const struct declaration *scope, uint32_t number,
                        bool are_enums)
{
    struct slice rest = scope->bytes;
    struct pb_value v;
    for (uint32_t index = 0; next_part(l, &rest, number, PB_LENGTH, &v); index++) {
        struct slice own = name_part(l, pb_bytes(v), D_NAME);
        OWNED char *name = text_format("%.*s%s%.*s", (int)scope->name.size, scope->name.data,
                                       scope->name.size > 0 ? "." : "", (int)own.size, own.data);
        size_t size = strlen(name);
        struct declaration *d = arena_alloc(&l->arena, sizeof *d);
        *d = (struct declaration){.name = {arena_copy(&l->arena, name, size + 1), size},
                                  .bytes = pb_bytes(v),
                                  .syntax = scope->syntax,
                                  .is_enum = are_enums,
                                  .scope = scope,
                                  .depth = scope->depth + 1,
                                  .index = index};
        l->all = memory_room(l->all, l->count, &l->capacity, sizeof(void *));
        l->all[l->count++] = d;
        if (expect(l, size <= NAME_BYTES_MAX && d->depth <= LIMIT_PROTOBUF_DEPTH_MAX) &&
            !are_enums) {
            declare_all(l, d, D_NESTED_MESSAGE, false);
            declare_all(l, d, D_NESTED_ENUM, true);
        }
    }
}

static void declare_files(struct loader *l, struct slice set)
{
    for (struct pb_value v; next_part(l, &set, D_SET_FILE, PB_LENGTH, &v);) {
        struct declaration *file = arena_alloc(&l->arena, sizeof *file);
        *file = (struct declaration){.name = name_part(l, pb_bytes(v), D_FILE_PACKAGE),
                                     .bytes = pb_bytes(v),
                                     .syntax = text_part(l, pb_bytes(v), D_FILE_SYNTAX)};
        declare_all(l, file, D_FILE_MESSAGE, false);
        declare_all(l, file, D_FILE_ENUM, true);
    }
    if (expect(l, l->count > 0)) {
        qsort(l->all, l->count, sizeof(void *), compare_named);
    }
}

static struct declaration *find_declaration(const struct loader *l, struct slice name)
{
    if (name.size > 0 && name.data[0] == '.') {
        name = slice_after(name, 1);
    }
    const struct slice *key = &name;
    struct declaration **found = bsearch(&key, l->all, l->count, sizeof(void *), compare_named);
    return found == NULL ? NULL : *found;
}

/* --- defaults of proto2 --- */

/* protoc writes bytes with the escapes \n, \r, \t, \", \', \\ and \ooo. */
static struct pb_value unescape_default(char *text)
{
    size_t size = 0;
    for (const char *at = text; *at != '\0'; at++) {
        char c = *at;
        if (c == '\\' && strspn(at + 1, "01234567") >= 3) {
            c = (char)((at[1] - '0') << 6 | (at[2] - '0') << 3 | (at[3] - '0'));
            at += 3;
        } else if (c == '\\' && at[1] != '\0') {
            c = *++at;
            c = (char)(c == 'n' ? '\n' : c == 'r' ? '\r' : c == 't' ? '\t' : c);
        }
        text[size++] = c;
    }
    return (struct pb_value){size, text};
}

static struct pb_value read_default(struct loader *l, const struct pb_field *f, struct slice given)
{
    OWNED char *text = memory_copy(given.data, given.size);
    struct pb_value v = {strtoull(text, NULL, 10),
                         ""}; /* a negative number wraps, as on the wire */
    if (f->kind == PB_STRING) {
        v = (struct pb_value){given.size, given.data};
    } else if (f->kind == PB_BYTES) {
        v = unescape_default(arena_copy(&l->schema->arena, text, given.size + 1));
    } else if (f->kind == PB_DOUBLE) {
        memcpy(&v.bits, &(double){strtod(text, NULL)}, sizeof(double));
    } else if (f->kind == PB_FLOAT) {
        memcpy(&v.bits, &(float){strtof(text, NULL)}, sizeof(float));
    } else if (f->kind == PB_BOOL) {
        v.bits = slice_is(given, "true");
    } else if (f->kind == PB_SINT32 || f->kind == PB_SINT64) {
        v.bits = varint_zigzag((int64_t)v.bits);
    } else if (f->kind == PB_ENUM) {
        const struct pb_field *value = pb_field_named(f->type, given);
        expect(l, value != NULL);
        v.bits = value != NULL ? value->number : 0;
    }
    return v;
}

/* --- types --- */

static void build_type(struct loader *l, struct declaration *d);

/* A message is built later, so that a long chain of types needs no deep stack. */
static const struct pb_type *use_type(struct loader *l, struct declaration *d)
{
    struct arena *arena = &l->schema->arena;
    if (d->type != NULL) {
        return d->type;
    }
    d->type = arena_alloc(arena, sizeof *d->type);
    *d->type = (struct pb_type){.name = arena_copy(arena, d->name.data, d->name.size + 1)};
    if (d->is_enum) {
        build_type(l, d);
    } else {
        d->next = l->unbuilt;
        l->unbuilt = d;
    }
    return d->type;
}

static void resolve_type(struct loader *l, const struct declaration *owner, struct slice name,
                         struct pb_field *f)
{
    struct declaration *d = find_declaration(l, name);
    if (d == NULL && expect(l, name.size > 0)) {
        error_set(&l->error, MILL_EINVAL,
                  "it lacks %.*s, the type of %s.%.*s; give protoc --include_imports",
                  (int)name.size - 1, name.data + 1, owner->name.data, (int)f->name.size,
                  f->name.data);
    } else if (d != NULL && expect(l, d->is_enum == (f->kind == PB_ENUM))) {
        f->type = use_type(l, d);
        f->absent.bits = d->first_value;
    }
}

static void build_field(struct loader *l, const struct declaration *owner, struct slice bytes,
                        struct pb_field *f)
{
    bool is_proto3 = slice_is(owner->syntax, "proto3");
    uint32_t label = number_part(l, bytes, D_LABEL, 0);
    uint32_t kind = number_part(l, bytes, D_KIND, 0);
    f->number = number_part(l, bytes, D_NUMBER, 0);
    f->oneof = number_part(l, bytes, D_ONEOF, UINT32_MAX) + 1; /* `optional` is a oneof, too */
    f->is_repeated = label == D_LABEL_REPEATED;
    f->is_required = label == D_LABEL_REQUIRED;
    expect(l, f->number >= 1 && f->number <= PB_NUMBER_MAX);
    expect(l, f->oneof <= (f->is_repeated || f->is_required ? 0 : owner->type->field_count));
    if (!expect(l, kind >= PB_DOUBLE && kind <= PB_SINT64)) {
        return;
    }
    f->kind = (enum pb_kind)kind;
    f->wire = pb_kinds[kind].wire;
    f->needs_utf8 = is_proto3 && kind == PB_STRING;
    f->is_packed = pb_is_packable(f) && number_part(l, text_part(l, bytes, D_FIELD_OPTIONS),
                                                    D_OPTION_PACKED, is_proto3) != 0;
    if (pb_is_message(f) || kind == PB_ENUM) {
        resolve_type(l, owner, name_part(l, bytes, D_TYPE_NAME), f);
    }
    bool is_plain = !f->is_repeated && !f->is_required && !pb_is_message(f) && f->oneof == 0;
    f->has_default = f->is_implicit = is_plain && is_proto3;
    struct pb_value text;
    if (is_plain && !is_proto3 && l->with_defaults &&
        next_part(l, &bytes, D_DEFAULT, PB_LENGTH, &text)) {
        f->has_default = true;
        f->absent = read_default(l, f, pb_bytes(text));
    }
}

/* Names lie in the set in the order of their declaration. */
static int compare_numbered(const void *left, const void *right)
{
    const struct pb_field *a = left;
    const struct pb_field *b = right;
    return a->number != b->number ? (a->number < b->number ? -1 : 1)
                                  : (a->name.data > b->name.data) - (a->name.data < b->name.data);
}

/* What the loops over items would else compute again and again. */
static void prepare_field(struct loader *l, struct pb_type *t, struct pb_field *f)
{
    OWNED char *key =
        text_format("\"%.*s\":%*s", (int)f->name.size, f->name.data, PB_KEY_BYTES, "");
    f->key =
        (struct slice){arena_copy(&l->schema->arena, key, strlen(key)), strlen(key) - PB_KEY_BYTES};
    uint32_t tag = f->number << 3 | f->wire;
    if (tag < 0x80 && !f->is_required && f->kind != PB_GROUP) {
        t->steps[tag] = f->wire == PB_VARINT    ? PB_STEP_VARINT
                        : f->needs_utf8         ? PB_STEP_TEXT
                        : f->kind == PB_MESSAGE ? PB_STEP_MESSAGE
                                                : PB_STEP_OTHER;
    }
}

static void index_fields(struct loader *l, struct pb_type *t, bool is_enum)
{
    size_t growth = VALUE_JSON_BYTES;
    qsort(t->fields, t->field_count, sizeof *t->fields, compare_numbered);
    for (uint32_t i = t->field_count; i-- > 0;) {
        struct pb_field *f = &t->fields[i];
        t->by_name[i] = f;
        f->index = i;
        if (!is_enum) {
            prepare_field(l, t, f);
        }
        if (f->number < PB_LOW_NUMBERS) {
            t->by_low_number[f->number] = f;
        }
        t->oneof_count = f->oneof > t->oneof_count ? f->oneof : t->oneof_count;
        t->required_count += f->is_required;
        growth += f->name.size + (f->kind == PB_ENUM ? NAME_BYTES_MAX : 0) + VALUE_JSON_BYTES +
                  (f->wire == PB_LENGTH ? sizeof "\\u0000" * f->absent.bits : 0);
    }
    qsort(t->by_name, t->field_count, sizeof(void *), compare_named);
    for (uint32_t i = 1; i < t->field_count; i++) {
        expect(l, is_enum || t->fields[i - 1].number != t->fields[i].number);
        expect(l, !slice_equal(t->by_name[i - 1]->name, t->by_name[i]->name));
    }
    if (!is_enum && growth > l->schema->growth) {
        l->schema->growth = growth;
    }
}

/* Readers and writers rely on the fields of a form, whatever a set calls its types. */
static enum pb_form find_form(struct loader *l, const struct declaration *d)
{
    const struct pb_type *t = d->type;
    const struct pb_field *f = t->fields;
    bool is_simple = t->field_count > 0 && t->oneof_count + t->required_count == 0 &&
                     !pb_is_message(&f[0]) && f[0].kind != PB_ENUM;
    for (uint32_t i = 0; i < t->field_count; i++) {
        is_simple = is_simple && f[i].number == i + 1 && !f[i].is_repeated;
    }
    bool is_pair = is_simple && t->field_count == 2;
    if (number_part(l, text_part(l, d->bytes, D_MESSAGE_OPTIONS), D_OPTION_MAP_ENTRY, 0) != 0) {
        expect(l, is_pair && f[0].kind > PB_FLOAT && f[0].kind != PB_BYTES);
        return PB_AS_MAP;
    }
    if (is_pair && f[0].kind == PB_INT64 && f[1].kind == PB_INT32) {
        return slice_is(d->name, WELL_KNOWN "Timestamp")  ? PB_AS_TIMESTAMP
               : slice_is(d->name, WELL_KNOWN "Duration") ? PB_AS_DURATION
                                                          : PB_AS_RECORD;
    }
    bool is_wrapper = is_simple && t->field_count == 1 && slice_is(f[0].name, "value") &&
                      text_starts_with(t->name, WELL_KNOWN);
    return is_wrapper ? PB_AS_WRAPPED : PB_AS_RECORD;
}

static void build_type(struct loader *l, struct declaration *d)
{
    struct pb_type *t = d->type;
    struct pb_value v;
    if (slice_is(d->syntax, "editions")) {
        error_set(&l->error, MILL_EINVAL,
                  "%s is declared with an edition; declare it in proto2 or proto3", t->name);
    }
    for (struct slice rest = d->bytes; next_part(l, &rest, D_MEMBER, PB_LENGTH, &v);) {
        t->field_count++;
    }
    t->fields = arena_alloc(&l->schema->arena, t->field_count * sizeof *t->fields);
    t->by_name = arena_alloc(&l->schema->arena, t->field_count * sizeof(void *));
    struct pb_field *f = t->fields;
    for (struct slice rest = d->bytes; next_part(l, &rest, D_MEMBER, PB_LENGTH, &v); f++) {
        *f = (struct pb_field){.name = name_part(l, pb_bytes(v), D_NAME), .absent.data = ""};
        if (d->is_enum) {
            f->number = number_part(l, pb_bytes(v), D_ENUM_VALUE_NUMBER, 0);
            d->first_value = t->fields[0].number;
        } else {
            build_field(l, d, pb_bytes(v), f);
        }
    }
    if (l->error.code == 0) {
        index_fields(l, t, d->is_enum);
        t->form = d->is_enum ? PB_AS_RECORD : find_form(l, d);
    }
}

/* --- a schema --- */

static void list_messages(struct loader *l, const char *ending, struct buffer *into)
{
    for (uint32_t i = 0, count = 0; i < l->count && count <= NAMES_SHOWN; i++) {
        const struct declaration *d = l->all[i];
        const char *name = d->name.data;
        bool is_likely = *ending != '\0' ? text_ends_with(name, ending)
                                         : d->depth == 1 && !text_starts_with(name, WELL_KNOWN);
        if (is_likely && !d->is_enum) {
            (void)!buffer_printf(into, "%s%s", count == 0 ? "; it has " : ", ",
                                 count < NAMES_SHOWN ? name : "...");
            count++;
        }
    }
}

static void build_root(struct loader *l, const char *name)
{
    struct declaration *root = find_declaration(l, slice_of(name));
    if (root == NULL || root->is_enum) {
        OWNED_BUFFER names = {.max = SIZE_MAX / 2};
        list_messages(l, name, &names);
        if (names.size == 0) {
            list_messages(l, "", &names);
        }
        (void)!buffer_append_byte(&names, '\0');
        error_set(&l->error, MILL_EINVAL, "it has no message %s%s", name, names.data);
        return;
    }
    l->schema->root = use_type(l, root);
    l->schema->index_count = root->depth;
    for (const struct declaration *d = root; d->depth > 0; d = d->scope) {
        l->schema->indexes[d->depth - 1] = d->index;
    }
    while (l->unbuilt != NULL && l->error.code == 0) {
        struct declaration *d = l->unbuilt;
        l->unbuilt = d->next;
        build_type(l, d);
    }
}

int pb_schema_read(struct pb_schema *s, struct slice set, const char *name, bool with_defaults,
                   struct error *e)
{
    struct loader l = {.schema = s, .with_defaults = with_defaults};
    *s = (struct pb_schema){0};
    declare_files(&l, set);
    if (l.error.code == 0) {
        build_root(&l, name);
    }
    arena_deinit(&l.arena);
    memory_free(l.all);
    *e = l.error;
    return e->code;
}

void pb_schema_deinit(struct pb_schema *s)
{
    arena_deinit(&s->arena);
}
