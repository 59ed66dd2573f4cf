#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/failpoint.h"
#include "pipeline/client/tls/tls_context.h"
#include "pipeline/receive/receiver.h"
#include "pipeline/source/received/receiver_source.h"

static const struct receiver_ops *find(const char *name)
{
    const struct receiver_ops *const *kind = receiver_kinds;
    while (*kind != NULL && strcmp((*kind)->name, name) != 0) {
        kind++;
    }
    check(*kind != NULL);
    return *kind;
}

/* The settings without `wants_headers`, the only setting that may change while the receiver is
 * open.
 * @param items  has room for all settings */
static struct settings fixed_settings(const struct settings *all, struct setting *items)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < all->count; i++) {
        if (strcmp(all->items[i].name, "wants_headers") != 0) {
            items[count++] = all->items[i];
        }
    }
    return (struct settings){items, count};
}

static bool has_settings(const struct receiver *x, const struct settings *wanted)
{
    OWNED struct setting *items = memory_zero(x->settings.count + wanted->count + 1, sizeof *items);
    struct settings old = fixed_settings(&x->settings, items);
    struct settings new = fixed_settings(wanted, items + old.count);
    return settings_are_equal(&old, &new);
}

static struct receiver *create(struct receivers *all, const struct graph_source *g,
                               struct source *source)
{
    const struct receiver_ops *ops = find(g->kind);
    struct receiver *x = memory_zero(1, ops->size);
    if (ops->init != NULL) {
        ops->init(x);
    }
    x->ops = ops;
    x->all = all;
    x->settings = settings_copy(&g->settings, &x->texts);
    x->name = arena_text(&x->texts, graph_source_name(g));
    x->wants_headers = settings_flag(&g->settings, "wants_headers");
    x->source = source;
    x->log = receiver_source_log(source);
    receiver_source_begin_input(source);
    x->lines = line_receiver_create(x->log, LIMIT_UNFINISHED_BYTES, ops->has_end);
    line_receiver_set_framing(x->lines, g->decoding.framing);
    line_receiver_set_format(x->lines, g->format, &g->decoding);
    const char *encoding = settings_text(&x->settings, "encoding");
    if (ops->has_protocol) {
        x->recoder = recoder_create(encoding);
    } else {
        line_receiver_set_encoding(x->lines, encoding);
    }
    return x;
}

void receivers_open(struct receivers *r, const struct receivers_options *options,
                    const struct graph *graph, struct source *const *sources)
{
    *r = (struct receivers){.options = *options};
    r->unread_max = failpoint_limit("TIDEMILL_TEST_UNREAD_BYTES", LIMIT_RECEIVED_UNREAD_BYTES);
    for (uint32_t i = 0; i < graph->source_count; i++) {
        if (graph->sources[i].is_received) {
            r->list[r->count++] = create(r, &graph->sources[i], sources[i]);
        }
    }
}

/* Whether the receiver has the kind and settings of the graph's source, and writes to `source`. */
static bool serves(const struct receiver *x, const struct graph_source *g,
                   const struct source *source)
{
    return x->source == source && x->ops == find(g->kind) && has_settings(x, &g->settings);
}

static bool is_served(const struct receivers *r, const struct graph_source *g,
                      const struct source *source)
{
    bool found = false;
    for (uint32_t i = 0; i < r->count && !found; i++) {
        found = serves(r->list[i], g, source);
    }
    return found;
}

/* @return the graph's source that the receiver serves; or NULL */
static const struct graph_source *find_served(const struct receiver *x, const struct graph *graph,
                                              struct source *const *sources)
{
    for (uint32_t i = 0; i < graph->source_count; i++) {
        const struct graph_source *g = &graph->sources[i];
        if (g->is_received && serves(x, g, sources[i])) {
            return g;
        }
    }
    return NULL;
}

/* Whether a new source may need the receiver's peers or its port. */
static bool is_in_the_way(const struct receiver *x, const struct graph_source *g)
{
    const struct receiver_ops *ops = find(g->kind);
    uint64_t port = x->ops->has_clients ? settings_count(&x->settings, "port") : 0;
    return ops == x->ops ||
           (port != 0 && ops->has_clients && settings_count(&g->settings, "port") == port);
}

/* Whether a held receiver could go on later: no other receiver needs its peers or its log, and the
 * list has room for all receivers. */
