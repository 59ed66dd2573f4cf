#include "command/waiting_letters.h"

#include <inttypes.h>
#include <string.h>

#include <lauxlib.h>

#include "base/limits.h"
#include "command/outcome.h"
#include "job/past/journal.h"
#include "job/past/script.h"
#include "job/start/letter_files.h"
#include "pipeline/flow/reasons.h"
#include "pipeline/format/letters/letter.h"
#include "pipeline/script/values.h"

#define LABELS_MAX 200 /* further operators count as one */

struct tally {
    struct arena arena;
    struct texts labels; /* a reason's operator_id is an index into these */
    struct reasons reasons;
};

static uint32_t number_of(struct tally *s, const char *label)
{
    label = s->labels.count >= LABELS_MAX ? "other operators" : label;
    for (uint32_t i = 0; i < s->labels.count; i++) {
        if (strcmp(s->labels.items[i], label) == 0) {
            return i;
        }
    }
    texts_add(&s->labels, memory_text(label));
    return s->labels.count - 1;
}

static void count_line(struct tally *s, struct slice line)
{
    struct letter l;
    arena_reset(&s->arena);
    if (!letter_read(line, &s->arena, &l)) {
        l = (struct letter){.label = "other lines", .reason = "they are not dead letters"};
    }
    bool is_unread = strcmp(l.label, "reading") == 0 && l.source != NULL;
    uint32_t number = number_of(s, is_unread ? l.source : l.label);
    struct reason *first = reasons_count(&s->reasons, REASON_DEAD_LETTER, number, l.reason, NULL);
    if (first != NULL && l.key.size > 0) {
        first->first.name = text_format("key %.*s", (int)l.key.size, l.key.data);
    } else if (first != NULL && l.partition != NULL) {
        first->first.name = text_format("%s, offset %" PRIu64, l.partition, l.offset);
    }
}

static int count_file(struct tally *s, const char *path, struct error *e)
{
    OWNED_BUFFER lines = {.max = (size_t)4 * LIMIT_RECORD_BYTES_MAX};
    uint64_t offset = 0;
    int rc = 0;
    do {
        buffer_clear(&lines);
        rc = letter_files_read(&disk_real, path, &offset, MIB, &lines, e);
        struct slice line;
        for (struct slice rest = buffer_slice(&lines); rc == 0 && letter_next_line(&rest, &line);) {
            count_line(s, line);
        }
    } while (rc == 0 && lines.size > 0);
    return rc == MILL_ENOENT ? 0 : rc; /* a retry has taken the file */
}

static void push_summary(lua_State *L, const struct tally *s)
{
    lua_createtable(L, (int)s->reasons.count, 0);
    for (uint32_t i = 0; i < s->reasons.count; i++) {
        const struct reason *r = &s->reasons.items[i];
        lua_createtable(L, 0, 4);
        values_set_text(L, "operator", s->labels.items[r->operator_id]);
        values_set_text(L, "reason", r->text);
        values_set_text(L, "place", r->first.name);
        values_set_number(L, "count", (double)r->count);
        lua_rawseti(L, -2, (int)i + 1);
    }
}

int waiting_letters_from_lua(lua_State *L)
{
    const char *data = luaL_checkstring(L, 1);
    OWNED char *folder = text_path(data, "dead_letters");
    struct data_folder d = {.disk = disk_real, .dead_letters = folder};
    struct tally s = {.labels = {0}};
    struct texts names = {0};
    struct error e = {0};
    uint32_t others = 0;
    int rc = data_folder_check(data, &e);
    rc = rc == 0 ? letter_files_list(&d, &names, &others, &e) : rc;
    for (uint32_t i = 0; i < names.count && rc == 0; i++) {
        OWNED char *path = text_path(folder, names.items[i]);
        rc = count_file(&s, path, &e);
    }
    if (rc == 0) {
        push_summary(L, &s);
    }
    texts_clear(&names);
    texts_clear(&s.labels);
    reasons_deinit(&s.reasons);
    arena_deinit(&s.arena);
    return rc == 0 ? 1 : outcome_push_failure(L, rc, &e);
}

int waiting_letters_job_folder(lua_State *L)
{
    const char *data = luaL_checkstring(L, 1);
    struct error e = {0};
    struct past_script script;
    struct past_batch last;
    past_batch_init(&last);
    bool is_known =
        journal_last(data, &last, &e) == 1 && past_script_read(data, last.script, &script, &e) == 0;
    past_batch_deinit(&last);
    if (!is_known) {
        return 0;
    }
    lua_pushstring(L, script.folder);
    past_script_deinit(&script);
    return 1;
}
