/*
 * What C and Lua share for reading the fields of JSON objects: data/json/json_find.c. It follows
 * the rules of tidemill_ffi.h. ffi.h does not include it; LuaJIT skips the pragmas.
 *
 * Each object belongs to one Lua state. @thread owner only
 */
#pragma once
#pragma GCC visibility push(default)

struct buffer;
struct mill_cell;
struct mill_cursor;
struct mill_documents;
struct mill_fields;

/* --- any field of any text. The members that a search has passed are remembered, for a few texts
 * --- */

/* @owns the caller, until mill_documents_destroy */
struct mill_documents *mill_documents_create(void);
void mill_documents_destroy(struct mill_documents *d);
/* Like mill_json_find, but it sets only c->value and c->at. A string that had escapes is borrowed
 * until the next call.
 * @param stamp  tells texts apart that had the same place in memory at different times. Texts with
 *               the same place and stamp must be equal */
bool mill_documents_find(struct mill_documents *d, struct mill_cursor *c, const char *text,
                         size_t size, double stamp, const char *name, size_t name_size);

/* --- the same fields of one record after the other, in one pass for each --- */

/* @owns the caller, until mill_fields_destroy */
struct mill_fields *mill_fields_create(void);
void mill_fields_destroy(struct mill_fields *f);
/* Add a field that is not wanted yet. @return its cell, which never moves; NULL: there are too many
 */
const struct mill_cell *mill_fields_want(struct mill_fields *f, const char *name, size_t size);
/* Set the cells, which borrow from the text. A cell is BOXED if its field must be searched: it is
 * new, or the record has escapes or something unusual there. */
void mill_fields_read(struct mill_fields *f, const char *text, size_t size);
/* Read the objects of an array. Each gets a row of cells: its text, and then the wanted fields.
 * @return how many; 0 also if the array is very short, does not fit, has other elements, or has an
 * unusual form */
int32_t mill_fields_read_list(struct mill_fields *f, const struct mill_cell *list,
                              struct mill_cell *cells, uint32_t cells_max);

/* --- fields that travel with their record: data/json/parsed_fields.h --- */

enum { MILL_PARSED_MAX = 16 };

/* A record, and where its parsed fields are. All is borrowed. */
struct mill_parsed {
    const char *text;
    uint32_t size;
    uint32_t row; /* in each of the columns */
    uint32_t count;
    uint32_t names_hash;
    const struct mill_cell *columns[MILL_PARSED_MAX];
};

/* Empty a buffer, and write the list of these fields as a key.
 * @return false: there are none, one is neither a string nor a Lua number, or the key is too long
 */
bool mill_key_of_fields(struct buffer *key, const struct mill_parsed *record);

/* Say that the fields that are wanted so far may come with a record, in that order. */
void mill_fields_expect(struct mill_fields *f, uint32_t names_hash);
/* Like mill_fields_read. The cell's `known` is the size of the parsed fields before its text. */
void mill_fields_take(struct mill_fields *f, const struct mill_cell *record);

#pragma GCC visibility pop
