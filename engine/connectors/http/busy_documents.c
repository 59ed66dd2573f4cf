#include "connectors/http/busy_documents.h"

#include <stdio.h>

#include "base/hash.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/wait_clock.h"
#include "pipeline/output/outbox_rows.h"

#define HELD_MAX 100     /* documents; each may cost a request in each round */
#define STUCK_US 3000000 /* an overloaded server should get a pause, and no further batches */
#define ROUND_MS 1000

void busy_documents_begin(struct busy_documents *b)
{
    memory_free(b->waiting);
    b->waiting = NULL;
    b->since_us = 0;
}

static void let_wait(struct busy_documents *b, const struct request *r, uint64_t row,
                     uint8_t *skipped)
{
    if (b->waiting == NULL) {
        b->waiting = memory_zero(r->publication.manifest->row_count / 8 + 1, 1);
    }
    row_set_add(b->waiting, row);
    row_set_add(skipped, row);
}

bool busy_documents_hold_back(struct busy_documents *b, struct request *r, uint8_t *skipped)
{
    bool has_found = false;
    for (size_t i = 0; b->held.count > 0 && i < r->body.row_count; i++) {
        struct slice id = request_id_of(r, r->numbers[i]);
        if (id.size > 0 && held_keys_has(&b->held, hash_bytes(id.data, id.size))) {
            let_wait(b, r, r->numbers[i], skipped);
            has_found = true;
        }
    }
    return has_found;
}

/* A row without a key is a document of its own. */
static uint64_t key_of(struct request *r, uint64_t row)
{
    struct slice id = request_id_of(r, row);
    return id.size > 0 ? hash_bytes(id.data, id.size)
                       : hash_bytes_seeded(&row, sizeof row, r->publication.manifest->epoch);
}

static bool has_held_lately(const struct busy_documents *b)
{
    return b->held.count > 0 || b->held.count_before > 0;
}

bool busy_documents_put_off(struct busy_documents *b, struct request *r,
                            const struct bulk_item *items, uint8_t *skipped,
                            const struct error *why)
{
    size_t count = b->held.count;
    for (size_t i = 0; i < r->body.row_count; i++) {
        count += items[i].outcome == BULK_BUSY;
    }
    b->since_us = b->since_us == 0 ? wait_clock_us() : b->since_us;
    if (count > HELD_MAX || (!has_held_lately(b) && wait_clock_us() - b->since_us < STUCK_US)) {
        return false;
    }
    for (size_t i = 0; i < r->body.row_count; i++) {
        if (items[i].outcome == BULK_BUSY) {
            held_keys_add(&b->held, key_of(r, r->numbers[i]));
            let_wait(b, r, r->numbers[i], skipped);
        }
    }
    snprintf(b->rest.reason, sizeof b->rest.reason, "%.500s", why->message);
    const char *label = r->publication.output->graph->label;
    OWNED char *topic = text_format("%s: busy documents", label);
    log_warn_once(topic, "%s: %s; these rows wait in the data directory, and the others go on",
                  label, b->rest.reason);
    return true;
}

void busy_documents_end(struct busy_documents *b, const struct manifest *m, const uint8_t *skipped)
{
    if (!has_held_lately(b) && m->left.size == 0) {
        return;
    }
    size_t size = m->row_count / 8 + 1;
    OWNED uint8_t *settled = memory_alloc(size);
    for (size_t i = 0; i < size; i++) {
        settled[i] = (uint8_t)(skipped[i] & ~(b->waiting == NULL ? 0 : b->waiting[i]));
    }
    round_note_settled(&b->rest, m, settled);
    b->rest.ends_round = b->rest.is_retry && held_keys_are_as_before(&b->held);
    b->rest.pause_ms = ROUND_MS;
}

void busy_documents_deinit(struct busy_documents *b)
{
    memory_free(b->waiting);
    buffer_deinit(&b->rest.left);
}
