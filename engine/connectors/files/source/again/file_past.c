#include "connectors/files/source/again/file_past.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/log.h"
#include "base/min_max.h"
#include "base/spill.h"
#include "base/text.h"
#include "connectors/files/source/folder_tree.h"
#include "pipeline/data/sort.h"
#include "pipeline/source/files/file_name.h"
#include "pipeline/source/files/text_stream.h"
#include "pipeline/source/joined_reader.h"
#include "pipeline/source/source_past.h"

#define STEP_BYTES         ((size_t)LIMIT_CHUNK_BYTES)
#define ENCODING_BYTES_MAX 255
#define NS_PER_S           1000000000
/* Earlier input may lack thousands of files, and all names of a folder may begin alike. */
#define EARLIER_GUESSES_MAX 64
/* Listing all subfolders takes one part in so many of the time. */
#define TREE_PARTS 10

/* The details of a block. */
struct wanted {
    const struct recorded_block *b;
    uint64_t inode;
    int64_t mtime_ns;
    struct file_text head; /* of the file's text */
    uint64_t tail;         /* hash of the bytes before b->next; 0: not known */
    struct file_reading reading;
    char encoding[ENCODING_BYTES_MAX + 1];

    bool is_packed; /* this and the following fields are as in the block's input_file */
    struct file_text packed_head;
    uint64_t size;
    uint64_t read;
    uint64_t text_end;

    uint32_t
        name_size; /* of its path below the folder of the source; 0: that reads no subfolders */
};

static struct file_finder *of(struct source_finder *f)
{
    return (struct file_finder *)f;
}

/* --- details --- */

static void add_head(struct buffer *into, struct file_text head)
{
    (void)!bytes_add_u32(into, head.size);
    (void)!bytes_add_u64(into, head.hash);
}

static struct file_text read_head(struct reader *in)
{
    struct file_text head = {.size = reader_u32(in)};
    head.hash = reader_u64(in);
    in->failed = in->failed || head.size > FILE_HEAD_BYTES;
    return head;
}

static uint64_t tail_of(const struct input_file *file, uint64_t next)
{
    if (file->is_packed) {
        return next == file->packed.end ? file->packed.tail : 0;
    }
    uint64_t tail = next <= file->head_size ? 0 : input_file_tail(file, next);
    return tail != 0 && input_file_is_rewritten(file) ? 0 : tail;
}

static void add_details(const struct known_file *known, const struct input_file *file,
                        int64_t mtime_ns, uint64_t tail, struct buffer *details)
{
    const char *encoding = file->reading.encoding == NULL ? "" : file->reading.encoding;
    struct file_text bytes = {file->head_size, file->head_hash};
    struct file_text text = file->packed.head.size > 0 ? file->packed.head : known->text;
    (void)!bytes_add_u64(details, known->identity.inode);
    (void)!bytes_add_u64(details, (uint64_t)mtime_ns);
    add_head(details, file->is_packed ? text : bytes);
    (void)!bytes_add_u64(details, tail);
    (void)!bytes_add_string(details, encoding, strnlen(encoding, ENCODING_BYTES_MAX));
    (void)!bytes_add_u8(details, file->reading.is_binary);
    (void)!bytes_add_u8(details, file->is_packed);
    if (file->is_packed) {
        add_head(details, bytes);
        (void)!bytes_add_u64(details, file->size);
        (void)!bytes_add_u64(details, file->read);
        (void)!bytes_add_u64(details, file->packed.end);
    }
}

static void add_name_size(const struct known_file *known, const struct graph_source *graph,
                          struct buffer *details)
{
    if (graph != NULL && (known->flags & FILE_OBJECT) == 0 &&
        settings_flag(&graph->settings, "recursive")) {
        (void)!bytes_add_u32(details, (uint32_t)strlen(known->name));
    }
}

void file_past_describe(const struct known_file *known, const struct source_block *block,
                        const struct source_done *done, struct buffer *details)
{
    const struct input_file *file = block->input;
    add_details(known, file, known->opened_mtime_ns, tail_of(file, done->next), details);
    add_name_size(known, block->graph, details);
}

