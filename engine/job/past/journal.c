#include "job/past/journal.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/disk.h"
#include "base/failpoint.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/memory.h"
#include "base/text.h"

#define SUBFOLDER       "batches"
#define HEAD_BYTES      13
#define COMMITTED       1
#define FRAME_BYTES_MAX (2 * PAST_RECORD_BYTES_MAX)
#define WAITING_BYTES   (64 * KIB) /* of batches that are not stored */
#define FILE_BYTES      (4 * MIB)  /* a start reads the newest file */

/* --- frames --- */

enum frame_state { FRAME_NONE, FRAME_TORN, FRAME_OFFERED, FRAME_COMMITTED };

/* @param is_offer_wanted  false: return FRAME_NONE for a frame that is not committed
 * @return a frame_state, or MILL_EIO */
static int read_frame(struct journal_reader *r, bool is_offer_wanted, struct error *e)
{
    char head[HEAD_BYTES];
    size_t got = 0;
    int rc = file_read(r->fd, head, sizeof head, r->offset, &got);
    if (rc == 0 && (got < sizeof head || (head[0] == 0 && !is_offer_wanted))) {
        return FRAME_NONE;
    }
    uint32_t size = rc == 0 ? bytes_get_u32(head + 1) : 0;
    buffer_clear(&r->frame);
    if (rc == 0 && (size == 0 || buffer_reserve(&r->frame, size) != 0)) {
        return FRAME_TORN;
    }
    rc = rc == 0 ? file_read(r->fd, r->frame.data, size, r->offset + sizeof head, &got) : rc;
    if (rc != 0) {
        return error_set_system(e, errno, "cannot read %s/past/" SUBFOLDER, r->data_path);
    }
    if (got < size || hash_bytes(r->frame.data, size) != bytes_get_u64(head + 5)) {
        return FRAME_TORN;
    }
    r->offset += sizeof head + size;
    reader_init(&r->rest, r->frame.data, size);
    past_batch_clear(&r->batch);
    return head[0] == 0 ? FRAME_OFFERED : FRAME_COMMITTED;
}

static int report_damage(const struct journal_reader *r, struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "the record of a batch in %s/past/" SUBFOLDER " is damaged",
                     r->data_path);
}

static int report_dropped(const struct journal_reader *r, struct error *e)
{
    return error_set(e, MILL_ENOENT, "that part of the past is not kept in %s", r->data_path);
}

/* --- reading --- */

void journal_reader_open(struct journal_reader *r, const char *data_path, uint64_t first)
{
    *r = (struct journal_reader){.data_path = memory_text(data_path), .fd = -1, .next = first};
    buffer_init(&r->frame, FRAME_BYTES_MAX);
    past_batch_init(&r->batch);
}

void journal_reader_close(struct journal_reader *r)
{
    if (r->data_path != NULL && r->fd >= 0) {
        close(r->fd);
    }
    memory_free(r->data_path);
    buffer_deinit(&r->frame);
    past_batch_deinit(&r->batch);
    *r = (struct journal_reader){.fd = -1};
}

static int open_file(struct journal_reader *r, uint64_t first, struct error *e)
{
    OWNED char *path = past_path(r->data_path, SUBFOLDER, first, ".log");
    int fd = file_open(path);
    if (fd < 0) {
        return errno == ENOENT ? report_dropped(r, e)
                               : error_set_system(e, errno, "cannot open %s", path);
    }
    file_close(r->fd);
    r->fd = fd;
    r->file = first;
    r->offset = 0;
    return 0;
}

/* Whether a checkpoint comes just before the wanted batch, which then has not been written yet. */
static bool is_to_come(const struct journal_reader *r)
{
    OWNED char *path = past_path(r->data_path, "checkpoints", r->next - 1, "");
    return access(path, F_OK) == 0;
}

static bool is_removed(int fd)
{
    struct stat s;
    return fstat(fd, &s) == 0 && s.st_nlink == 0;
}

/* Open the file with the next batch. The open file, if any, has ended.
 * @return 1: try again; 0: no more is committed; or an error */
static int find_file(struct journal_reader *r, struct error *e)
{
    OWNED_NUMBERS files = {.count = 0};
    int rc = past_list(r->data_path, SUBFOLDER, ".log", &files, e);
    uint32_t count = 0; /* that begin at or before the next batch */
    while (count < files.count && files.items[count] <= r->next) {
        count++;
    }
    if (rc == 0 && count > 0 && (r->fd < 0 || files.items[count - 1] > r->file)) {
        rc = open_file(r, files.items[count - 1], e);
        return rc == 0 ? 1 : rc;
    }
    bool is_gone = r->fd < 0 || is_removed(r->fd);
    if (rc != 0 || (count == files.count && (!is_gone || is_to_come(r)))) {
        return rc;
    }
    rc = r->fd < 0 ? FRAME_NONE : read_frame(r, false, e); /* the file may have grown meanwhile */
    if (rc < 0 || rc == FRAME_COMMITTED) {
        return rc < 0 ? rc : 1;
    }
    return is_gone ? report_dropped(r, e) : report_damage(r, e);
}

