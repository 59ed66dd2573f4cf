#include <inttypes.h>
#include <string.h>

#include "base/check.h"
#include "base/kinds.h"
#include "base/memory.h"
#include "job/start/letter_files.h"
#include "job/start/lock_file.h"
#include "pipeline/data/json/json_check.h"
#include "pipeline/output/files/part.h"
#include "pipeline/output/files/remote_roll.h"
#include "pipeline/output/files/roll.h"
#include "pipeline/output/files/waiting.h"
#include "pipeline/output/kept_rows.h"
#include "pipeline/source/received/receiver_scan.h"
#include "pipeline/stage/state_form.h"
#include "pipeline/state/meta.h"
#include "runtime/backup/checkup_steps.h"

#define READ_BYTES ((size_t)MIB)

struct reading {
    struct checkup *c;
    struct output_env env;
    char *working; /* the job's working folder */
    char *waiting; /* NULL: rows wait in the folders of the outputs */
};

/* Returns the path relative to the data directory; a path outside stays as it is. */
static const char *name_of(const struct checkup *c, const char *path)
{
    OWNED char *start = text_path(c->path, "");
    return text_starts_with(path, start) ? path + strlen(start) : path;
}

static const char *fault_of(int rc)
{
    return rc == MILL_ENOENT ? "is missing" : rc == MILL_ECORRUPT ? "is damaged" : "cannot be read";
}

/* --- rows that wait --- */

/* Returns the path of a file in an output's hidden folder; NULL: that folder is not found. */
static char *find_hidden(const struct reading *r, struct slice folder, const char *name)
{
    if (r->waiting != NULL) {
        return text_path(r->waiting, name);
    }
    OWNED char *given = memory_copy(folder.data, folder.size);
    OWNED char *found = waiting_locate(&r->env, r->working, given);
    if (found == NULL) {
        findings_add(r->c->findings, FOUND_NOTE, given,
                     "this output's folder is not found, so its waiting file %s was not read",
                     name);
        return NULL;
    }
    OWNED_TARGET t = target_of(&disk_real, found, r->env.store_id);
    return target_hidden_path(&t, name);
}

static void report_rows(const struct reading *r, const struct manifest *m, const char *path, int rc)
{
    findings_add(r->c->findings, FOUND_ROWS, name_of(r->c, path),
                 "it %s; it has %" PRIu64 " rows of batch %" PRIu64 " for %.*s", fault_of(rc),
                 m->row_count, m->epoch, (int)m->label.size, m->label.data);
}

/* A part file that has left its hidden folder is published, so its absence is not damage. */
static int read_rows(void *context, const struct manifest *m, struct error *e)
{
    const struct reading *r = context;
    (void)e; /* progress_add has the checkup's own */
    bool is_part = manifest_ops_of(m)->find_file != NULL;
    bool is_outside = is_part && m->output <= LIMIT_NUMBERS_MAX;
    if (m->file.size == 0 || manifest_ops_of(m)->publish == NULL) {
        return 0; /* rows in the store are covered by the store's checksums */
    }
    OWNED char *name = memory_copy(m->file.data, m->file.size);
    OWNED char *path =
        is_outside ? find_hidden(r, m->folder, name) : manifest_find_file(&r->env, m);
    int rc = path == NULL ? 0 : manifest_rows_check(&disk_real, m, path, NULL);
    if (rc != 0 && (rc != MILL_ENOENT || !is_part)) {
        report_rows(r, m, path, rc);
    }
    return progress_add(r->c->progress, m->byte_count, r->c->e);
}

/* Checks only the committed bytes of an open file: a start cuts off the rest. */
static int sum_committed(struct checkup *c, const char *path, const struct roll *roll)
{
    struct disk_file file = {.fd = -1};
    OWNED char *bytes = memory_alloc(READ_BYTES);
    XXH3_state_t *sum = hash_sum_create();
    int rc = disk_open(&disk_real, path, DISK_READ, &file, NULL);
    for (uint64_t at = 0; at < roll->length && rc == 0; at += READ_BYTES) {
        size_t size = roll->length - at < READ_BYTES ? (size_t)(roll->length - at) : READ_BYTES;
        rc = disk_read_at(&disk_real, &file, bytes, &size, at, NULL);
        XXH3_64bits_update(sum, bytes, rc == 0 ? size : 0);
        rc = rc == 0 ? progress_add(c->progress, size, c->e) : rc;
    }
    rc = rc == 0 && XXH3_64bits_digest(sum) != roll->checksum ? MILL_ECORRUPT : rc;
    XXH3_freeState(sum);
    disk_close(&disk_real, &file);
    return rc;
}

