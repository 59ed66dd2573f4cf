#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#include "base/limits.h"
#include "base/memory.h"
#include "cluster/move/descent.h"
#include "job/past/repaired.h"
#include "job/start/versions.h"
#include "job/start/withdrawn.h"
#include "pipeline/output/batch_ids.h"
#include "pipeline/output/published_epoch.h"
#include "pipeline/stage/state_form.h"
#include "pipeline/stage/state_view.h"
#include "pipeline/state/meta.h"
#include "pipeline/state/store_folder.h"
#include "pipeline/state/store_log.h"
#include "pipeline/state/verify/store_table.h"
#include "runtime/backup/checkup_steps.h"

#define KEYS_A_STEP 1024 /* of progress */

/* The engine's messages say what to do, and end with the cause in brackets. */
static char *cause_of(const struct error *e)
{
    const char *open = strstr(e->message, " (");
    bool has_cause = open != NULL && text_ends_with(open, ")");
    return has_cause ? memory_copy(open + 2, strlen(open) - 3) : memory_text(e->message);
}

/* --- files --- */

struct looking {
    struct checkup *c;
    const char *store;
    enum finding_kind kind;
};

static int verify_table(const struct looking *l, const char *name)
{
    struct checkup *c = l->c;
    struct error why;
    struct disk_entry entry = {.exists = false};
    OWNED char *file = text_path(l->store, name);
    OWNED char *path = text_path(c->path, file);
    (void)disk_stat(&disk_real, path, &entry, NULL);
    if (!entry.exists) {
        findings_add(c->findings, l->kind, file, "it is missing");
    } else if (past_numbers_has(&c->tables, entry.inode) || store_table_verify(path, &why) == 0) {
        past_numbers_add(&c->tables, entry.inode);
    } else {
        findings_add(c->findings, l->kind, file, "%s", why.message);
    }
    return progress_add(c->progress, entry.size, c->e);
}

static int verify_tables(const struct looking *l, const struct store_scratch *s)
{
    OWNED_TEXTS names = {NULL, 0};
    uint64_t bytes = 0;
    store_folder_list_tables(s->data.store, &names);
    for (uint32_t i = 0; i < names.count; i++) {
        struct disk_entry entry;
        OWNED char *path = text_path(s->original, names.items[i]);
        bytes += disk_stat(&disk_real, path, &entry, NULL) == 0 ? entry.size : 0;
    }
    progress_begin(l->c->progress, l->kind == FOUND_PAST ? "reading the past" : "reading the store",
                   bytes);
    int rc = 0;
    for (uint32_t i = 0; i < names.count && rc == 0; i++) {
        struct stat own;
        OWNED char *path = text_path(s->folder, names.items[i]);
        bool is_new = lstat(path, &own) == 0 && !S_ISLNK(own.st_mode); /* opening has written it */
        rc = is_new ? 0 : verify_table(l, names.items[i]);
    }
    return rc;
}

/* RocksDB stops at the first damage, and often does not say in which file it is. */
static int look_for_damage(void *context, const char *name)
{
    const struct looking *l = context;
    struct error why;
    OWNED char *file = text_path(l->store, name);
    OWNED char *path = text_path(l->c->path, file);
    bool is_log = text_ends_with(name, ".log") || text_starts_with(name, "MANIFEST-");
    if (is_log && store_log_verify(path, &why) != 0) {
        findings_add(l->c->findings, l->kind, file, "%s", why.message);
    }
    return text_ends_with(name, ".sst") ? verify_table(l, name) : 0;
}

/* Returns the file that a message names, or else the store. */
static char *file_in(const char *message, const char *original, const char *store)
{
    OWNED char *start = text_format("%s/", original);
    const char *name = strstr(message, start);
    name = name != NULL ? name + strlen(start) : strstr(message, "MANIFEST-");
    name = name != NULL ? name : strstr(message, "CURRENT");
    return name == NULL ? memory_text(store)
                        : text_format("%s/%.*s", store, (int)strcspn(name, " :;,)"), name);
}