int journal_next(struct journal_reader *r, const struct past_batch **batch, struct error *e)
{
    for (int rc = 1;;) {
        while (reader_left(&r->rest) == 0 && rc > 0) {
            rc = r->fd < 0 ? FRAME_NONE : read_frame(r, false, e);
            rc = rc == FRAME_TORN ? report_damage(r, e) : rc;
            rc = rc == FRAME_NONE ? find_file(r, e) : rc;
        }
        if (rc <= 0) {
            return rc;
        }
        if (past_batch_decode(&r->rest, &r->batch) != 0 || r->batch.index > r->next) {
            return report_damage(r, e);
        }
        if (r->batch.index == r->next) {
            r->next++;
            *batch = &r->batch;
            return 1;
        }
    }
}

int journal_last(const char *data_path, struct past_batch *batch, struct error *e)
{
    OWNED_NUMBERS files = {.count = 0};
    int rc = past_list(data_path, SUBFOLDER, ".log", &files, e);
    for (uint32_t i = files.count; i > 0 && rc == 0; i--) {
        OWNED_JOURNAL r;
        const struct past_batch *b = NULL;
        journal_reader_open(&r, data_path, files.items[i - 1]);
        while ((rc = journal_next(&r, &b, e)) == 1) {
            past_batch_copy(batch, b);
        }
        rc = rc == 0 && b != NULL ? 1 : rc;
    }
    return rc;
}

/* --- writing --- */

void journal_writer_init(struct journal_writer *w, const char *data_path)
{
    *w = (struct journal_writer){.data_path = data_path, .fd = -1};
    buffer_init(&w->frame, FRAME_BYTES_MAX);
    past_batch_init(&w->before);
}

void journal_writer_deinit(struct journal_writer *w)
{
    file_close(w->fd);
    buffer_deinit(&w->frame);
    past_batch_deinit(&w->before);
    past_numbers_clear(&w->blobs);
}

static int report_write(const struct journal_writer *w, struct error *e)
{
    return error_set_system(e, errno, "cannot write to %s/past/" SUBFOLDER, w->data_path);
}

void journal_add_blobs(struct past_numbers *blobs, const struct past_batch *b)
{
    struct past_section s;
    past_numbers_add(blobs, b->script);
    for (size_t at = 0; past_next_section(b, &at, &s);) {
        if (s.kind == PAST_BLOB && s.bytes.size == sizeof(uint64_t)) {
            past_numbers_add(blobs, bytes_get_u64(s.bytes.data));
        }
    }
}

static int open_for_writing(struct journal_writer *w, uint64_t first, int flags, struct error *e)
{
    OWNED char *path = past_path(w->data_path, SUBFOLDER, first, ".log");
    OWNED char *folder = text_folder_of(path);
    int rc = disk_make_folder(&disk_real, folder, e);
    w->fd = rc == 0 ? open(path, O_WRONLY | O_CLOEXEC | flags, 0666) : -1;
    w->first = first;
    return rc == 0 && w->fd < 0 ? report_write(w, e) : rc;
}

static int cut_offer(struct journal_writer *w, struct error *e)
{
    bool has_failed = w->open_size > 0 && ftruncate(w->fd, (off_t)w->size) != 0;
    w->open_size = 0;
    return has_failed ? report_write(w, e) : 0;
}

static void put_head(char *frame, size_t size)
{
    bytes_put_u32(frame + 1, (uint32_t)size);
    bytes_put_u64(frame + 5, hash_bytes(frame + HEAD_BYTES, size));
}

static int write_frame(struct journal_writer *w, struct error *e)
{
    put_head(w->frame.data, w->frame.size - HEAD_BYTES);
    int rc =
        w->fd < 0 ? open_for_writing(w, w->frame_first, O_CREAT | O_TRUNC, e) : cut_offer(w, e);
    rc = rc == 0 ? FAILPOINT_RESULT(past_write, e) : rc;
    if (rc == 0 && file_write(w->fd, w->frame.data, w->frame.size, w->size) != 0) {
        rc = report_write(w, e);
    }
    w->open_size = w->frame.size;
    buffer_trim(&w->frame, 2 * WAITING_BYTES);
    past_batch_clear(&w->before);
    return rc;
}

