#include "connectors/files/source/asked_names.h"

#include <search.h>
#include <string.h>

#include "base/check.h"
#include "base/memory.h"

#define DRAINS_MAX 3 /* so that a round ends, however fast files come */

/* An overflow costs a listing of all folders. If writers cause one again and again, watches report
 * only one change for a while. Each round takes one point off. */
#define OVERFLOW_POINTS 4
#define BUSY_POINTS     8
#define BUSY_ROUNDS     600

static int compare_asked(const void *a, const void *b)
{
    return strcmp(a, b);
}

static void keep_text(void *text)
{
    (void)text;
}

static void clear_round(struct asked_names *n)
{
    tdestroy(n->set, keep_text);
    n->set = NULL;
    texts_clear(&n->now);
    n->next = n->drains = 0;
}

void asked_names_clear(struct asked_names *n)
{
    clear_round(n);
    texts_clear(&n->later);
}

void asked_names_begin_round(struct asked_names *n)
{
    clear_round(n);
    for (uint32_t i = 0; i < n->later.count; i++) {
        asked_names_add(n, n->later.items[i]);
    }
    texts_clear(&n->later);
    n->overflow_points -= n->overflow_points > 0;
    n->busy_rounds -= n->busy_rounds > 0;
}

void asked_names_add(struct asked_names *n, const char *name)
{
    if (tfind(name, &n->set, compare_asked) == NULL) {
        texts_add(&n->now, memory_text(name));
        check(tsearch(n->now.items[n->now.count - 1], &n->set, compare_asked) != NULL);
    }
}

void asked_names_report(struct asked_names *n, const char *name)
{
    if (n->drains > 0) {
        texts_add(&n->later, memory_text(name));
    }
    if (n->drains <= DRAINS_MAX) {
        asked_names_add(n, name);
    }
}

void asked_names_note_overflow(struct asked_names *n)
{
    n->overflow_points += OVERFLOW_POINTS;
    if (n->overflow_points >= BUSY_POINTS) {
        n->overflow_points = 0;
        n->busy_rounds = BUSY_ROUNDS;
    }
}

const char *asked_names_next(struct asked_names *n)
{
    return n->next < n->now.count ? n->now.items[n->next++] : NULL;
}
