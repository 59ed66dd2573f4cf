#include <string.h>

#include "base/check.h"
#include "base/memory.h"
#include "pipeline/output/forms/row_form.h"
#include "pipeline/output/output.h"
#include "pipeline/output/remote.h"
#include "pipeline/output/row_view.h"
#include "pipeline/state/meta.h"

const struct output_ops *output_ops_of(const struct graph_output *graph)
{
    const struct output_ops *found = NULL;
    for (const struct output_ops *const *kind = output_kinds; *kind != NULL; kind++) {
        if ((*kind)->stands_in != NULL && (*kind)->stands_in(graph)) {
            return *kind;
        }
        found = strcmp((*kind)->name, graph->kind) == 0 ? *kind : found;
    }
    check(found != NULL);
    return found;
}

const struct output_ops *output_forwarded_ops(const struct graph_output *graph)
{
    const struct output_ops *ops = output_ops_of(graph);
    if (ops->forwarded != NULL) {
        return settings_flag(&graph->settings, "in_data_folder") ? NULL : ops->forwarded;
    }
    return ops->remote != NULL && ops->remote->swap_mark != NULL ? ops : NULL;
}

/* Returns NULL if this program has no such kind of manifest. */
static const struct manifest_ops *find_manifest(uint8_t number)
{
    for (const struct output_ops *const *kind = output_kinds; *kind != NULL; kind++) {
        for (size_t i = 0; i < 2; i++) {
            const struct manifest_ops *m = (*kind)->manifests[i];
            if (m != NULL && m->number == number) {
                return m;
            }
        }
    }
    return NULL;
}

const struct manifest_ops *manifest_ops_of(const struct manifest *m)
{
    const struct manifest_ops *ops = find_manifest(m->kind);
    check(ops != NULL);
    return ops;
}

char *manifest_find_file(const struct output_env *env, const struct manifest *m)
{
    const struct manifest_ops *ops = manifest_ops_of(m);
    return ops->find_file == NULL ? outbox_find_file(env, m) : ops->find_file(env, m);
}

uint64_t manifest_waiting_rows(const struct manifest *m)
{
    /* Rows that stay hidden are counted by the manifest that will publish them. */
    return manifest_ops_of(m)->publish == NULL ? 0 : m->row_count - m->settled_count;
}

int manifest_read(struct slice bytes, struct manifest *m, struct error *e)
{
    int rc = manifest_decode(bytes, m, e);
    if (rc == 0 && find_manifest(m->kind) == NULL) {
        rc = error_set(e, MILL_ECORRUPT,
                       "rows in the data directory wait for an unknown kind of output, %u; run the "
                       "job with a program that has this output, such as the one that wrote them",
                       m->kind);
    }
    return rc;
}

int manifest_each(struct store *store, uint64_t first, manifest_fn fn, void *context,
                  struct error *e)
{
    struct store_key from = store_key_outbox(first, 0);
    OWNED_ITERATOR *i =
        store_iterate(store, STORE_OUTBOX, store_key_slice(&from), (struct slice){"", 0});
    struct slice key;
    struct slice value;
    struct manifest m;
    int rc = 0;
    while (rc == 0 && (rc = store_next(i, &key, &value, e)) == 1) {
        rc = manifest_read(value, &m, e);
        rc = rc == 0 ? fn(context, &m, e) : rc;
    }
    return rc;
}

int output_open(const struct output_env *env, const struct graph_output *graph, uint16_t number,
                struct output **result, struct error *e)
{
    bool is_forwarded = env->share != NULL && output_forwarded_ops(graph) != NULL;
    const struct output_ops *ops = is_forwarded ? &output_forwarded : output_ops_of(graph);
    ops = env->share != NULL && ops->in_cluster != NULL ? ops->in_cluster : ops;
    struct row_form *form = NULL;
    *result = NULL;
    int rc = is_forwarded ? 0 : row_form_open(graph, number, env->store, &form, e);
    if (rc != 0) {
        row_form_close(form);
        return rc;
    }
    struct output *o = memory_zero(1, ops->size);
    *o = (struct output){.ops = ops, .env = env, .graph = graph, .number = number, .form = form};
    rc = ops->open == NULL ? 0 : ops->open(o, e);
    if (rc != 0) {
        output_close(o);
        o = NULL;
    }
    *result = o;
    return rc;
}

static const struct row_view_ops *find_envelope(const struct graph_output *output)
{
    const char *name = settings_text(&output->settings, "envelope");
    const struct row_view_ops *const *view = row_view_kinds;
    while (*view != NULL && !(name != NULL && strcmp((*view)->envelope, name) == 0)) {
        view++;
    }
    return *view;
}

struct row_view *row_view_create(const struct graph_output *output)
{
    const struct output_ops *ops = output_ops_of(output);
    const struct row_view_ops *envelope = find_envelope(output);
    const struct row_view_ops *view =
        envelope != NULL && ops->framing == ROWS_LINES ? envelope : ops->view;
    struct row_view *v = memory_zero(1, view->size);
    *v = (struct row_view){.ops = view, .envelope = envelope, .framing = ops->framing};
    row_view_open(v, output);
    return v;
}