int journal_confirm(struct journal_writer *w, struct error *e)
{
    const char mark = COMMITTED;
    check(w->open_size > 0);
    if (file_write(w->fd, &mark, 1, w->size) != 0) {
        return report_write(w, e);
    }
    w->size += w->open_size;
    w->written += w->open_size;
    w->open_size = 0;
    return 0;
}

int journal_flush(struct journal_writer *w, struct error *e)
{
    if (w->frame.size == 0) {
        return 0;
    }
    int rc = write_frame(w, e);
    return rc == 0 ? journal_confirm(w, e) : rc;
}

static int add_to_frame(struct journal_writer *w, const struct past_batch *b, struct error *e)
{
    static const char head[HEAD_BYTES];
    int rc = 0;
    if (w->frame.size == 0) {
        rc = w->size >= FILE_BYTES ? journal_roll(w, e) : 0;
        w->frame_first = b->index;
        (void)!buffer_append(&w->frame, head, sizeof head);
    }
    if (rc == 0 && past_batch_encode(b, &w->before, &w->frame) != 0) {
        return error_set(e, MILL_ELIMIT, "the record of batch %" PRIu64 " has more than %zu MiB",
                         b->number, (size_t)(PAST_RECORD_BYTES_MAX / MIB));
    }
    journal_add_blobs(&w->blobs, b);
    return rc;
}

int journal_add(struct journal_writer *w, const struct past_batch *b, struct error *e)
{
    int rc = add_to_frame(w, b, e);
    past_batch_copy(&w->before, b);
    return rc == 0 && w->frame.size >= WAITING_BYTES ? journal_flush(w, e) : rc;
}

int journal_offer(struct journal_writer *w, const struct past_batch *b, struct error *e)
{
    int rc = journal_flush(w, e);
    rc = rc == 0 ? add_to_frame(w, b, e) : rc;
    return rc == 0 ? write_frame(w, e) : rc;
}

static int write_blob_list(const struct journal_writer *w, struct error *e)
{
    OWNED char *path = past_path(w->data_path, SUBFOLDER, w->first, ".blobs");
    OWNED char *bytes = memory_zero(w->blobs.count + 1, sizeof(uint64_t));
    for (uint32_t i = 0; i < w->blobs.count; i++) {
        bytes_put_u64(bytes + i * sizeof(uint64_t), w->blobs.items[i]);
    }
    return past_write_file(path, bytes, w->blobs.count * sizeof(uint64_t), e);
}

int journal_roll(struct journal_writer *w, struct error *e)
{
    int rc = journal_flush(w, e);
    if (rc != 0 || w->fd < 0) {
        return rc;
    }
    rc = cut_offer(w, e);
    rc = rc == 0 && fdatasync(w->fd) != 0 ? report_write(w, e) : rc;
    rc = rc == 0 ? write_blob_list(w, e) : rc;
    close(w->fd);
    w->fd = -1;
    w->size = 0;
    past_numbers_clear(&w->blobs);
    return rc;
}

/* --- a start --- */

/* Find the end of what is committed in the reader's file. */
static int find_end(struct journal_writer *w, struct journal_reader *r, journal_judge_fn judge,
                    void *context, struct past_batch *last, struct error *e)
{
    int state = FRAME_COMMITTED;
    while (state == FRAME_COMMITTED && (state = read_frame(r, true, e)) >= FRAME_OFFERED) {
        while (reader_left(&r->rest) > 0) {
            if (past_batch_decode(&r->rest, &r->batch) != 0 || r->batch.index != r->next++) {
                return report_damage(r, e);
            }
            journal_add_blobs(&w->blobs, &r->batch);
        }
        if (state == FRAME_OFFERED && judge != NULL && !judge(context, &r->batch)) {
            break;
        }
        past_batch_copy(last, &r->batch);
        w->open_size = r->offset - w->size;
        w->size = state == FRAME_OFFERED ? w->size : r->offset;
        int rc = state == FRAME_OFFERED ? journal_confirm(w, e) : 0;
        if (rc != 0) {
            return rc;
        }
    }
    w->open_size = 1; /* make cut_offer remove the rest of the file */
    return state < 0 ? state : cut_offer(w, e);
}

static int remove_file(const char *data_path, uint64_t first, struct error *e)
{
    OWNED char *log = past_path(data_path, SUBFOLDER, first, ".log");
    OWNED char *blobs = past_path(data_path, SUBFOLDER, first, ".blobs");
    int rc = disk_remove(&disk_real, blobs, e);
    return rc == 0 ? disk_remove(&disk_real, log, e) : rc;
}