int checkup_store_open(struct checkup *c, const char *store, enum finding_kind kind,
                       struct store_scratch *s)
{
    struct looking l = {c, store, kind};
    struct error why;
    uint64_t before = c->findings->damaged;
    int rc = store_scratch_begin(s, c->path, store, &why);
    bool is_ours = rc == MILL_EIO; /* the temporary folder's fault */
    rc = rc == 0 ? store_scratch_open(s, &why) : rc;
    if (is_ours || rc == MILL_ENOSPC || rc == MILL_EREFUSED) {
        *c->e = why;
        return rc == MILL_ENOSPC ? error_prefix(c->e, "no room for temporary files; set TMPDIR: ")
                                 : rc;
    }
    if (rc == 0) {
        rc = verify_tables(&l, s);
        return rc != 0 ? rc : c->findings->damaged == before;
    }
    progress_begin(c->progress, "looking for damage", 0);
    rc = disk_list(&disk_real, s->original, look_for_damage, &l, NULL);
    if (c->findings->damaged == before) {
        OWNED char *file = file_in(why.message, s->original, store);
        OWNED char *cause = cause_of(&why);
        findings_add(c->findings, kind, file, "%s", cause);
    }
    return rc == MILL_ESTOPPED ? rc : 0;
}

/* --- records --- */

static int walk_family(struct checkup *c, struct store *store, enum store_family family,
                       struct error *e)
{
    struct slice none = {"", 0};
    OWNED_ITERATOR *i = store_iterate(store, family, none, none);
    struct slice key;
    struct slice value;
    int rc = 0;
    for (uint64_t count = 1; rc == 0 && (rc = store_next(i, &key, &value, e)) == 1; count++) {
        struct epoch_record record;
        bool is_record = family == STORE_META && meta_kind_of(key) == META_HISTORY;
        rc = is_record ? epoch_record_decode(value, &record, e) : 0;
        if (is_record && rc == 0) {
            epoch_record_deinit(&record);
        }
        c->progress->done += key.size + value.size;
        rc = rc == 0 && count % KEYS_A_STEP == 0 ? progress_add(c->progress, 0, e) : rc;
    }
    return rc;
}

/* Finds losses that state/verify/store_order.h does not see, such as a cut in a log of an earlier
 * release. Batch numbers skip only in clusters and repairs. */
static int find_lost_batches(const struct data_folder *d, uint64_t repaired, struct error *e)
{
    int rc = meta_has(d->store, META_CLUSTER, e);
    if (rc != 0) {
        return rc == 1 ? 0 : rc;
    }
    bool has_begun = false;
    uint64_t first =
        d->last.number < LIMIT_EPOCHS_KEPT ? 1 : d->last.number - LIMIT_EPOCHS_KEPT + 1;
    uint64_t gathered = descent_first_epoch(d);
    first = gathered > first ? gathered : first;
    for (uint64_t n = first > repaired ? first : repaired; n <= d->last.number; n++) {
        OWNED_BUFFER record = {.max = SIZE_MAX / 2};
        rc = meta_find(d->store, store_key_history(n), &record, e);
        if (rc < 0 || (rc == 0 && (has_begun || n == 1))) {
            return rc < 0 ? rc
                          : error_set(e, MILL_ECORRUPT,
                                      "it lacks batch %" PRIu64 ", but has later ones: a file "
                                      "*.log was cut or is missing",
                                      n);
        }
        has_begun = rc == 1;
    }
    return 0;
}

static int read_meta(const struct data_folder *d, struct error *e)
{
    struct withdrawn withdrawn;
    struct repaired repaired;
    OWNED struct batch_ids *ids = memory_zero(1, sizeof *ids);
    int rc = withdrawn_read(d->store, &withdrawn, e);
    rc = rc == 0 ? repaired_read(d->store, &repaired, e) : rc;
    rc = rc == 0 ? find_lost_batches(d, repaired.batch, e) : rc;
    rc = rc == 0 ? batch_ids_open(ids, d->store, d->last.number, 1, e) : rc;
    for (uint8_t slot = 0; slot < VERSIONS_KEPT && rc == 0; slot++) {
        OWNED_SOURCE_TEXT text = {0};
        rc = versions_read(d->store, slot, &text, e);
    }
    return rc == MILL_ENOENT ? 0 : rc;
}