void file_past_describe_known(const struct known_file *known, const struct graph_source *graph,
                              struct buffer *details)
{
    const struct input_file file = {
        .size = known->packed_size,
        .is_packed = (known->flags & FILE_PACKED) != 0,
        .reading = file_reading_of(graph),
        .head_size = known->head.size,
        .head_hash = known->head.hash,
        .packed.end = known->offset,
    };
    add_details(known, &file, known->mtime_ns, known->tail, details);
    add_name_size(known, graph, details);
}

static int read_details(const struct recorded_block *b, struct wanted *w, struct error *e)
{
    struct reader in = reader_of(b->details);
    *w = (struct wanted){.b = b, .inode = reader_u64(&in)};
    w->mtime_ns = (int64_t)reader_u64(&in);
    w->head = read_head(&in);
    w->tail = reader_u64(&in);
    struct slice encoding = reader_string(&in);
    memcpy(w->encoding, encoding.data, min_u64(encoding.size, ENCODING_BYTES_MAX));
    w->reading.encoding = encoding.size > 0 ? w->encoding : NULL;
    w->reading.is_binary = reader_u8(&in) != 0;
    w->is_packed = reader_u8(&in) != 0;
    if (w->is_packed) {
        w->packed_head = read_head(&in);
        w->size = reader_u64(&in);
        w->read = reader_u64(&in);
        w->text_end = reader_u64(&in);
    }
    w->name_size = reader_left(&in) > 0 ? reader_u32(&in) : 0;
    bool fits = w->name_size == 0 || w->name_size < strlen(b->block.partition_name);
    return in.failed || !fits ? section_fail(e) : 0;
}

/* --- recognizing the file --- */

static bool has_head(int fd, struct file_text head)
{
    char bytes[FILE_HEAD_BYTES];
    size_t got = 0;
    return file_read(fd, bytes, head.size, 0, &got) == 0 && got == head.size &&
           (got == 0 || hash_bytes(bytes, got) == head.hash);
}

static bool has_block(const struct file_finder *f, const struct found_file *file,
                      const struct wanted *w)
{
    struct listed_file now;
    if (!file->is_open || file_fstat(file->fd, &now) != 0) {
        return false;
    }
    if (!file->is_text) { /* a packed file is read to its end, which a joined block must not be */
        return w->is_packed && !f->base.reads_otherwise && now.size >= w->size &&
               has_head(file->fd, w->packed_head);
    }
    struct input_file text = {.fd = file->fd};
    return now.size >= w->b->next && has_head(file->fd, w->head) &&
           (w->tail == 0 || input_file_tail(&text, w->b->next) == w->tail);
}

static void forget(struct found_file *file)
{
    if (file->is_open) {
        close(file->fd);
    }
    *file = (struct found_file){.is_open = false};
}

/* Unpacks the file into a scratch file. `bytes` holds the first `got` bytes of text. If the file
 * does not unpack to its end, the copy has the text up to the fault. */
static int copy_text(struct file_finder *f, char *bytes, size_t got, int *fd, struct error *e)
{
    struct spill copy;
    int rc = spill_open(&copy, f->base.where->scratch, e);
    for (uint64_t at = 0; rc == 0 && got > 0;) {
        if (file_write(copy.fd, bytes, got, at) != 0) {
            rc = error_set_system(e, errno, "cannot unpack a file into %s", f->base.where->scratch);
            close(copy.fd);
        }
        at += got;
        got = rc == 0 && text_stream_read(f->stream, bytes, STEP_BYTES, &got) == 0 ? got : 0;
    }
    *fd = copy.fd;
    return rc;
}

/* Replaces `file` with its unpacked text, if the text begins with the wanted head.
 * @return 0, or the error of writing the copy */
static int unpack(struct file_finder *f, const struct wanted *w, struct found_file *file,
                  struct error *e)
{
    struct listed_file now;
    if (file_fstat(file->fd, &now) != 0) {
        return 0;
    }
    struct input_file packed = {.fd = file->fd, .size = now.size, .reading = w->reading};
    OWNED char *bytes = memory_alloc(FILE_HEAD_BYTES + STEP_BYTES);
    size_t got = 0;
    text_stream_begin(&f->stream, &packed, 0);
    enum file_kind kind = text_stream_format(f->stream)->kind;
    if (text_stream_is_plain(f->stream) || kind == FILE_OTHER || file_format_is_packed(kind) ||
        text_stream_read(f->stream, bytes, FILE_HEAD_BYTES, &got) != 0 || got < w->head.size ||
        (w->head.size > 0 && hash_bytes(bytes, w->head.size) != w->head.hash)) {
        return 0;
    }
    int fd = -1;
    int rc = copy_text(f, bytes, got, &fd, e);
    if (rc == 0) {
        forget(file);
        *file = (struct found_file){true, fd, true, true, .mtime_ns = now.mtime_ns};
    }
    return rc;
}

