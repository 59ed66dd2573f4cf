/*
 * What C and Lua share for the tools for text of scripts: format/text/. It follows the rules of
 * tidemill_ffi.h. Only those files include it; LuaJIT skips the pragmas.
 *
 * A function with `into` replaces the contents of that buffer, whose `failed` the caller checks.
 * Each object belongs to one Lua state. @thread owner only
 */
#pragma once
#pragma GCC visibility push(default)

struct buffer;
struct mill_range;

/* --- regular expressions: regex.c --- */

struct mill_regex;
struct mill_matcher; /* the memory for searches, which all expressions of a Lua state share */

enum mill_regex_flag { MILL_REGEX_IGNORE_CASE = 1, MILL_REGEX_BYTES = 2 };
enum mill_regex_failure {
    MILL_REGEX_STEPS = -1,       /* the search needs more steps than it may take */
    MILL_REGEX_MEMORY = -2,      /* or more memory to go back with */
    MILL_REGEX_TOO_LARGE = -3,   /* the text or the result */
    MILL_REGEX_REPLACEMENT = -4, /* a $ in it is not followed by a group of the expression */
    MILL_REGEX_ENDLESS = -5      /* a group calls itself without moving on */
};

/* @param place  out, after a failure: bytes of the pattern before the mistake; -1: no place
 * @return NULL after a failure, and `into` says why. @owns the caller, until mill_regex_destroy */
struct mill_regex *mill_regex_create(const char *pattern, size_t size, uint32_t flags,
                                     uint32_t steps_max, int32_t *place, struct buffer *into);
void mill_regex_destroy(struct mill_regex *r);
uint32_t mill_regex_groups(const struct mill_regex *r);
/* @param group  from 1  @return NULL if the group has no name */
const char *mill_regex_name(const struct mill_regex *r, uint32_t group);

/* Call it only after an expression was made. @owns the caller, until mill_matcher_destroy */
struct mill_matcher *mill_matcher_create(void);
void mill_matcher_destroy(struct mill_matcher *m);
/* Return the ranges that the last search found: for each match its own range, then the range of
 * each group. For a group that did not match, `from` is above `to`. */
const struct mill_range *mill_matcher_ranges(const struct mill_matcher *m);

/* Find up to `most` matches, from left to right. @return how many, or an enum mill_regex_failure */
int32_t mill_regex_search(struct mill_regex *r, struct mill_matcher *m, const char *s, size_t size,
                          uint32_t most);
/* Replace the matches of the last search, which was in `s`. In `with`, $1, ${1} and ${name} are
 * groups, and $$ is a $. Without a match it only checks `with`. @return 0, or a failure */
int32_t mill_regex_replace(const struct mill_regex *r, const struct mill_matcher *m, const char *s,
                           const char *with, size_t with_size, struct buffer *into);

/* --- base64, hex and URLs: codings.c. A decoder returns false for a text of another form --- */

/* @param is_for_urls  with - and _, and without padding (RFC 4648, section 5) */
void mill_base64_encode(const char *s, size_t size, bool is_for_urls, struct buffer *into);
/* Takes both alphabets, with or without padding, and skips line ends. */
bool mill_base64_decode(const char *s, size_t size, struct buffer *into);
void mill_hex_encode(const char *s, size_t size, struct buffer *into);
bool mill_hex_decode(const char *s, size_t size, struct buffer *into);
void mill_url_encode(const char *s, size_t size, struct buffer *into);
/* A % without two hexadecimal digits stays. @param is_query  a + is a blank */
void mill_url_decode(const char *s, size_t size, bool is_query, struct buffer *into);
/* The query of a URL or a path; a text that is neither is a query itself.
 * @return the number of its parameters */
uint32_t mill_url_query(const char *s, size_t size, struct mill_range *query);
/* Take the first parameter off a query. @param ranges  in and out: the query; out: name, value */
bool mill_url_next(const char *s, struct mill_range *ranges);
/* The decoded value of the first parameter of a name. @return false: no such parameter */
bool mill_url_parameter(const char *s, size_t size, const char *name, size_t name_size,
                        struct buffer *into);

/* --- key=value pairs: formats/logs/logfmt.c --- */

/* @return the number of pairs; 0 if the text is not logfmt */
int32_t mill_logfmt_count(const char *s, size_t size);
/* Take the first pair off the text. @param ranges  in and out: the rest of the text; out: the key
 * @return false: the key stands alone */
bool mill_logfmt_next(const char *s, struct mill_range *ranges, struct buffer *into);

/* --- UTF-8 as Lua 5.3 reads it, which includes surrogates: characters.c --- */

/* @param next  out: the offset after the character  @return the code point at `at`; -1: invalid */
int32_t mill_utf8_decode(const char *s, size_t size, uint32_t at, uint32_t *next);
/* The characters that begin in [from, to). @return their number, or -1 - the offset of a bad
 * character */
int32_t mill_utf8_count(const char *s, size_t size, uint32_t from, uint32_t to);
/* As utf8.offset, with offsets from 0. @return -1: there is no such character */
int32_t mill_utf8_offset(const char *s, size_t size, double n, uint32_t at);
/* The columns that a text takes on a terminal: two for a wide character, one for any other. */
uint32_t mill_utf8_width(const char *s, size_t size);
/* @param bytes  out, room for 4  @return how many */
uint32_t mill_utf8_encode(uint32_t point, char *bytes);

/* --- SHA-256: digests.c. `digits` is out, with room for 64 --- */

struct mill_hmac;

/* Call it before the other functions. @return false: the library is missing, and `into` says so */
bool mill_digests_load(struct buffer *into);
void mill_sha256(const char *s, size_t size, char *digits);
/* @param has_secrets  the key is a C string with references (base/secret.h)
 * @return NULL if a secret has no value: see `into`. @owns the caller, until mill_hmac_destroy */
struct mill_hmac *mill_hmac_create(const char *key, size_t size, bool has_secrets,
                                   struct buffer *into);
void mill_hmac_destroy(struct mill_hmac *h);
void mill_hmac_sign(struct mill_hmac *h, const char *s, size_t size, char *digits);

/* --- sets of IP addresses: networks.c --- */

struct mill_networks;

/* @owns the caller, until mill_networks_destroy */
struct mill_networks *mill_networks_create(void);
void mill_networks_destroy(struct mill_networks *n);
/* Add "10.0.0.0/8", or one address. @return false: `into` says what is wrong with it */
bool mill_networks_add(struct mill_networks *n, const char *s, size_t size, struct buffer *into);
/* Call it after the last network was added. */
void mill_networks_finish(struct mill_networks *n);
/* @return 1 or 0; -1 if the text is not an address */
int32_t mill_networks_contain(const struct mill_networks *n, const char *s, size_t size);
/* Write the network of an address, such as "192.0.2.0/24". @return false: it is not an address */
bool mill_network_of(const char *s, size_t size, uint32_t v4_bits, uint32_t v6_bits,
                     struct buffer *into);

/* --- whether a row fits the columns of a CSV or Parquet file: format/table/table_check.c --- */

struct mill_table_check;

/* @param schema  a valid text of format/table/table_schema.h
 * @return NULL unless the schema is fully declared. @owns the caller, until
 * mill_table_check_destroy */
struct mill_table_check *mill_table_check_create(const char *schema, size_t size);
void mill_table_check_destroy(struct mill_table_check *c);
/* @return NULL, or why the row does not fit: borrowed until the next call */
const char *mill_table_check_row(struct mill_table_check *c, const char *row, size_t size);

#pragma GCC visibility pop