static int read_state(struct checkup *c, struct store *store, const struct identity *member,
                      struct error *e)
{
    struct state_view *view = state_view_open(store, member);
    struct state_entry entry;
    int rc = 0;
    while (rc == 0 && (rc = state_view_next(view, &entry, e)) == 1) {
        c->progress->done += entry.key.size + entry.value.size;
        rc = ++c->findings->keys % KEYS_A_STEP == 0 ? progress_add(c->progress, 0, e) : 0;
    }
    state_view_close(view);
    if (rc == MILL_ELIMIT) {
        findings_add(c->findings, FOUND_NOTE, "store",
                     "the state of %s matches its checksums, but not all of it was decoded: %s",
                     member->identity, e->message);
        return 0;
    }
    return rc;
}

static int read_states(struct checkup *c, struct store *store, struct error *e)
{
    OWNED_IDENTITIES set = {0};
    int rc = state_subject_identities(store, &set, e);
    progress_begin(c->progress, "decoding the state", 0);
    for (uint32_t i = 0; i < set.count && rc == 0; i++) {
        rc = state_form_is_listed(&set.items[i]) ? read_state(c, store, &set.items[i], e) : 0;
    }
    return rc;
}

/* Checks as publisher_check does, but never makes the file. A store that has lost its log seems
 * older than it is, or has no id and gets a new one. */
static void compare_with_epochs(struct checkup *c, const char *store, struct data_folder *d)
{
    struct disk_entry entry = {.exists = false};
    struct published_epoch file;
    OWNED char *path = text_path(c->path, PUBLISHED_EPOCH);
    (void)disk_stat(&disk_real, path, &entry, NULL);
    if (!entry.exists && d->last.number == 0) {
        return;
    }
    struct published_epoch_store ours = {d->store_id, d->last.number};
    int rc = published_epoch_open(&file, &disk_real, c->path, ours, NULL);
    uint64_t id = published_epoch_read_id(&disk_real, c->path);
    if (id != 0 && id != d->store_id) {
        findings_add(c->findings, FOUND_STORE, store,
                     "it has lost its log, or " PUBLISHED_EPOCH
                     " belongs to another data directory");
        d->store_id = 0; /* nothing else can be compared with it */
    } else if (rc != 0) {
        findings_add(c->findings, FOUND_EPOCHS, PUBLISHED_EPOCH, "it is %s",
                     entry.exists ? "damaged" : "missing");
    } else if (file.epoch > d->last.number) {
        findings_add(c->findings, FOUND_STORE, store,
                     "it ends at batch %" PRIu64 ", but batch %" PRIu64
                     " was published: a file *.log was cut or is missing, or it is an old copy",
                     d->last.number, file.epoch);
    }
    published_epoch_close(&file);
}

int checkup_store_read(struct checkup *c, const char *store, struct store_scratch *s)
{
    struct error why;
    c->findings->store_id = s->data.store_id;
    c->findings->epoch = s->data.last.number;
    progress_begin(c->progress, "reading the records", 0);
    int rc = 0;
    for (enum store_family f = 0; f < STORE_FAMILY_COUNT && rc == 0; f++) {
        rc = walk_family(c, s->data.store, f, &why);
    }
    rc = rc == 0 ? read_meta(&s->data, &why) : rc;
    rc = rc == 0 ? read_states(c, s->data.store, &why) : rc;
    if (rc == MILL_ESTOPPED) {
        *c->e = why;
        return rc;
    }
    if (rc != 0) {
        store_scratch_explain(s, &why);
        OWNED char *file = file_in(why.message, s->original, store);
        OWNED char *cause = cause_of(&why);
        findings_add(c->findings, FOUND_STORE, file, "%s", cause);
    }
    c->findings->is_of_cluster =
        s->data.last.number > 0 && descent_first_epoch(&s->data) == s->data.last.number;
    compare_with_epochs(c, store, &s->data);
    return 0;
}
