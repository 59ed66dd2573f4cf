#include "connectors/postgres/query_text.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>

#include "base/memory.h"

#define DIGITS      "0123456789"
#define UUID_DIGITS 32

/* --- tokens, as PostgreSQL reads them with standard_conforming_strings. Each function returns the
 * end of a token, or of the text. --- */

static bool begins_name(char c)
{
    return !isascii(c) || isalpha((unsigned char)c) || c == '_';
}

static const char *skip_name(const char *at, bool takes_dollar)
{
    while (begins_name(*at) || isdigit((unsigned char)*at) || (takes_dollar && *at == '$')) {
        at++;
    }
    return at;
}

static const char *skip_quoted(const char *at, bool has_escapes)
{
    char quote = *at++;
    for (; *at != '\0'; at++) {
        if ((has_escapes && *at == '\\' && at[1] != '\0') || (*at == quote && at[1] == quote)) {
            at++;
        } else if (*at == quote) {
            return at + 1;
        }
    }
    return at;
}

/* Comments nest. */
static const char *skip_comment(const char *at)
{
    size_t depth = 0;
    do {
        bool opens = at[0] == '/' && at[1] == '*';
        bool closes = at[0] == '*' && at[1] == '/';
        depth = depth + opens - closes;
        at += opens || closes ? 2 : 1;
    } while (depth > 0 && *at != '\0');
    return at;
}

/* A parameter, or $tag$a string$tag$. */
static const char *skip_dollar(const char *at)
{
    if (isdigit((unsigned char)at[1])) {
        return at + 1 + strspn(at + 1, DIGITS);
    }
    const char *last = skip_name(at + 1, false);
    if (*last != '$') {
        return at + 1;
    }
    OWNED char *tag = memory_copy(at, (size_t)(last + 1 - at));
    const char *end = strstr(last + 1, tag);
    return end == NULL ? at + strlen(at) : end + strlen(tag);
}

static const char *skip_token(const char *at)
{
    if (*at == '\'' || *at == '"') {
        return skip_quoted(at, false);
    }
    if ((*at == 'E' || *at == 'e') && at[1] == '\'') {
        return skip_quoted(at + 1, true);
    }
    if (at[0] == '-' && at[1] == '-') {
        return at + strcspn(at, "\r\n");
    }
    if (at[0] == '/' && at[1] == '*') {
        return skip_comment(at);
    }
    return *at == '$' ? skip_dollar(at) : begins_name(*at) ? skip_name(at, true) : at + 1;
}

/* --- the statement --- */

static void add_query(const char *at, const struct texts *types, struct buffer *sql)
{
    for (const char *end = NULL; *at != '\0'; at = end) {
        end = skip_token(at);
        unsigned long n =
            *at == '$' && isdigit((unsigned char)at[1]) ? strtoul(at + 1, NULL, 10) : 0;
        if (n >= 1 && n <= types->count) {
            (void)!buffer_printf(sql, "(tidemill_keys.tidemill_%lu::%s)", n, types->items[n - 1]);
        } else {
            (void)!buffer_append(sql, *at == ';' ? " " : at, (size_t)(end - at));
        }
    }
    (void)!buffer_append_text(sql, "\n"); /* the query may end in a comment */
}

static void add_keys(uint32_t count, struct buffer *sql)
{
    for (uint32_t i = 1; i <= count; i++) {
        (void)!buffer_printf(sql, "%s$%u::text[]", i == 1 ? " FROM unnest(" : ", ", i);
    }
    (void)!buffer_append_text(sql, ") WITH ORDINALITY tidemill_keys(");
    for (uint32_t i = 1; i <= count; i++) {
        (void)!buffer_printf(sql, "tidemill_%u, ", i);
    }
    (void)!buffer_append_text(sql, "tidemill_number)");
}

/* LATERAL without a LIMIT leaves the planner its choice: the index for each key, or one scan of a
 * table without an index. */
char *query_text_for_many(const char *query, const struct texts *types, bool has_all_rows)
{
    OWNED_BUFFER sql = {.max = SIZE_MAX / 2};
    (void)!buffer_append_text(&sql, "SELECT tidemill_keys.tidemill_number, ");
    if (has_all_rows) {
        (void)!buffer_append_text(&sql, "(SELECT json_agg(q.*) FROM (");
        add_query(query, types, &sql);
        (void)!buffer_append_text(&sql, ") q)");
        add_keys(types->count, &sql);
    } else {
        (void)!buffer_append_text(&sql, "row_to_json(q.*)");
        add_keys(types->count, &sql);
        (void)!buffer_append_text(&sql, ", LATERAL (");
        add_query(query, types, &sql);
        (void)!buffer_append_text(&sql, ") q");
    }
    return memory_copy(sql.data, sql.size);
}

/* --- values --- */

static bool is_integer(struct slice text, long long max)
{
    OWNED char *digits = memory_copy(text.data, text.size);
    char *end = NULL;
    errno = 0;
    long long value = strtoll(digits, &end, 10);
    return end != digits && end[strspn(end, " \t\r\n")] == '\0' && errno == 0 && value <= max &&
           value >= -max - 1;
}

static bool may_be_uuid(struct slice text)
{
    size_t digits = 0;
    for (size_t i = 0; i < text.size; i++) {
        if (isxdigit((unsigned char)text.data[i])) {
            digits++;
        } else if (strchr("{-}", text.data[i]) == NULL) {
            return false;
        }
    }
    return digits == UUID_DIGITS;
}

bool query_text_may_be(const char *type, struct slice text)
{
    long long max = strcmp(type, "smallint") == 0  ? INT16_MAX
                    : strcmp(type, "integer") == 0 ? INT32_MAX
                    : strcmp(type, "bigint") == 0  ? INT64_MAX
                                                   : 0;
    text.data = text.size == 0 ? "" : text.data;
    if (!text_is_utf8(text.data, text.size)) {
        return false;
    }
    return max > 0 ? is_integer(text, max) : strcmp(type, "uuid") != 0 || may_be_uuid(text);
}
