#include "pipeline/output/sync/sync_comparison.h"

#include <inttypes.h>

#include "base/failpoint.h"
#include "base/log.h"
#include "base/text.h"
#include "base/tree.h"
#include "pipeline/data/json/json.h"
#include "pipeline/output/difference.h"

#define SORT_BYTES      (16 * MIB)
#define IN_MEMORY_BYTES MIB /* of keys; more are compared on disk */
#define ENTRY_BYTES     64  /* that a key takes there besides its own */

/* --- files --- */

static const struct disk *disk_of(const struct sync_comparison *c)
{
    return c->remote->base.env->disk;
}

/* A start empties the folder of such names. */
static char *scratch_path(const struct sync_comparison *c, const char *what)
{
    const char *target = c->remote->base.graph->target;
    return text_format("%s/%s-%016" PRIx64, c->folder, what, hash_bytes(target, strlen(target)));
}

int sync_comparison_open(struct sync_comparison *c, struct remote *r, const char *list,
                         struct error *e)
{
    *c = (struct sync_comparison){
        .remote = r,
        .view = row_view_create(r->base.graph),
        .folder = text_path(r->base.env->data_folder, "spill"),
        .bucket_sums = memory_zero(SYNC_BUCKETS, sizeof *c->bucket_sums),
    };
    spool_init(&c->extra, c->folder);
    spool_init(&c->changed, c->folder);
    spool_init(&c->keys[DIFFERENCE_BEFORE], c->folder);
    spool_init(&c->keys[DIFFERENCE_AFTER], c->folder);
    r->sync.compared_rows = 0;
    int rc = sync_file_open(&c->rows, disk_of(c), scratch_path(c, "corrections"), e);
    return rc == 0 && list != NULL ? sync_file_open(&c->lines, disk_of(c), memory_text(list), e)
                                   : rc;
}

void sync_comparison_close(struct sync_comparison *c)
{
    (void)disk_remove(disk_of(c), c->rows.path, NULL);
    sync_file_close(&c->rows);
    sync_file_close(&c->lines);
    spool_deinit(&c->extra);
    spool_deinit(&c->changed);
    spool_deinit(&c->keys[DIFFERENCE_BEFORE]);
    spool_deinit(&c->keys[DIFFERENCE_AFTER]);
    row_view_destroy(c->view);
    memory_free(c->bucket_sums);
    memory_free(c->folder);
}

/* --- the two passes --- */

static uint64_t *bucket_of(const struct sync_comparison *c, uint64_t hash)
{
    return &c->bucket_sums[hash % SYNC_BUCKETS];
}

/* An entry of `keys` is a byte that says whether the row may be final, and the key. */
static int add_key(struct sync_comparison *c, enum difference_side side, struct slice key,
                   bool may_be_final, struct error *e)
{
    uint64_t hash = hash_bytes(key.data, key.size);
    uint64_t term = hash_bytes_seeded(key.data, key.size, hash);
    *bucket_of(c, hash) += side == DIFFERENCE_BEFORE ? term : 0 - term;
    struct buffer *entry = spool_begin(&c->keys[side]);
    (void)!buffer_append_byte(entry, may_be_final);
    (void)!buffer_append(entry, key.data, key.size);
    return spool_end(&c->keys[side], e);
}

static int go_on(const struct sync_comparison *c, struct error *e)
{
    return remote_is_stopped(c->remote) ? error_set(e, MILL_ESTOPPED, "stopped") : 0;
}

static void add_json(struct buffer *line, const char *name, struct slice json)
{
    size_t begin = line->size;
    json_add_text(line, name);
    mill_json_raw(line, json.data, json.size);
    (void)json_make_utf8(line, begin);
}

static int list_row(struct sync_comparison *c, struct slice row, const struct sync_found *found,
                    struct error *e)
{
    struct buffer *line = &c->lines.waiting;
    json_add_text(line, found->key.data == NULL ? "{\"problem\":\"missing\",\"row\":"
                                                : "{\"problem\":\"changed\",\"row\":");
    row_view_json(c->view, row, line);
    if (found->stored.size > 0) {
        add_json(line, ",\"stored\":", found->stored);
    }
    json_add_text(line, "}\n");
    return sync_file_put(&c->lines, e);
}

int sync_comparison_take_row(struct sync_comparison *c, struct slice row,
                             const struct sync_found *found, struct error *e)
{
    bool is_there = found->key.data != NULL;
    bool deletes = row_view_deletes(c->view, row);
    atomic_fetch_add_explicit(&c->remote->sync.compared_rows, 1, memory_order_relaxed);
    int rc = is_there ? add_key(c, DIFFERENCE_AFTER, found->key, false, e) : 0;
    if (rc != 0 || (deletes ? !is_there : is_there && !found->differs)) {
        c->counts.same += !deletes;
        return rc == 0 ? go_on(c, e) : rc;
    }
    c->counts.changed += is_there;
    c->counts.missing += !is_there;
    row_view_frame(c->view, row, &c->rows.waiting);
    rc = sync_file_put(&c->rows, e);
    rc = rc == 0 && is_there ? spool_add(&c->changed, found->key.data, found->key.size, e) : rc;
    rc = rc == 0 && c->lines.path != NULL ? list_row(c, row, found, e) : rc;
    return rc == 0 ? go_on(c, e) : rc;
}

int sync_comparison_take_key(struct sync_comparison *c, struct slice key, bool may_be_final,
                             struct error *e)
{
    atomic_fetch_add_explicit(&c->remote->sync.compared_rows, 1, memory_order_relaxed);
    c->has_finals = c->has_finals || may_be_final;
    int rc = add_key(c, DIFFERENCE_BEFORE, key, may_be_final, e);
    return rc == 0 ? go_on(c, e) : rc;
}