static int read_open_file(void *context, const struct open_file *f)
{
    const struct reading *r = context;
    char name[PART_NAME_MAX];
    roll_file_name(f->output, f->roll.first_epoch, name);
    OWNED char *path = find_hidden(r, f->folder, name);
    int rc = path == NULL ? 0 : sum_committed(r->c, path, &f->roll);
    if (rc != 0 && rc != MILL_ESTOPPED) {
        /* The output's folder may still have a file that the backup lacks. */
        bool is_left_out = rc == MILL_ENOENT && r->waiting != NULL && !r->c->findings->is_running;
        findings_add(r->c->findings, is_left_out ? FOUND_NOTE : FOUND_OPEN_FILE,
                     name_of(r->c, path), "it %s; it has %" PRIu64 " rows for %.*s", fault_of(rc),
                     f->roll.rows, (int)f->folder.size, f->folder.data);
    }
    return rc == MILL_ESTOPPED ? rc : 0;
}

static int read_remote_open_file(void *context, const struct manifest *m)
{
    const struct reading *r = context;
    OWNED char *path = outbox_find_file(&r->env, m);
    int rc =
        sum_committed(r->c, path, &(struct roll){.length = m->byte_count, .checksum = m->checksum});
    if (rc != 0 && rc != MILL_ESTOPPED) {
        report_rows(r, m, path, rc);
    }
    return rc == MILL_ESTOPPED ? rc : 0;
}

/* --- received input --- */

static void judge_log(struct checkup *c, const struct receiver_log_options *o,
                      const struct receiver_scan *s, int rc)
{
    const struct receiver_file *at = receiver_files_at(&s->files, s->end);
    bool is_inside = at != NULL && (s->end < at->end || at == s->files.items[s->files.count - 1]);
    OWNED char *path =
        is_inside ? receiver_file_path(o->folder, at->start, at->text) : memory_text(o->folder);
    const char *name = name_of(c, path);
    uint64_t offset = is_inside ? s->end - at->start : 0;
    if (rc != 0 && (!is_inside || s->files.items[0]->text > o->committed.text)) {
        findings_add(c->findings, FOUND_RECEIVED, name, "a file of %s is missing or was cut",
                     o->name);
    } else if (rc != 0) {
        findings_add(c->findings, FOUND_RECEIVED, name,
                     "the input of %s is damaged or cut at byte %" PRIu64, o->name, offset);
    } else if (s->has_bad_record && is_inside && s->end < at->end) {
        findings_add(c->findings, FOUND_RECEIVED_END, name,
                     "the input of %s is damaged at byte %" PRIu64 ", as after a power cut",
                     o->name, offset);
    }
}

static int read_log(const struct reading *r, const struct identity *source, struct error *e)
{
    OWNED char *folder = text_format("%s/received/%u", r->c->path, source->number);
    OWNED_BUFFER position = {.max = 16};
    struct receiver_log_options o = {.disk = &disk_real,
                                     .folder = folder,
                                     .name = source->identity,
                                     .key = r->env.store_id,
                                     .is_only_read = true};
    int rc =
        meta_find(r->env.store, meta_key_numbered(META_LOG_POSITION, source->number), &position, e);
    if (rc < 0) {
        return rc;
    }
    if (position.size == 16) {
        o.committed = (struct receiver_committed){bytes_get_u64(position.data),
                                                  bytes_get_u64(position.data + 8)};
    }
    struct receiver_scan scan = {.seen = NULL};
    rc = receiver_scan_run(&scan, &o, NULL);
    if (kind_can(source->kind, CAPABILITY_TAKES_SNAPSHOTS)) {
        r->c->findings->has_snapshots = true;
    } else if (rc != MILL_ENOENT) {
        r->c->findings->has_pushed = true;
    }
    judge_log(r->c, &o, &scan, rc == MILL_ENOENT && o.committed.end == 0 ? 0 : rc);
    receiver_scan_deinit(&scan);
    return progress_add(r->c->progress, 0, r->c->e);
}

static int read_logs(const struct reading *r, struct error *e)
{
    OWNED_IDENTITIES set = {0};
    int rc = state_subject_identities(r->env.store, &set, e);
    for (uint32_t i = 0; i < set.count && rc == 0; i++) {
        const struct identity *member = &set.items[i];
        rc = member->category == IDENTITY_SOURCE && member->is_present ? read_log(r, member, e) : 0;
    }
    return rc;
}

/* --- all that the store names --- */

static void check_mark(const struct reading *r, const char *name)
{
    OWNED char *folder = text_path(r->c->path, name);
    OWNED_TARGET t = target_of(&disk_real, folder, r->env.store_id);
    OWNED char *path = target_hidden_path(&t, STORE_FILE);
    if (target_check(&t, NULL) != 0) {
        findings_add(r->c->findings, FOUND_LETTERS_MARK, name_of(r->c, path),
                     "it is missing, or does not have the id of the store");
    }
}

static bool is_claimed(struct store *store, const char *folder)
{
    OWNED_BUFFER note = {.max = 16};
    return meta_find_named(store, META_FOLDER, folder, &note, NULL) == 1 &&
           slice_is(buffer_slice(&note), "claimed");
}

