/*
 * mill.regex, on PCRE2. The contracts are in base/text_ffi.h.
 *
 * The limit on backtracking. PCRE2's own limit starts again at each position of the text, and does
 * not count the bytes that a repeat runs over. So a search in a long text could take hours within
 * that limit, and no deadline stops a function of C. An expression therefore has two forms:
 *
 *     plain     for short texts; each position gets an equal share of the steps
 *     counted   calls back before each item, and so counts the steps of the whole search. It is for
 *               long texts, and decides whenever the plain form gives up
 *
 * Text that is not UTF-8 is searched in a copy, in which each wrong byte is one ASCII character.
 * PCRE2's mode for such text lets nothing match those bytes: (.*) would silently end at the first
 * such byte.
 */
#define PCRE2_CODE_UNIT_WIDTH 8
#include <ctype.h>
#include <pcre2.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/ffi.h"
#include "base/limits.h"
#include "base/machine/library.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/text_ffi.h"
#include "pipeline/data/utf8.h"

#define SHORT_BYTES    2048       /* of a text for the plain form */
#define STEPS_PER_BYTE 20         /* on top of steps_max, so that length alone fails no search */
#define BYTES_PER_STEP 16         /* that a repeat runs over */
#define STACK_BYTES    (64 * MIB) /* for backtracking; only used pages take memory */
#define RANGES_BYTES   (128 * MIB)
#define KEPT_BYTES     MIB /* of a buffer, between searches */
#define SUBSTITUTE     '\x1a'

/* clang-format off */
#define PCRE_FUNCTIONS(X, p)                                                                       \
    X(p, compile_8) X(p, code_free_8) X(p, jit_compile_8) X(p, pattern_info_8) X(p, match_8)       \
    X(p, get_error_message_8) X(p, match_data_create_8) X(p, match_data_free_8)                    \
    X(p, get_ovector_pointer_8) X(p, match_context_create_8) X(p, match_context_free_8)            \
    X(p, set_match_limit_8) X(p, set_heap_limit_8) X(p, set_callout_8) X(p, jit_stack_create_8)    \
    X(p, jit_stack_assign_8) X(p, jit_stack_free_8)
/* clang-format on */

static struct {
    PCRE_FUNCTIONS(LIBRARY_POINTER, pcre2_)
} pcre;

static const char *const function_names[] = {PCRE_FUNCTIONS(LIBRARY_NAME, pcre2_) NULL};
static struct library library = {.file = "libpcre2-8.so.0",
                                 .package = "libpcre2-8-0",
                                 .names = function_names,
                                 .functions = &pcre};

struct mill_regex {
    pcre2_code *plain;
    pcre2_code *counted; /* made when it is first needed; `plain` if it would be too large */
    pcre2_match_data *match;
    char *pattern;
    size_t size;
    uint32_t options;
    uint32_t steps_max;
    uint32_t groups;
    const char **names; /* by group; they point into `plain` */
};

struct mill_matcher {
    pcre2_match_context *context;
    pcre2_jit_stack *stack;
    struct buffer ranges; /* of struct mill_range */
    struct buffer copy;   /* of a text that is not UTF-8 */
    size_t text_size;     /* of the last search */
    int64_t left;         /* of the counted search, in steps times BYTES_PER_STEP */
    size_t position;      /* at its last step */
};

/* --- expressions --- */

static pcre2_code *compile(const struct mill_regex *r, uint32_t more, int *reason, size_t *place)
{
    pcre2_code *code =
        pcre.compile_8((PCRE2_SPTR)r->pattern, r->size, r->options | more, reason, place, NULL);
    if (code != NULL) {
        (void)pcre.jit_compile_8(code, PCRE2_JIT_COMPLETE); /* else PCRE2 interprets it */
    }
    return code;
}