static bool can_wait(const struct receivers *r, const struct receiver *x, const struct graph *graph,
                     struct source *const *sources)
{
    bool can = r->count + graph->source_count <= LIMIT_SOURCES_MAX;
    for (uint32_t i = 0; i < graph->source_count && can; i++) {
        const struct graph_source *g = &graph->sources[i];
        bool is_new = g->is_received && !is_served(r, g, sources[i]);
        can = sources[i] != x->source && !(is_new && is_in_the_way(x, g));
    }
    return can;
}

/* Check the TLS files of new sources before any receiver ends. A receiver that has ended could not
 * begin again if it uses the same bad files. */
static int try_tls_files(const struct receivers *r, const struct graph *graph,
                         struct source *const *sources, struct error *e)
{
    for (uint32_t i = 0; i < graph->source_count; i++) {
        const struct graph_source *g = &graph->sources[i];
        if (!g->is_received || !settings_flag(&g->settings, "tls") || is_served(r, g, sources[i])) {
            continue;
        }
        struct tls_files files = tls_files_of(&g->settings);
        enum tls_role role = find(g->kind)->has_clients ? TLS_SERVER : TLS_CLIENT;
        struct tls_context *tried = NULL;
        if (tls_context_open(&tried, &files, role, clock_now_ms(&clock_machine), e) != 0) {
            return error_prefix(e, "%s: ", graph_source_name(g));
        }
        tls_context_close(tried);
    }
    return 0;
}

int receivers_follow(struct receivers *r, const struct graph *graph, struct source *const *sources,
                     bool may_return, struct error *e)
{
    if (may_return && try_tls_files(r, graph, sources, e) != 0) {
        return e->code;
    }
    for (uint32_t i = r->count; i > 0; i--) {
        struct receiver *x = r->list[i - 1];
        bool was_held = x->is_held;
        const struct graph_source *served = find_served(x, graph, sources);
        x->is_held = served == NULL;
        x->wants_headers = served != NULL && settings_flag(&served->settings, "wants_headers");
        x->is_forgotten = was_held && x->is_held;
        if (served != NULL) {
            line_receiver_set_format(x->lines, served->format, &served->decoding);
        }
        if (x->is_held && !(may_return && can_wait(r, x, graph, sources))) {
            receivers_drop(r, i - 1);
        }
    }
    for (uint32_t i = 0; i < graph->source_count; i++) {
        const struct graph_source *g = &graph->sources[i];
        if (g->is_received && !is_served(r, g, sources[i])) {
            r->list[r->count++] = create(r, g, sources[i]);
        }
    }
    int rc = receivers_start(r, e);
    receivers_update(r, r->epoch); /* pauses held receivers, and resumes the others */
    return rc;
}

int receiver_probe(const struct graph_source *g, const struct graph_source *running,
                   struct error *e)
{
    const struct receiver_ops *ops = find(g->kind);
    return ops->probe == NULL || graph_source_is_like(g, running) ? 0 : ops->probe(g, e);
}

int receiver_probe_position(const struct receiver_position_probe *p, struct error *e)
{
    bool may_refuse = p->bookmark.size > 0 && position_guard_may_refuse(&p->guard);
    const struct receiver_ops *ops = may_refuse ? find(p->graph->kind) : NULL;
    return ops == NULL || ops->probe_position == NULL ? 0 : ops->probe_position(p, e);
}

int receivers_await_reload(struct receivers *r, struct receiver_wait *w, struct error *e)
{
    bool waits = false;
    int64_t now_us = clock_elapsed_us();
    w->waited_ms = w->begun_us == 0 ? 0 : 1 + (now_us - w->begun_us) / 1000;
    w->begun_us = w->begun_us == 0 ? now_us : w->begun_us;
    for (uint32_t i = 0; i < r->count; i++) {
        struct receiver *x = r->list[i];
        int rc = x->is_started && x->ops->await_reload != NULL ? x->ops->await_reload(x, w, e) : 0;
        if (rc < 0) {
            return rc;
        }
        waits = waits || rc == 1;
    }
    return waits;
}

void receiver_describe_reload(const struct receiver_reload *r, struct buffer *into)
{
    const struct receiver_ops *ops = find(r->source->kind);
    if (ops->describe_reload != NULL) {
        ops->describe_reload(r, into);
    }
}

void receiver_report_removal(const char *kind, const char *target)
{
    for (const struct receiver_ops *const *k = receiver_kinds; *k != NULL; k++) {
        if (strcmp((*k)->name, kind) == 0 && (*k)->report_removal != NULL) {
            (*k)->report_removal(target);
        }
    }
}
