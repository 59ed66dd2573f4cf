#include "cluster/forward/route.h"

#include <ctype.h>
#include <inttypes.h>

#include "base/check.h"
#include "base/kinds.h"
#include "base/text.h"
#include "pipeline/output/remote.h"
#include "pipeline/state/shard_notes.h"

#define NAME_BYTES_MAX 40

/* "./out//a/" and "out/a" have one mark, so they need one topic. @owns the caller */
static char *plain_path(const char *path)
{
    OWNED_BUFFER plain = {.max = SIZE_MAX};
    for (const char *at = path; *at != '\0'; at += strspn(at, "/")) {
        size_t size = strcspn(at, "/");
        if (size != 1 || *at != '.') {
            (void)!buffer_printf(&plain, "%.*s/", (int)size, at);
        }
        at += size;
    }
    return plain.size > 0 ? memory_copy(plain.data, plain.size - 1) : memory_text(".");
}

static void name_topic(struct route *r, const struct share *share)
{
    OWNED char *name = r->is_files ? plain_path(r->output.target) : memory_text(r->output.target);
    uint32_t hash = (uint32_t)hash_bytes_seeded(name, strlen(name), r->is_files);
    for (char *c = name; *c != '\0'; c++) {
        *c = isascii(*c) && isalnum((unsigned char)*c) ? *c : '_';
    }
    OWNED char *topic =
        text_format("%s-output-%.*s-%08" PRIx32, share->prefix, NAME_BYTES_MAX, name, hash);
    r->topic = arena_text(&r->arena, topic);
    r->home = hash % SHARD_COUNT;
}

struct route *route_create(const struct share *share, const char *job_name,
                           const struct graph_output *output)
{
    const struct output_ops *ops = output_forwarded_ops(output);
    struct route *r = memory_zero(1, sizeof *r);
    r->output = (struct graph_output){
        .kind = arena_text(&r->arena, output->kind),
        .label = arena_text(&r->arena, output->label),
        .format = arena_text(&r->arena, output->format),
        .target = arena_string(&r->arena, output->target, strlen(output->target)),
        .detail = "",
        .is_keyed = output->is_keyed,
        .settings = settings_copy(&output->settings, &r->arena)};
    r->job_name = arena_text(&r->arena, job_name);
    r->is_files = ops->framing == ROWS_LINES;
    r->needs_script = ops->manifests[0] != NULL && ops->manifests[0]->needs_output;
    name_topic(r, share);
    bool has_one_writer =
        r->is_files || r->needs_script || kind_can(output->kind, CAPABILITY_ONE_WRITER);
    r->shards = has_one_writer ? 1u << r->home : SHARDS_ALL;
    return r;
}

void route_keep_script(struct route *r, struct job_script script)
{
    if (r->needs_script && r->script.source == NULL && script.source != NULL) {
        source_text_copy(&r->text, script.source);
        memory_free(r->text.path);
        r->text.path = memory_text(script.source->path);
        r->script = script;
        r->script.source = &r->text;
    }
}

struct route *route_copy(const struct share *share, const struct route *r)
{
    struct route *copy = route_create(share, r->job_name, &r->output);
    copy->has_topic = r->has_topic;
    route_keep_script(copy, r->script);
    return copy;
}

void route_destroy(struct route *r)
{
    if (r != NULL) {
        source_text_deinit(&r->text);
        arena_deinit(&r->arena);
        memory_free(r);
    }
}

/* --- in a note --- */

void route_encode(const struct route *r, struct buffer *into)
{
    const struct graph_output *g = &r->output;
    const char *texts[] = {r->job_name, g->kind, g->label, g->format, g->target};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        (void)!bytes_add_string(into, texts[i], strlen(texts[i]));
    }
    OWNED_BUFFER settings = {.max = SIZE_MAX};
    int rc = settings_encode(&g->settings, &settings);
    (void)!bytes_add_u8(into, g->is_keyed);
    (void)!bytes_add_string(into, settings.data, settings.size);
    check(rc == 0 && !into->failed);
}