static void find_names(struct mill_regex *r)
{
    uint32_t count = 0;
    uint32_t entry_size = 0;
    const uint8_t *entry = NULL;
    pcre.pattern_info_8(r->plain, PCRE2_INFO_NAMECOUNT, &count);
    pcre.pattern_info_8(r->plain, PCRE2_INFO_NAMEENTRYSIZE, &entry_size);
    pcre.pattern_info_8(r->plain, PCRE2_INFO_NAMETABLE, &entry);
    r->names = memory_zero(r->groups + 1, sizeof *r->names);
    for (; count > 0; count--, entry += entry_size) {
        r->names[entry[0] << 8 | entry[1]] = (const char *)entry + 2;
    }
}

struct mill_regex *mill_regex_create(const char *pattern, size_t size, uint32_t flags,
                                     uint32_t steps_max, int32_t *place, struct buffer *into)
{
    struct error e;
    buffer_clear(into);
    *place = -1;
    if (library_load(&library, &e) != 0) {
        (void)!buffer_append_text(into, e.message);
        return NULL;
    }
    struct mill_regex *r = memory_alloc(sizeof *r);
    *r = (struct mill_regex){
        .pattern = memory_copy(pattern, size),
        .size = size,
        .options = PCRE2_DUPNAMES | (flags & MILL_REGEX_IGNORE_CASE ? PCRE2_CASELESS : 0) |
                   (flags & MILL_REGEX_BYTES ? PCRE2_NEVER_UTF : PCRE2_UTF) |
                   PCRE2_NEVER_BACKSLASH_C,
        .steps_max = steps_max,
    };
    int reason = 0;
    size_t offset = 0;
    r->plain = compile(r, 0, &reason, &offset);
    if (r->plain == NULL) {
        PCRE2_UCHAR message[256];
        pcre.get_error_message_8(reason, message, sizeof message);
        (void)!buffer_append_text(into, (const char *)message);
        *place = (int32_t)offset;
        mill_regex_destroy(r);
        return NULL;
    }
    pcre.pattern_info_8(r->plain, PCRE2_INFO_CAPTURECOUNT, &r->groups);
    find_names(r);
    r->match = pcre.match_data_create_8(r->groups + 1, NULL);
    if (r->match == NULL) {
        memory_end(r->groups);
    }
    return r;
}

void mill_regex_destroy(struct mill_regex *r)
{
    if (r->counted != r->plain) {
        pcre.code_free_8(r->counted);
    }
    pcre.code_free_8(r->plain);
    pcre.match_data_free_8(r->match);
    memory_free(r->names);
    memory_free(r->pattern);
    memory_free(r);
}

uint32_t mill_regex_groups(const struct mill_regex *r)
{
    return r->groups;
}

const char *mill_regex_name(const struct mill_regex *r, uint32_t group)
{
    check(group <= r->groups);
    return r->names[group];
}

/* --- searches --- */

static int count_step(pcre2_callout_block *step, void *matcher)
{
    struct mill_matcher *m = matcher;
    size_t at = step->current_position;
    m->left -= BYTES_PER_STEP + (int64_t)(at > m->position ? at - m->position : 0);
    m->position = at;
    return m->left < 0 ? PCRE2_ERROR_MATCHLIMIT : 0;
}

struct mill_matcher *mill_matcher_create(void)
{
    struct mill_matcher *m = memory_zero(1, sizeof *m);
    m->context = pcre.match_context_create_8(NULL);
    if (m->context == NULL) {
        memory_end(sizeof *m);
    }
    m->stack = pcre.jit_stack_create_8(32 * KIB, STACK_BYTES, NULL);
    pcre.jit_stack_assign_8(m->context, NULL, m->stack);
    pcre.set_heap_limit_8(m->context, STACK_BYTES / KIB);
    pcre.set_callout_8(m->context, count_step, m);
    m->ranges.max = m->copy.max = RANGES_BYTES;
    return m;
}

void mill_matcher_destroy(struct mill_matcher *m)
{
    pcre.jit_stack_free_8(m->stack);
    pcre.match_context_free_8(m->context);
    buffer_deinit(&m->ranges);
    buffer_deinit(&m->copy);
    memory_free(m);
}

