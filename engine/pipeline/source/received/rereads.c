#include "pipeline/source/received/rereads.h"

#include "base/memory.h"
#include "pipeline/state/meta.h"

static void add_name(struct texts *list, const char *name)
{
    for (uint32_t i = 0; i < list->count; i++) {
        if (strcmp(list->items[i], name) == 0) {
            return;
        }
    }
    texts_add(list, memory_text(name));
}

static void add_names(struct texts *list, const struct texts *names)
{
    for (uint32_t i = 0; i < names->count; i++) {
        add_name(list, names->items[i]);
    }
}

int rereads_open(struct rereads *r, struct receiver_log *log, struct store *store, uint16_t source,
                 struct error *e)
{
    OWNED_BUFFER value = {.max = SIZE_MAX / 2};
    *r = (struct rereads){.log = log};
    int rc = meta_find(store, meta_key_numbered(META_OWED_REREAD, source), &value, e);
    if (rc <= 0) {
        return rc;
    }
    size_t at = sizeof r->at;
    if (value.size < at || (value.size > at && value.data[value.size - 1] != '\0')) {
        return error_set(e, MILL_ECORRUPT, "the record META L/%u of a --reread is damaged", source);
    }
    r->at = bytes_get_u64(value.data);
    for (; at < value.size; at += strlen(value.data + at) + 1) {
        add_name(&r->names, value.data + at);
    }
    return 0;
}

void rereads_close(struct rereads *r)
{
    texts_clear(&r->asked);
    texts_clear(&r->names);
}

void rereads_ask(struct rereads *r, const char *name)
{
    add_name(&r->asked, name);
}

void rereads_owe(struct rereads *r)
{
    if (rereads_are_owed(r)) {
        add_names(&r->asked, &r->names);
    }
    r->asked_at = receiver_log_end(r->log);
}

void rereads_withdraw(struct rereads *r)
{
    texts_clear(&r->asked);
    r->asked_at = 0;
}

void rereads_commit_into(const struct rereads *r, struct store_batch *batch, uint16_t source)
{
    if (r->asked_at == 0) {
        return;
    }
    OWNED_BUFFER value = {.max = SIZE_MAX / 2};
    char end[sizeof r->asked_at];
    bytes_put_u64(end, r->asked_at);
    (void)!buffer_append(&value, end, sizeof end);
    for (uint32_t i = 0; i < r->asked.count; i++) {
        (void)!buffer_append(&value, r->asked.items[i], strlen(r->asked.items[i]) + 1);
    }
    meta_put(batch, meta_key_numbered(META_OWED_REREAD, source), buffer_slice(&value));
}

void rereads_committed(struct rereads *r)
{
    if (r->asked_at != 0) {
        texts_clear(&r->names);
        add_names(&r->names, &r->asked);
        r->at = r->asked_at;
    }
    rereads_withdraw(r);
}

bool rereads_are_owed(const struct rereads *r)
{
    return r->at != 0 && r->at == receiver_log_end(r->log);
}

void rereads_list(const struct rereads *r, struct texts *into)
{
    add_names(into, &r->asked);
    if (rereads_are_owed(r)) {
        add_names(into, &r->names);
    }
}
