#include "change/fork/timeline.h"

#include <inttypes.h>

#include "base/text.h"
#include "job/past/journal.h"
#include "job/past/script.h"
#include "pipeline/data/pack.h"

struct timeline {
    const struct span *span;
    struct buffer *entries;

    /* The script that runs. Its entry is written when its end is known, before its events. */
    uint64_t name;
    struct past_script script;
    struct span_batch from;
    struct buffer events;
};

static void begin_entry(struct buffer *b, const char *kind, struct span_batch at, uint32_t more)
{
    pack_map(b, 3 + more);
    pack_text(b, "kind", kind);
    pack_number(b, "batch", (double)at.number);
    pack_number(b, "time", (double)at.time_ms);
}

static void pack_values(struct buffer *b, const char *name, const struct named_texts *values)
{
    pack_name(b, name);
    pack_map(b, values->count);
    for (uint32_t i = 0; i < values->count; i++) {
        pack_text(b, values->items[i].name, values->items[i].text);
    }
}

/* Write the script's entry and its events. @param to  its last batch; 0: it still runs */
static void end_script(struct timeline *t, uint64_t to)
{
    const struct source_text *text = &t->script.text;
    struct buffer *b = t->entries;
    OWNED char *hash = text_format("%016" PRIx64, source_text_hash(text));
    begin_entry(b, "script", t->from, to > 0 ? 5 : 4);
    pack_text(b, "path", text->canonical);
    pack_text(b, "hash", hash);
    pack_values(b, "set", &text->args);
    pack_values(b, "option", &text->overrides);
    if (to > 0) {
        pack_number(b, "to", (double)to);
    }
    b->failed |= buffer_append(b, t->events.data, t->events.size) != 0 || t->events.failed;
    buffer_clear(&t->events);
}

static int follow_script(struct timeline *t, const struct past_batch *b, struct error *e)
{
    struct past_script next;
    int rc = past_script_read(t->span->folder, b->script, &next, e);
    if (rc != 0) {
        return rc;
    }
    bool is_same = t->name != 0 &&
                   source_text_hash(&next.text) == source_text_hash(&t->script.text) &&
                   source_text_has_values_of(&next.text, &t->script.text);
    if (!is_same && t->name != 0) {
        end_script(t, b->number > t->from.number ? b->number - 1 : t->from.number);
    }
    if (!is_same) {
        t->from = span_batch_of(b);
    }
    past_script_deinit(&t->script);
    t->script = next;
    t->name = b->script;
    return 0;
}

static void add_event(struct timeline *t, const struct past_batch *b, const char *kind,
                      struct slice text)
{
    begin_entry(&t->events, kind, span_batch_of(b), 1);
    pack_slice(&t->events, "text", text);
}

/* Add an event for an override, whose bytes are like "--drop-state\0name\0". */
static void add_choice(struct timeline *t, const struct past_batch *b, struct slice bytes)
{
    OWNED char *text = memory_copy(bytes.data, bytes.size);
    size_t size = strlen(text);
    if (size + 1 < bytes.size) {
        text[size] = ' ';
        add_event(t, b, "choice", slice_of(text));
    }
}

static char *describe(const struct past_batch *b, const struct past_section *s)
{
    if (s->kind == PAST_REPAIR && past_find(b, PAST_REBUILD, 0).data != NULL) {
        return text_format("rebuilt: the states that this script has changed, from batch %" PRIu64
                           " on",
                           bytes_get_u64(s->bytes.data));
    }
    if (s->kind == PAST_REPAIR && s->bytes.size >= sizeof(uint64_t)) {
        return text_format("repaired: as if this script had run since batch %" PRIu64,
                           bytes_get_u64(s->bytes.data));
    }
    return memory_text(s->kind == PAST_EDIT ? "the state was edited" : "dead letters were retried");
}

static void add_events(struct timeline *t, const struct past_batch *b)
{
    struct past_section s;
    uint32_t said = 0; /* a bit for each kind */
    for (size_t at = 0; past_next_section(b, &at, &s);) {
        const char *kind = s.kind == PAST_EDIT     ? "edit"
                           : s.kind == PAST_RETRY  ? "retry"
                           : s.kind == PAST_REPAIR ? "repair"
                                                   : NULL;
        if (s.kind == PAST_OVERRIDE) {
            add_choice(t, b, s.bytes);
        } else if (kind != NULL && (said & 1u << s.kind) == 0) {
            OWNED char *plain = describe(b, &s);
            struct slice remark = past_find(b, PAST_REMARK, s.kind);
            add_event(t, b, kind, remark.data != NULL ? remark : slice_of(plain));
            said |= 1u << s.kind;
        }
    }
}

int timeline_write(const struct span *span, struct buffer *into, struct error *e)
{
    struct timeline t = {.span = span, .entries = into, .events = {.max = into->max}};
    size_t begin = into->size;
    OWNED_JOURNAL journal;
    const struct past_batch *b = NULL;
    journal_reader_open(&journal, span->folder, span->checkpoint + 1);
    int rc = 0;
    while (rc == 0 && journal.next <= span->linked && (rc = journal_next(&journal, &b, e)) == 1) {
        rc = b->script != t.name ? follow_script(&t, b, e) : 0;
        add_events(&t, b);
    }
    if (rc == 0 && t.name != 0) {
        end_script(&t, 0);
    }
    pack_array_from(into, begin);
    past_script_deinit(&t.script);
    buffer_deinit(&t.events);
    return rc;
}