/* --- the keys that only the target has --- */

static bool is_suspect(const struct sync_comparison *c, struct slice key)
{
    return *bucket_of(c, hash_bytes(key.data, key.size)) != 0;
}

/* Final rows may far outnumber the job's, and stay in any case. So they are left out. */
static int add_side(struct sync_comparison *c, struct difference *d, enum difference_side side,
                    struct error *e)
{
    OWNED_SPOOL_READER in = {.spool = &c->keys[side]};
    int rc = 0;
    while (rc == 0 && (rc = spool_next(&in, e)) == 1) {
        struct slice key = slice_after(in.entry, 1);
        rc = go_on(c, e);
        if (rc == 0 && in.entry.data[0] == 0 && is_suspect(c, key)) {
            struct difference_name name = {key, .is_key = true};
            rc = difference_add(d, 0, side, &name, &(struct difference_row){.bytes = key}, e);
        }
    }
    return rc;
}

static int take_extra(void *context, const struct difference_entry *entry, struct error *e)
{
    struct sync_comparison *c = context;
    if (entry->kind != DIFFERENCE_GONE) {
        return 0;
    }
    c->counts.extra++;
    struct buffer *line = &c->lines.waiting;
    const char *head = "{\"problem\":\"extra\",\"key\":";
    if (c->remote->base.ops->remote->reader->has_json_keys) {
        add_json(line, head, entry->key);
    } else {
        json_add_text(line, head);
        row_view_add_text(entry->key, line);
    }
    json_add_text(line, "}\n");
    int rc = sync_file_put(&c->lines, e);
    return rc == 0 ? spool_add(&c->extra, entry->key.data, entry->key.size, e) : rc;
}

static int subtract(struct sync_comparison *c, struct store *scratch, struct error *e)
{
    struct difference *d =
        difference_create(&(struct difference_options){scratch, .bytes_max = SORT_BYTES});
    int rc = add_side(c, d, DIFFERENCE_BEFORE, e);
    rc = rc == 0 ? add_side(c, d, DIFFERENCE_AFTER, e) : rc;
    rc = rc == 0 ? difference_each(d, 0, take_extra, c, e) : rc;
    difference_destroy(d);
    return rc;
}

/* @param bytes  out: about what add_side would add; 0: no key of the target can be extra */
static int measure_suspects(const struct sync_comparison *c, uint64_t *bytes, struct error *e)
{
    int rc = 0;
    for (uint32_t side = DIFFERENCE_BEFORE; side <= DIFFERENCE_AFTER && rc == 0; side++) {
        OWNED_SPOOL_READER in = {.spool = &c->keys[side]};
        while ((rc = spool_next(&in, e)) == 1) {
            bool counts = in.entry.data[0] == 0 && is_suspect(c, slice_after(in.entry, 1));
            *bytes += counts ? in.entry.size + ENTRY_BYTES : 0;
        }
        if (*bytes == 0) {
            break;
        }
    }
    return rc;
}

static int find_extra(struct sync_comparison *c, struct error *e)
{
    uint64_t bytes = 0;
    int rc = measure_suspects(c, &bytes, e);
    if (rc != 0 || bytes == 0) {
        return rc;
    }
    bool is_small = bytes <= failpoint_limit("TIDEMILL_TEST_SYNC_BYTES", IN_MEMORY_BYTES);
    OWNED char *path = is_small ? NULL : scratch_path(c, "sync-keys");
    struct store *scratch = is_small ? store_create_memory() : NULL;
    rc = is_small ? 0 : tree_remove(path, e);
    rc = rc == 0 && !is_small ? store_open_rocksdb(path, true, &scratch, e) : rc;
    if (rc == 0) {
        rc = subtract(c, scratch, e);
        store_close(scratch);
    }
    if (!is_small) {
        (void)tree_remove(path, NULL);
    }
    return rc;
}

int sync_comparison_finish(struct sync_comparison *c, struct error *e)
{
    int rc = find_extra(c, e);
    uint64_t known = c->keys[DIFFERENCE_AFTER].count + c->counts.extra;
    uint64_t listed = c->keys[DIFFERENCE_BEFORE].count;
    c->counts.final = c->has_finals && listed > known ? listed - known : 0;
    rc = rc == 0 ? sync_file_flush(&c->rows, e) : rc;
    return rc == 0 ? sync_file_flush(&c->lines, e) : rc;
}

int sync_comparison_save(struct sync_comparison *c, bool with_extra, char **path, struct error *e)
{
    struct remote *r = c->remote;
    const struct sync_reader *reader = r->base.ops->remote->reader;
    OWNED char *folder = text_path(r->base.env->data_folder, "repairs");
    struct sync_saved saved;
    *path = NULL;
    int rc = sync_saved_open(&saved, disk_of(c), scratch_path(c, "saved"), e);
    rc = rc == 0 ? reader->save(r, &c->changed, &saved, e) : rc;
    rc = rc == 0 && with_extra ? reader->save(r, &c->extra, &saved, e) : rc;
    rc = rc == 0 && saved.count > 0 ? sync_saved_keep(&saved, folder, path, e) : rc;
    if (rc == 0 && *path != NULL) {
        log_warn_once(*path,
                      "%s: the job overwrites or deletes rows of %s (%" PRIu64
                      ") that are newer than its backup, or older than its state. If their input "
                      "is gone, copy them from %s",
                      r->base.graph->label, r->base.graph->target, saved.count, *path);
    }
    sync_saved_close(&saved);
    return sync_is_lasting(rc) ? (e->code = MILL_EDOWN) : rc;
}