static bool is_forwarded(const struct graph_output *g)
{
    const struct output_ops *const *kind = output_kinds;
    while (*kind != NULL && strcmp((*kind)->name, g->kind) != 0) {
        kind++;
    }
    return *kind != NULL && output_forwarded_ops(g) != NULL;
}

/* @return NULL: the route is damaged */
static struct route *decode(const struct share *share, struct reader *in)
{
    OWNED_ARENA arena = {0};
    struct graph_output g = {0};
    const char *job_name = NULL;
    const char **texts[] = {&job_name, &g.kind, &g.label, &g.format, &g.target};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        struct slice text = reader_string(in);
        *texts[i] = arena_string(&arena, text.data, text.size);
    }
    g.is_keyed = reader_u8(in) != 0;
    struct slice settings = reader_string(in);
    if (in->failed || !settings_decode(settings, &arena, &g.settings) || !is_forwarded(&g)) {
        return NULL;
    }
    struct route *r = route_create(share, job_name, &g);
    r->has_topic = true;
    return r;
}

int route_each_noted(const struct share *share, struct store *store, uint32_t shard,
                     void (*take)(void *context, struct route *r), void *context, struct error *e)
{
    OWNED_BUFFER note = {.max = SIZE_MAX};
    int rc = shard_note_find(store, shard, ROUTES_NOTE, &note, e);
    if (rc < 0 || note.size == 0) {
        return rc < 0 ? rc : 0;
    }
    struct reader in = reader_of(buffer_slice(&note));
    while (reader_left(&in) > 0) {
        struct route *route = decode(share, &in);
        if (route == NULL) {
            return error_set(e, MILL_ECORRUPT,
                             "%s: the list of outputs of shard %u is damaged, or is from a newer "
                             "version of tidemill",
                             share->label, shard);
        }
        take(context, route);
    }
    return 0;
}

/* --- the topic --- */

int route_provide_topic(struct route *r, const struct share *share, const struct admin *a,
                        struct error *e)
{
    int replicas = (int)settings_count(&share->settings, "replicas");
    struct topic_spec spec = {r->topic, SHARD_COUNT, replicas, topics_trimmed_config};
    int rc = r->has_topic ? topics_confirm(a, &spec, e) : topics_create(a, &spec, e);
    r->has_topic = r->has_topic || rc == 0;
    if (rc == MILL_ENOENT) {
        OWNED char *word = text_shell_word(r->output.target);
        error_set(e, rc,
                  "the topic %s was deleted, so rows that waited there are lost. To go on "
                  "without them, start one instance with --publish-again %s",
                  r->topic, word);
    }
    return rc;
}

int route_find_offsets(const struct route *r, const struct admin *a, int64_t which,
                       int64_t *offsets, struct error *e)
{
    OWNED_PARTITIONS *list = kafka.topic_partition_list_new(SHARD_COUNT);
    FOR_EACH_SHARD (shard, r->shards) {
        kafka.topic_partition_list_add(list, r->topic, (int32_t)shard);
    }
    int rc = which == RD_KAFKA_OFFSET_END ? topics_find_ends(a, list, e)
                                          : topics_find_starts(a, list, e);
    for (int i = 0; i < list->cnt && rc == 0; i++) {
        offsets[list->elems[i].partition] = list->elems[i].offset;
    }
    return rc;
}

int route_trim(const struct route *r, const struct admin *a, const int64_t *offsets,
               struct error *e)
{
    OWNED_PARTITIONS *list = kafka.topic_partition_list_new(SHARD_COUNT);
    FOR_EACH_SHARD (shard, r->shards) {
        if (offsets[shard] > 0) {
            kafka.topic_partition_list_add(list, r->topic, (int32_t)shard)->offset = offsets[shard];
        }
    }
    return list->cnt > 0 ? topics_trim(a, list, e) : 0;
}