/* @return 1: the file has the block, or its unpacked text has; 0: it has not; or an error */
static int try_as_recorded(struct file_finder *f, const struct wanted *w, struct found_file *file,
                           struct error *e)
{
    bool has = has_block(f, file, w);
    file->is_text = !has;
    has = has || has_block(f, file, w);
    int rc = has ? 0 : unpack(f, w, file, e);
    return rc != 0 ? rc : has || (file->is_unpacked && has_block(f, file, w));
}

/* Likewise, but only text counts. If the head of the text is not known, that of the bytes is. */
static int try_as_text(struct file_finder *f, const struct wanted *w, struct found_file *file,
                       struct error *e)
{
    if (w->head.size == 0 && !has_head(file->fd, w->packed_head)) {
        return 0;
    }
    int rc = unpack(f, w, file, e);
    if (rc != 0) {
        return rc;
    }
    bool was_plain = !w->is_packed && w->reading.encoding == NULL;
    file->is_text =
        file->is_unpacked || was_plain || (f->stream != NULL && text_stream_is_plain(f->stream));
    file->earlier = w->b->block.partition + 1;
    return file->is_text && has_block(f, file, w);
}

/* @return 1: `path` has the block, and is now open in `file`; 0: it has not; or an error */
static int try_path(struct file_finder *f, const struct wanted *w, const char *path,
                    struct found_file *file, struct error *e)
{
    struct found_file tried = {.fd = file_open(path)};
    if (tried.fd < 0) {
        return errno == ENOENT ? 0 : error_set_system(e, errno, "cannot open %s", path);
    }
    tried.is_open = true;
    int rc = w->b->is_earlier ? try_as_text(f, w, &tried, e) : try_as_recorded(f, w, &tried, e);
    forget(rc == 1 ? file : &tried);
    *file = rc == 1 ? tried : *file;
    return rc;
}

/* --- searching for the file --- */

/* @param guesses  in and out: files so far that have only the beginning of the name in common */
static bool is_related(const struct listed_file *file, const struct wanted *w, const char *name,
                       uint32_t *guesses)
{
    if (file->mtime_ns == w->mtime_ns || file_name_is_rotated(file->name, name)) {
        return true;
    }
    if (strncmp(file->name, name, strcspn(name, ".")) != 0) {
        return false;
    }
    return !w->b->is_earlier || (file->mtime_ns / NS_PER_S >= w->mtime_ns / NS_PER_S &&
                                 (*guesses)++ < EARLIER_GUESSES_MAX);
}

/* Skips files that cannot be opened: they may belong to another user. */
static int search_list(struct file_finder *f, const struct wanted *w, struct found_file *file,
                       struct error *e)
{
    const char *slash = strrchr(w->b->block.partition_name, '/');
    const char *name = slash == NULL ? w->b->block.partition_name : slash + 1;
    uint32_t guesses = 0;
    int rc = 0;
    uint32_t count = f->list.count;
    for (uint32_t i = 0; i < 2 * count && rc == 0; i++) {
        const struct listed_file *listed = &f->list.files[i < count ? i : i - count];
        bool is_same = listed->identity.inode == w->inode;
        if (i < count ? is_same : !is_same && is_related(listed, w, name, &guesses)) {
            OWNED char *path = text_path(f->folder, listed->name);
            rc = try_path(f, w, path, file, e);
            rc = rc == 1 || rc == MILL_ENOSPC ? rc : 0;
        }
    }
    return rc;
}

