#include "pipeline/stage/state_view.h"

#include "pipeline/data/json/json_exact.h"
#include "pipeline/data/key_value.h"
#include "pipeline/data/msgpack_member.h"
#include "pipeline/stage/state_form.h"
#include "pipeline/state/meta.h"

#define JSON_BYTES_MAX ((size_t)1 << 30)

struct state_view {
    struct state_subject subject;
    struct error error; /* of opening */
    struct key_reader reader;
    struct state_shown shown;
    bool was_found; /* the walk continues after `place` */
    struct buffer place;
    struct buffer packed;
    struct buffer key;
    struct buffer value;
};

bool state_view_is_cache(const struct identity *member)
{
    return state_form_is_listed(member) && state_form_of(member)->is_cache;
}

struct state_view *state_view_open(struct store *store, const struct identity *member)
{
    struct state_view *v = memory_zero(1, sizeof *v);
    v->error.code = state_subject_init(&v->subject, store, member, &v->error);
    key_reader_init(&v->reader, store, member->number, v->subject.form->areas);
    state_shown_init(&v->shown);
    v->place.max = v->packed.max = v->key.max = v->value.max = JSON_BYTES_MAX;
    return v;
}

void state_view_close(struct state_view *v)
{
    if (v == NULL) {
        return;
    }
    state_subject_deinit(&v->subject);
    key_reader_deinit(&v->reader);
    state_shown_deinit(&v->shown);
    buffer_deinit(&v->place);
    buffer_deinit(&v->packed);
    buffer_deinit(&v->key);
    buffer_deinit(&v->value);
    memory_free(v);
}

static void set_place(struct state_view *v, const struct key_state *k)
{
    buffer_clear(&v->place);
    (void)!bytes_add_u16(&v->place, k->group);
    (void)!buffer_append(&v->place, k->key.data, k->key.size);
}

/* Return the key's whole state as msgpack: the bare value if the key has only a value, otherwise a
 * map. */
static struct slice pack_all(struct state_view *v)
{
    const struct state_shown *shown = &v->shown;
    if (shown->more_count == 0) {
        return buffer_slice(&shown->value);
    }
    buffer_clear(&v->packed);
    mill_pack_map(&v->packed, shown->more_count + (shown->value.size > 0));
    if (shown->value.size > 0) {
        msgpack_add_name(&v->packed, "value");
        (void)!buffer_append(&v->packed, shown->value.data, shown->value.size);
    }
    (void)!buffer_append(&v->packed, shown->more.data, shown->more.size);
    return buffer_slice(&v->packed);
}

static int give(struct state_view *v, const struct key_state *k, struct state_entry *entry,
                struct error *e)
{
    int rc = state_subject_show(&v->subject, k, &v->shown, e);
    if (rc != 1) {
        return rc;
    }
    buffer_clear(&v->packed);
    buffer_clear(&v->key);
    buffer_clear(&v->value);
    if (!key_to_msgpack(k->key, &v->packed)) {
        return state_form_damaged(&v->subject, e);
    }
    json_exact_write(buffer_slice(&v->packed), &v->key);
    struct slice all = pack_all(v);
    if (!v->packed.failed) {
        json_exact_write(all, &v->value);
    }
    if (v->packed.failed || v->value.failed) {
        return error_set(e, MILL_ELIMIT, "%s: the state of a key is too large to be shown",
                         v->subject.name);
    }
    set_place(v, k);
    *entry = (struct state_entry){buffer_slice(&v->place), buffer_slice(&v->key),
                                  buffer_slice(&v->value)};
    return 1;
}

static int check_open(const struct state_view *v, struct error *e)
{
    return v->error.code == 0 ? 0 : error_set(e, v->error.code, "%s", v->error.message);
}

int state_view_next(struct state_view *v, struct state_entry *entry, struct error *e)
{
    struct key_state k;
    int rc = check_open(v, e);
    if (rc == 0 && v->was_found) {
        k = key_state_of(
            (struct slice){v->place.data + sizeof k.group, v->place.size - sizeof k.group});
        rc = key_reader_advance(&v->reader, &k, e);
        v->was_found = false;
    }
    while (rc == 0 && (rc = key_reader_next(&v->reader, &k, e)) == 1) {
        rc = give(v, &k, entry, e);
    }
    return rc;
}

int state_view_find(struct state_view *v, struct slice key, struct state_entry *entry,
                    struct error *e)
{
    struct key_state k = key_state_of(key);
    int rc = check_open(v, e);
    rc = rc == 0 ? key_reader_find(&v->reader, &k, e) : rc;
    set_place(v, &k);
    v->was_found = true;
    return rc == 0 ? give(v, &k, entry, e) : rc;
}

bool state_view_is_of_cluster(struct store *store)
{
    return meta_has(store, META_CLUSTER, NULL) == 1;
}