int journal_recover(struct journal_writer *w, journal_judge_fn judge, void *context,
                    struct past_batch *last, struct error *e)
{
    OWNED_NUMBERS files = {.count = 0};
    int rc = past_list(w->data_path, SUBFOLDER, ".log", &files, e);
    for (uint32_t i = files.count; i > 0 && rc == 0 && w->fd < 0; i--) {
        uint64_t first = files.items[i - 1];
        OWNED_JOURNAL r;
        journal_reader_open(&r, w->data_path, first);
        rc = open_file(&r, first, e);
        rc = rc == 0 ? open_for_writing(w, first, 0, e) : rc;
        rc = rc == 0 ? find_end(w, &r, judge, context, last, e) : rc;
        if (rc == 0 && w->size == 0) {
            close(w->fd);
            w->fd = -1;
            rc = remove_file(w->data_path, first, e);
        }
    }
    return rc == 0 ? w->fd >= 0 : rc;
}

/* --- dropping --- */

/* @return false: the list is lost; each file names a script at least */
static bool read_blob_list(const char *data_path, uint64_t first, struct past_numbers *into)
{
    OWNED char *path = past_path(data_path, SUBFOLDER, first, ".blobs");
    OWNED_BUFFER bytes = {.max = FRAME_BYTES_MAX};
    bool is_read = disk_read(&disk_real, path, &bytes, NULL) == 0;
    for (size_t at = 0; at + sizeof(uint64_t) <= bytes.size; at += sizeof(uint64_t)) {
        past_numbers_add(into, bytes_get_u64(bytes.data + at));
    }
    return is_read && bytes.size > 0;
}

static int drop_blobs(const struct journal_writer *w, const struct past_numbers *named,
                      struct error *e)
{
    OWNED_NUMBERS all = {.count = 0};
    int rc = past_list(w->data_path, "blobs", "", &all, e);
    for (uint32_t i = 0; i < all.count && rc == 0; i++) {
        if (!past_numbers_has(named, all.items[i]) && !past_numbers_has(&w->blobs, all.items[i])) {
            OWNED char *path = past_path(w->data_path, "blobs", all.items[i], "");
            rc = disk_remove(&disk_real, path, e);
        }
    }
    return rc;
}

/* A new file begins after each checkpoint, so a file that begins at or before `index` has no later
 * batch. */
int journal_drop(struct journal_writer *w, uint64_t index, uint64_t kept, struct error *e)
{
    OWNED_NUMBERS files = {.count = 0};
    OWNED_NUMBERS named = {.count = 0};
    bool are_known = true;
    past_numbers_add(&named, kept);
    int rc = past_list(w->data_path, SUBFOLDER, ".log", &files, e);
    for (uint32_t i = 0; i < files.count && rc == 0; i++) {
        if (files.items[i] <= index) {
            rc = remove_file(w->data_path, files.items[i], e);
        } else if (w->fd < 0 || files.items[i] != w->first) {
            are_known = read_blob_list(w->data_path, files.items[i], &named) && are_known;
        }
    }
    return rc == 0 && are_known ? drop_blobs(w, &named, e) : rc;
}

/* Cut the file after the record that the reader has just returned, which may be in the middle of a
 * frame. */
static int write_shorter(const struct journal_reader *r, struct error *e)
{
    OWNED char *path = past_path(r->data_path, SUBFOLDER, r->file, ".log");
    OWNED_BUFFER all = {.max = SIZE_MAX / 2};
    size_t left = reader_left(&r->rest);
    size_t size = (size_t)((const char *)r->rest.at - r->frame.data);
    size_t end = (size_t)r->offset - left;
    int rc = disk_read(&disk_real, path, &all, e);
    if (rc != 0 || all.size <= end) {
        return rc;
    }
    put_head(all.data + end - size - HEAD_BYTES, size);
    return disk_replace(&disk_real, path, all.data, end, e);
}

static int cut_file(const char *data_path, uint64_t first, uint64_t index, struct error *e)
{
    OWNED_JOURNAL r;
    struct journal_writer w;
    const struct past_batch *b = NULL;
    journal_reader_open(&r, data_path, first);
    journal_writer_init(&w, data_path);
    w.first = first;
    int rc = 1;
    while (r.next <= index && (rc = journal_next(&r, &b, e)) == 1) {
        journal_add_blobs(&w.blobs, b);
    }
    if (rc == 1) {
        rc = write_shorter(&r, e);
        rc = rc == 0 ? write_blob_list(&w, e) : rc;
    }
    journal_writer_deinit(&w);
    return rc;
}

int journal_cut(const char *data_path, uint64_t index, struct error *e)
{
    OWNED_NUMBERS files = {.count = 0};
    int rc = past_list(data_path, SUBFOLDER, ".log", &files, e);
    uint32_t count = files.count;
    for (; count > 0 && files.items[count - 1] > index && rc == 0; count--) {
        rc = remove_file(data_path, files.items[count - 1], e);
    }
    return rc == 0 && count > 0 ? cut_file(data_path, files.items[count - 1], index, e) : rc;
}