static int search_folder(struct file_finder *f, const struct wanted *w, struct found_file *file,
                         struct error *e)
{
    OWNED char *folder = text_folder_of(w->b->block.partition_name);
    bool is_listed = f->folder != NULL && strcmp(f->folder, folder) == 0;
    int rc = is_listed ? search_list(f, w, file, e) : 0;
    int64_t changed_ns = 0;
    bool is_same = file_list_changed_at(folder, &changed_ns) == 0 && changed_ns == f->changed_ns;
    if (rc != 0 || (is_listed && is_same && w->b->is_earlier && f->only_checks)) {
        return rc;
    }
    f->changed_ns = changed_ns;
    memory_free(f->folder);
    f->folder = memory_text(folder);
    return file_list_read(&f->list, folder, "*", NULL) == 0 ? search_list(f, w, file, e) : 0;
}

static int compare_inodes(const void *left, const void *right)
{
    uint64_t a = ((const struct listed_file *)left)->identity.inode;
    uint64_t b = ((const struct listed_file *)right)->identity.inode;
    return (a > b) - (a < b);
}

static void list_tree(struct file_finder *f)
{
    int64_t begun_us = clock_elapsed_us();
    struct folder_tree *tree = folder_tree_open(f->root, "*", NULL, false);
    struct read_folder read;
    file_list_clear(&f->tree);
    (void)folder_tree_begin(tree, false);
    while (folder_tree_read_next(tree, &f->tree, &read, NULL) == 1) {
    }
    folder_tree_close(tree);
    sort_array(f->tree.files, f->tree.count, sizeof *f->tree.files, compare_inodes);
    f->tree_until_us = begun_us + (clock_elapsed_us() - begun_us) * TREE_PARTS;
}

static int try_tree(struct file_finder *f, const struct wanted *w, struct found_file *file,
                    struct error *e)
{
    struct listed_file key = {.identity.inode = w->inode};
    const struct listed_file *listed =
        f->tree.count == 0
            ? NULL
            : bsearch(&key, f->tree.files, f->tree.count, sizeof key, compare_inodes);
    OWNED char *path = listed == NULL ? NULL : text_path(f->root, listed->name);
    return path == NULL ? 0 : try_path(f, w, path, file, e);
}

/* The file may have moved to another subfolder, or its folder may have another name. */
static int search_tree(struct file_finder *f, const struct wanted *w, struct found_file *file,
                       struct error *e)
{
    if (w->name_size == 0) {
        return 0;
    }
    const char *path = w->b->block.partition_name;
    OWNED char *root = memory_copy(path, strlen(path) - w->name_size);
    if (f->root == NULL || strcmp(f->root, root) != 0) {
        memory_free(f->root);
        f->root = memory_text(root);
        list_tree(f);
    }
    int rc = try_tree(f, w, file, e);
    if (rc != 0 || clock_elapsed_us() < f->tree_until_us) {
        return rc;
    }
    list_tree(f);
    return try_tree(f, w, file, e);
}

static int say_gone(const struct file_finder *f, const struct wanted *w, struct error *e)
{
    const char *path = w->b->block.partition_name;
    struct listed_file now;
    if (file_stat(path, &now) != 0) {
        return error_set(e, MILL_ENOENT, "%s is gone, and no file of %s has its content", path,
                         f->folder);
    }
    return error_set(e, MILL_ENOENT,
                     "%s does not have the bytes %" PRIu64 " to %" PRIu64
                     " that the job read, nor has another file of %s",
                     path, w->b->block.start, w->b->next, f->folder);
}

static bool is_same_reading(const struct file_reading *a, const struct file_reading *b)
{
    return strcmp(a->encoding == NULL ? "" : a->encoding, b->encoding == NULL ? "" : b->encoding) ==
           0;
}

static int find(struct file_finder *f, const struct recorded_block *b, struct wanted *w,
                struct found_file **result, struct error *e)
{
    struct found_file *file = *result = &f->files[b->block.partition % FILE_FINDER_FILES];
    int rc = read_details(b, w, e);
    if (rc == 0 && f->base.graph != NULL && !is_same_reading(&w->reading, &f->lines.reading)) {
        return error_set(e, MILL_ENOENT,
                         "%s was read with another encoding, so its batches begin and end at other "
                         "bytes",
                         b->block.partition_name);
    }
    bool may_have = !b->is_earlier || file->earlier == b->block.partition + 1;
    if (rc != 0 || (may_have && has_block(f, file, w))) {
        return rc;
    }
    rc = try_path(f, w, f->copy != NULL ? f->copy : b->block.partition_name, file, e);
    rc = rc == 0 ? search_folder(f, w, file, e) : rc;
    rc = rc == 0 ? search_tree(f, w, file, e) : rc;
    return rc == 0 ? say_gone(f, w, e) : rc == 1 ? 0 : rc;
}