const struct mill_range *mill_matcher_ranges(const struct mill_matcher *m)
{
    return (const struct mill_range *)(const void *)m->ranges.data;
}

/* @return the text to search, with the same offsets; NULL if it is too large */
static const char *make_valid(struct mill_matcher *m, const char *s, size_t size)
{
    if (utf8_is_valid(s, size)) {
        return s;
    }
    buffer_trim(&m->copy, KEPT_BYTES);
    if (buffer_append(&m->copy, s, size) != 0) {
        return NULL;
    }
    for (size_t at = 0; at < size;) {
        size_t taken = (uint8_t)s[at] < 0x80 ? 1 : text_character(s + at, size - at);
        if (taken == 0) {
            m->copy.data[at++] = SUBSTITUTE;
        }
        at += taken;
    }
    return m->copy.data;
}

static void add_ranges(const struct mill_regex *r, struct mill_matcher *m, const size_t *offsets,
                       size_t set)
{
    for (size_t i = 0; i <= r->groups; i++) {
        struct mill_range range = {.from = 1, .to = 0};
        if (i < set && offsets[2 * i] != PCRE2_UNSET) {
            range = (struct mill_range){(uint32_t)offsets[2 * i], (uint32_t)offsets[2 * i + 1]};
        }
        (void)!buffer_append(&m->ranges, &range, sizeof range);
    }
}

static int32_t failure_of(int rc)
{
    return rc == PCRE2_ERROR_MATCHLIMIT    ? MILL_REGEX_STEPS
           : rc == PCRE2_ERROR_RECURSELOOP ? MILL_REGEX_ENDLESS
                                           : MILL_REGEX_MEMORY;
}

static int32_t find_all(const struct mill_regex *r, const pcre2_code *code, struct mill_matcher *m,
                        struct slice text, uint32_t most)
{
    const size_t *offsets = pcre.get_ovector_pointer_8(r->match);
    uint32_t count = 0;
    uint32_t options = 0;
    m->left = ((int64_t)r->steps_max + STEPS_PER_BYTE * (int64_t)text.size) * BYTES_PER_STEP;
    m->position = 0;
    m->text_size = text.size;
    buffer_trim(&m->ranges, KEPT_BYTES);
    for (size_t at = 0; count < most; count++, at = offsets[1]) {
        int rc = pcre.match_8(code, (PCRE2_SPTR)text.data, text.size, at,
                              options | PCRE2_NO_UTF_CHECK, r->match, m->context);
        if (rc < 0) {
            return rc == PCRE2_ERROR_NOMATCH ? (int32_t)count : failure_of(rc);
        }
        add_ranges(r, m, offsets, (size_t)rc);
        if (m->ranges.failed) {
            return MILL_REGEX_TOO_LARGE;
        }
        options = offsets[0] >= offsets[1] ? PCRE2_NOTEMPTY_ATSTART : 0;
    }
    return (int32_t)count;
}

int32_t mill_regex_search(struct mill_regex *r, struct mill_matcher *m, const char *s, size_t size,
                          uint32_t most)
{
    struct slice text = {r->options & PCRE2_UTF ? make_valid(m, s, size) : s, size};
    if (text.data == NULL || size > INT32_MAX) {
        return MILL_REGEX_TOO_LARGE;
    }
    if (size <= SHORT_BYTES) {
        pcre.set_match_limit_8(m->context, r->steps_max / ((uint32_t)size + 1) + 1);
        int32_t count = find_all(r, r->plain, m, text, most);
        if (count != MILL_REGEX_STEPS) {
            return count;
        }
    }
    if (r->counted == NULL) {
        r->counted = compile(r, PCRE2_AUTO_CALLOUT, &(int){0}, &(size_t){0});
        r->counted = r->counted != NULL ? r->counted : r->plain;
    }
    pcre.set_match_limit_8(m->context, r->counted == r->plain ? r->steps_max : UINT32_MAX);
    return find_all(r, r->counted, m, text, most);
}

