/*
 * What C and Lua share for objects whose members are known before there are values: data/members.c.
 * It belongs to tidemill_ffi.h, and follows its rules.
 */

struct buffer;
struct mill_cell;
struct mill_cursor;

/* What becomes of a member that is null, when a record is written as its table would be. */
enum mill_nulls {
    MILL_NULLS_DROPPED = 0,
    MILL_NULLS_KEPT = 1,
    MILL_NULLS_NOT_SAID = 2 /* it is not written: Lua makes the table, and says what it drops */
};

/* --- numbers that keep their text: data/json/json_spelling.h --- */
/* Bytes of the text of the number that a cursor has just read, which ends at c->at; 0 if the engine
 * writes the value like that anyway. */
uint32_t mill_spelling_size(const struct mill_cursor *c);
/* Append a number with its text. @return false, and nothing is appended: the text is not that of
 * this number; or, for msgpack, the number does not need it */
bool mill_json_spelled(struct buffer *b, double v, const char *text, size_t size);
bool mill_pack_spelled(struct buffer *b, double v, const char *text, size_t size);
/* Append the value of a member that is null, and that scripts do not see. */
void mill_pack_unseen_null(struct buffer *b);
/* Say once that a member was dropped, and which option keeps it. */
void mill_null_dropped(const char *name, size_t size);

/* --- maps of msgpack that were written of a table: data/packed_map.c --- */
/* The value of a name, as cell_of_scalar gives it. nil, decimals and long integers are PACKED; a
 * member that is missing, or that scripts do not see, is EMPTY.
 * @return false: the bytes are not a map */
bool mill_packed_find(struct mill_cell *value, const char *bytes, size_t size, const char *name,
                      size_t name_size);
/* Replace a buffer by the first map, with the members of the second one set; nil removes one.
 * @return false: an argument is not a map, a name is not a string, or nothing is left */
bool mill_packed_with(struct buffer *b, const struct buffer *record, const struct buffer *fields);
/* Replace a buffer by the key of some fields. @param names  msgpack: a string, or an array of them
 * @return false: a field is neither a string nor a number, or the key is too long */
bool mill_packed_key(struct buffer *key, const struct buffer *map, const char *names, size_t size);

/* --- objects of known members --- */

/* A member of the objects that a loop makes, with its value in the current object. */
struct mill_member {
    const struct mill_cell *value;  /* of kind EMPTY: no value, or the column's value */
    const struct mill_cell *column; /* a field of the records of the running chunk; NULL: none */
    const char *name;               /* as JSON with its colon, or as msgpack */
    uint32_t name_len;              /* bytes */
    uint32_t is_field;              /* the member has a column, or will get one */
    const char *picked;             /* its plain name, if mill.pick copies it; else NULL */
    const char *text;               /* of its value, as mill_members_spell has found it */
    size_t text_size;
};

/* The members of an object, sorted by name. */
struct mill_members {
    struct mill_member *list;
    uint32_t count;
    uint16_t is_object;  /* without any value it is {}; else Lua writes [] then, and warns */
    uint16_t is_copying; /* objects in fields are written anew, not as they came */
    uint32_t nulls;      /* enum mill_nulls, for members that are picked */
};

/* Whether the fields of a row can be written as they are in their columns. */
bool mill_members_ready(const struct mill_members *m, uint32_t row);
/* If mill_members_ready fails: whether the fields can be written with the record's text, which has
 * the digits of picked numbers. The text is borrowed until the object is appended. */
bool mill_members_spell(struct mill_members *m, uint32_t row, const char *text, size_t size);
/* Append the object. @return false: a value has no such form, and what was written is of no use */
bool mill_members_json(const struct mill_members *m, uint32_t row, struct buffer *b);
bool mill_members_pack(const struct mill_members *m, uint32_t row, struct buffer *b);