/* The store knows its own folders by the path that the data directory had at some start. */
static int check_marks(void *context, const char *folder)
{
    const struct reading *r = context;
    OWNED char *above = text_folder_of(folder);
    OWNED char *late = text_path(above, "late");
    if (text_ends_with(folder, "/dead_letters") && is_claimed(r->env.store, folder)) {
        check_mark(r, "dead_letters");
        if (is_claimed(r->env.store, late)) {
            check_mark(r, "late");
        }
    }
    return 0;
}

int checkup_rows_read(struct checkup *c, const struct data_folder *d)
{
    struct error why;
    OWNED char *waiting = text_path(c->path, WAITING_FOLDER);
    OWNED char *working = lock_file_working_folder(c->path, -1);
    bool has_waiting = disk_has(&disk_real, c->path, WAITING_FOLDER, NULL) == 1;
    struct reading r = {.c = c,
                        .env = {.disk = &disk_real,
                                .data_folder = c->path,
                                .outbox = d->outbox,
                                .store_id = d->store_id,
                                .store = d->store},
                        .working = working,
                        .waiting = has_waiting ? waiting : NULL};
    progress_begin(c->progress, "reading rows and input", 0);
    int rc = target_each(d->store, check_marks, &r, &why);
    rc = rc == 0 ? manifest_each(d->store, 0, read_rows, &r, &why) : rc;
    rc = rc == 0 ? open_file_each(d->store, read_open_file, &r, &why) : rc;
    rc = rc == 0 ? remote_roll_each(d->store, read_remote_open_file, &r, &why) : rc;
    rc = rc == 0 ? read_logs(&r, &why) : rc;
    if (rc != 0 && rc != MILL_ESTOPPED && c->findings->damaged == 0) {
        findings_add(c->findings, FOUND_STORE, "store", "%s", why.message);
    }
    return rc == MILL_ESTOPPED ? rc : 0;
}

/* --- records that were set aside: they have no checksums, but each line is JSON --- */

struct kept {
    struct checkup *c;
    const char *folder;
    bool is_appended; /* so a kill may tear the last line */
};

/* @param number  counts the lines checked  @return NULL, or the fault of the last line checked */
static const char *check_lines(const struct buffer *lines, uint64_t *number)
{
    for (struct slice text = buffer_slice(lines); text.size > 0;) {
        size_t at = 0;
        const char *end = memchr(text.data, '\n', text.size);
        check(end != NULL);
        ++*number;
        size_t size = (size_t)(end - text.data);
        const char *fault = json_check((struct slice){text.data, size}, &at);
        if (fault != NULL) {
            return fault;
        }
        text = (struct slice){end + 1, text.size - size - 1};
    }
    return NULL;
}

static int read_kept_file(void *context, const char *name)
{
    const struct kept *k = context;
    if (!text_ends_with(name, ".json") || (!k->is_appended && !text_starts_with(name, "part-"))) {
        return 0;
    }
    OWNED char *path = text_path(k->folder, name);
    OWNED_BUFFER lines = {.max = SIZE_MAX / 2};
    const char *fault = NULL;
    uint64_t number = 0;
    uint64_t offset = 0;
    int rc = 0;
    do {
        buffer_clear(&lines);
        uint64_t from = offset;
        rc = letter_files_read(&disk_real, path, &offset, READ_BYTES, &lines, NULL);
        if (k->is_appended && lines.size > offset - from) { /* the reader has ended a torn line */
            const char *end = memrchr(lines.data, '\n', lines.size - 1);
            lines.size = end == NULL ? 0 : (size_t)(end - lines.data) + 1;
        }
        fault = rc == 0 ? check_lines(&lines, &number) : NULL;
        rc = rc == 0 ? progress_add(k->c->progress, lines.size, k->c->e) : rc;
    } while (rc == 0 && fault == NULL && lines.size > 0);
    if (fault != NULL) {
        findings_add(k->c->findings, FOUND_LETTERS, name_of(k->c, path),
                     "line %" PRIu64 " is not JSON: %s", number, fault);
    } else if (rc != 0 && rc != MILL_ESTOPPED && rc != MILL_ENOENT) {
        findings_add(k->c->findings, FOUND_LETTERS, name_of(k->c, path), "it %s", fault_of(rc));
    }
    return rc == MILL_ESTOPPED ? rc : 0;
}

int checkup_rows_read_kept(struct checkup *c)
{
    static const char *const names[] = {"dead_letters", "late", KEPT_ROWS_FOLDER};
    int rc = 0;
    progress_begin(c->progress, "reading dead letters", 0);
    for (size_t i = 0; i < sizeof names / sizeof *names && rc != MILL_ESTOPPED; i++) {
        OWNED char *folder = text_path(c->path, names[i]);
        struct kept k = {c, folder, strcmp(names[i], KEPT_ROWS_FOLDER) == 0};
        rc = disk_list(&disk_real, folder, read_kept_file, &k, NULL);
    }
    return rc == MILL_ESTOPPED ? rc : 0;
}