/* --- replacing --- */

/* Takes the name or number after a $ off a replacement. @return empty if the $ has neither */
static struct slice take_reference(struct slice *rest)
{
    bool has_braces = rest->size > 0 && rest->data[0] == '{';
    struct slice name = {rest->data + has_braces, 0};
    size_t room = rest->size - has_braces;
    while (name.size < room &&
           (has_braces ? name.data[name.size] != '}' : isdigit((uint8_t)name.data[name.size]))) {
        name.size++;
    }
    if (has_braces && name.size == room) {
        return (struct slice){NULL, 0};
    }
    size_t taken = name.size + (has_braces ? 2 : 0);
    *rest = slice_after(*rest, taken);
    return name;
}

/*
 * Finds a group by number or name. Of several groups with one name, it prefers the first that took
 * part in the match. @return -1 if there is no such group
 */
static int32_t find_group(const struct mill_regex *r, struct slice name,
                          const struct mill_range *ranges)
{
    uint32_t number = 0;
    size_t digits = 0;
    for (; digits < name.size && number <= r->groups && isdigit((uint8_t)name.data[digits]);
         digits++) {
        number = 10 * number + (uint32_t)(name.data[digits] - '0');
    }
    if (digits == name.size) {
        return digits > 0 && number <= r->groups ? (int32_t)number : -1;
    }
    int32_t found = -1;
    for (uint32_t i = r->groups; i > 0; i--) {
        bool took_part = ranges != NULL && ranges[i].from <= ranges[i].to;
        if (r->names[i] != NULL && slice_is(name, r->names[i]) && (found < 0 || took_part)) {
            found = (int32_t)i;
        }
    }
    return found;
}

/* @param ranges  of the match; NULL: only check `with`  @return false if `with` is invalid */
static bool add_replacement(const struct mill_regex *r, const char *s,
                            const struct mill_range *ranges, struct slice with, struct buffer *into)
{
    const char *dollar = NULL;
    while ((dollar = memchr(with.data, '$', with.size)) != NULL) {
        size_t before = (size_t)(dollar - with.data);
        size_t doubled = before + 1 < with.size && dollar[1] == '$';
        (void)!buffer_append(into, with.data, before + doubled);
        with = (struct slice){dollar + 1 + doubled, with.size - before - 1 - doubled};
        if (doubled) {
            continue;
        }
        int32_t group = find_group(r, take_reference(&with), ranges);
        if (group < 0) {
            return false;
        }
        if (ranges != NULL && ranges[group].from < ranges[group].to) {
            (void)!buffer_append(into, s + ranges[group].from,
                                 ranges[group].to - ranges[group].from);
        }
    }
    (void)!buffer_append(into, with.data, with.size);
    return true;
}

int32_t mill_regex_replace(const struct mill_regex *r, const struct mill_matcher *m, const char *s,
                           const char *with, size_t with_size, struct buffer *into)
{
    struct slice replacement = {with, with_size};
    const struct mill_range *ranges = mill_matcher_ranges(m);
    size_t count = m->ranges.size / sizeof *ranges / (r->groups + 1);
    buffer_clear(into);
    if (count == 0) {
        return add_replacement(r, s, NULL, replacement, into) ? 0 : MILL_REGEX_REPLACEMENT;
    }
    size_t at = 0;
    for (; count > 0 && !into->failed; count--, ranges += r->groups + 1) {
        (void)!buffer_append(into, s + at, ranges->from > at ? ranges->from - at : 0);
        if (!add_replacement(r, s, ranges, replacement, into)) {
            return MILL_REGEX_REPLACEMENT;
        }
        at = ranges->to;
    }
    (void)!buffer_append(into, s + at, m->text_size - at);
    return into->failed ? MILL_REGEX_TOO_LARGE : 0;
}
