#include "job/start/aggregate_changes.h"

#include <string.h>

#include "base/memory.h"
#include "base/text.h"

#define SHOWN(s) (int)(s).size, (s).data

struct aggregate {
    struct slice name; /* in quotes; empty if it is the operator's only one */
    struct slice kind;
    struct slice reads;
};

static struct slice take_until(const char **text, const char *ends)
{
    struct slice taken = {*text, strcspn(*text, ends)};
    *text += taken.size + ((*text)[taken.size] != '\0');
    return taken;
}

static bool take_aggregate(const char **text, struct aggregate *a)
{
    a->name = take_until(text, "\t");
    a->kind = take_until(text, "\t");
    a->reads = take_until(text, "\n");
    return a->reads.size > 0;
}

static bool find_aggregate(const char *text, struct slice name, struct aggregate *a)
{
    bool is_found = false;
    while (!is_found && take_aggregate(&text, a)) {
        is_found = slice_equal(a->name, name);
    }
    return is_found;
}

static bool begins(struct slice s, const char *text)
{
    return s.size >= strlen(text) && memcmp(s.data, text, strlen(text)) == 0;
}

/* Return `reads` without the hash of a function. */
static struct slice shown(struct slice reads)
{
    return begins(reads, "a function") ? (struct slice){reads.data, strlen("a function")} : reads;
}

static char *describe_reads(struct slice before, struct slice now)
{
    if (slice_equal(shown(before), shown(now))) {
        return memory_text("has another function");
    }
    return text_format("reads %.*s in place of %.*s", SHOWN(shown(now)), SHOWN(shown(before)));
}

/* @param before  NULL: the aggregate is new
 * @param open  what has values already, for the message
 * @return NULL: nothing has changed. @owns the caller */
static char *describe(const struct aggregate *before, const struct aggregate *now, const char *open)
{
    if (before == NULL) {
        return text_format("is new: in %s it counts only from the next batch on", open);
    }
    bool is_top = begins(now->kind, "top ");
    if (!slice_equal(before->kind, now->kind) && !is_top) {
        return text_format("is %.*s in place of %.*s, and begins again: in %s it counts only from "
                           "the next batch on",
                           SHOWN(now->kind), SHOWN(before->kind), open);
    }
    if (!slice_equal(before->reads, now->reads)) {
        OWNED char *how = describe_reads(before->reads, now->reads);
        return text_format("%s: %s mix the old values with the new; %s", how, open,
                           now->name.size > 0 ? "under another name it would begin again"
                                              : "to begin again, take the operator out for one "
                                                "run, with --drop-state");
    }
    if (!slice_equal(before->kind, now->kind)) {
        return text_format("is %.*s in place of %.*s: %s go on with the values that they kept",
                           SHOWN(now->kind), SHOWN(before->kind), open);
    }
    return NULL;
}

/* As describe, for an operator that takes rows back. A refresh rebuilds its aggregates. */
static char *describe_rebuilt(const struct aggregate *before, const struct aggregate *now)
{
    bool is_same = before != NULL && slice_equal(before->kind, now->kind) &&
                   slice_equal(before->reads, now->reads);
    return is_same ? NULL
                   : text_format("%s: it is computed from the rows that can still change",
                                 before == NULL ? "is new" : "has changed");
}

void aggregate_changes_describe(const struct identity *before, const struct identity *now,
                                const char *prefix, struct buffer *into)
{
    if (now->aggregates == NULL || before->aggregates == NULL || *before->aggregates == '\0') {
        return;
    }
    bool is_running = strncmp(now->kind, "running", strlen("running")) == 0;
    const char *text = now->aggregates;
    struct aggregate a;
    while (take_aggregate(&text, &a)) {
        struct aggregate old;
        bool is_known = find_aggregate(before->aggregates, a.name, &old);
        const struct aggregate *was = is_known ? &old : NULL;
        OWNED char *change =
            now->reads_changes ? describe_rebuilt(was, &a)
                               : describe(was, &a, is_running ? "running results" : "open windows");
        if (change != NULL) { /* a very long list is cut */
            (void)!buffer_printf(into, "%s%s: %.*s%s%s\n", prefix, now->identity, SHOWN(a.name),
                                 a.name.size > 0 ? " " : "", change);
        }
    }
}