/* --- the finder --- */

int file_past_open(struct source_finder *f, const struct source_options *o, struct error *e)
{
    (void)e;
    of(f)->lines.reading = file_reading_of(o->graph);
    return 0;
}

void file_past_close(struct source_finder *base)
{
    struct file_finder *f = of(base);
    for (size_t i = 0; i < FILE_FINDER_FILES; i++) {
        forget(&f->files[i]);
    }
    memory_free(f->folder);
    file_list_deinit(&f->list);
    memory_free(f->root);
    file_list_deinit(&f->tree);
    text_stream_destroy(f->stream);
}

/* An unpacked copy takes disk space, so it is closed after its last block. */
static void leave(struct found_file *file, const struct recorded_block *b)
{
    struct listed_file now;
    if (file->is_unpacked && file_fstat(file->fd, &now) == 0 &&
        (b->is_earlier ? b->block.end >= b->block.limit : b->next >= now.size)) {
        forget(file);
    }
}

int file_past_find(struct source_finder *f, const struct recorded_block *b, struct error *e)
{
    struct wanted w;
    struct found_file *file = NULL;
    of(f)->only_checks = true;
    int rc = find(of(f), b, &w, &file, e);
    of(f)->only_checks = false;
    leave(file, b);
    return rc;
}

static void begin_packed(struct input_file *input, const struct wanted *w)
{
    OWNED char *head = memory_alloc(FILE_FORMAT_BYTES);
    size_t got = 0;
    (void)!file_read(input->fd, head, (size_t)min_u64(FILE_FORMAT_BYTES, w->size), 0, &got);
    input->format = file_format_find(head, got, &input->reading);
    input->is_packed = true;
    input->size = w->size;
    input->read = w->read;
}

static void begin_text(const struct file_finder *f, const struct wanted *w, uint64_t size,
                       struct source_block *block)
{
    struct input_file *input = block->input;
    input->reading.encoding = NULL;
    input->head_size = w->head.size;
    input->head_hash = w->head.hash;
    block->limit = min_u64(block->limit, w->is_packed ? w->text_end : UINT64_MAX);
    block->limit = input->size = min_u64(block->limit, size);
    block->end = min_u64(block->end, block->limit);
    if (w->is_packed || w->b->is_earlier || f->base.reads_otherwise) {
        block->is_stream = input_file_is_stream(input, block->limit, block->graph);
    }
}

int file_past_take(struct source_finder *base, const struct recorded_block *b,
                   struct source_block *block, struct error *e)
{
    struct file_finder *f = of(base);
    struct wanted w;
    struct found_file *file = NULL;
    struct listed_file now;
    int rc = find(f, b, &w, &file, e);
    if (rc != 0) {
        return rc;
    }
    int fd = file_fstat(file->fd, &now) == 0 ? fcntl(file->fd, F_DUPFD_CLOEXEC, 0) : -1;
    if (fd < 0) {
        return error_set_system(e, errno, "cannot read %s", block->partition_name);
    }
    int64_t mtime_ns = file->is_unpacked ? file->mtime_ns : now.mtime_ns;
    if (!b->block.is_summed && !b->is_earlier && mtime_ns != w.mtime_ns) {
        log_warn_once(block->partition_name,
                      "fork: %s was written to after the job had read it; the part that was read "
                      "seems unchanged, but only samples of it were compared",
                      block->partition_name);
    }
    struct input_file *input = block->input = memory_alloc(sizeof *input);
    *input = (struct input_file){
        .fd = fd, .reading = f->lines.reading, .written_ms = w.mtime_ns / 1000000};
    block->reader = graph_joins_lines(block->graph) ? &joined_file_reader : &file_reader;
    if (file->is_text) {
        begin_text(f, &w, now.size, block);
    } else {
        begin_packed(input, &w);
    }
    leave(file, b);
    return 0;
}

void file_past_give_back(struct source_finder *f, void *input)
{
    (void)f;
    input_file_close(input);
}

uint64_t file_past_find_line(struct source_finder *f, const struct reason_location *at,
                             uint64_t bytes_max)
{
    return line_number_find(&of(f)->lines, at, bytes_max);
}
