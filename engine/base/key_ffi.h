/*
 * What C and Lua share for keys, whose bytes data/key.h describes. It belongs to tidemill_ffi.h,
 * and follows its rules.
 */

struct buffer;

/* Append one encoded key, or one element of an array key. */
void mill_key_boolean(struct buffer *b, bool v);
bool mill_key_number(struct buffer *b, double v); /* false: NaN */
void mill_key_int64(struct buffer *b, int64_t v);
void mill_key_uint64(struct buffer *b, uint64_t v);
void mill_key_string(struct buffer *b, const char *s, size_t size);
void mill_key_element_string(struct buffer *b, const char *s, size_t size);
void mill_key_array_begin(struct buffer *b);
void mill_key_array_end(struct buffer *b);

/* The number that an encoded key is. NaN if it is anything else, or an integer beyond 2^53. */
double mill_key_as_number(const char *key, size_t size);
