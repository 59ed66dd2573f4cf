/* Goal: lines of any bytes are joined so that each is in one record, and a joiner that begins at a
 * border makes the same records from there on. The decoder of containers reads any row.
 * Input: one byte that chooses the format and record_begins, then the lines. */
#include "base/hash.h"
#include "engine/decoders.h"
#include "fuzz/fuzz.h"
#include "fuzz/reading.h"
#include "pipeline/format/lines/joiner.h"

#define RECORDS_MAX 256

struct found {
    uint32_t count;
    uint64_t line_count;
    struct {
        uint64_t offset;
        uint64_t hash;
        bool is_border;
    } records[RECORDS_MAX];
};

static void take(struct joiner *j, struct found *found)
{
    for (struct joined_record r; joiner_peek(j, &r) && r.is_ready; joiner_take(j)) {
        check(found->count == 0 || found->records[found->count - 1].offset < r.offset);
        found->records[found->count].offset = r.offset;
        found->records[found->count].hash = hash_bytes(r.text.data, r.text.size);
        found->records[found->count++].is_border = r.is_border;
        found->line_count += r.line_count;
    }
}

/* @return the lines that are not empty */
static uint64_t join(const struct joiner_options *options, struct slice text, size_t at,
                     struct found *found)
{
    struct joiner *j = joiner_create();
    uint64_t count = 0;
    joiner_begin(j, options);
    while (at < text.size) {
        const char *end = memchr(text.data + at, '\n', text.size - at);
        struct slice line = {text.data + at, (end ? (size_t)(end - text.data) : text.size) - at};
        count += options->container == NULL || (line.size > 0 && !slice_is(line, "\r"));
        joiner_add(j, &(struct joiner_line){.text = line, .offset = at});
        take(j, found);
        at += line.size + 1;
    }
    joiner_end(j);
    take(j, found);
    joiner_destroy(j);
    return count;
}

static void check_borders(const struct joiner_options *options, struct slice text)
{
    struct found all = {0};
    uint64_t line_count = join(options, text, 0, &all);
    check(line_count == all.line_count);
    for (uint32_t i = 0; i < all.count; i++) {
        struct found rest = {0};
        if (all.records[i].is_border) {
            (void)join(options, text, all.records[i].offset, &rest);
            check(rest.count == all.count - i);
        }
        for (uint32_t k = 0; k < rest.count; k++) {
            check(rest.records[k].hash == all.records[i + k].hash);
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0) {
        return 0;
    }
    struct slice text = {(const char *)data + 1, 0};
    for (uint32_t lines = 1; text.size < size - 1 && lines < RECORDS_MAX; text.size++) {
        lines += text.data[text.size] == '\n';
    }
    static const char *const names[] = {"text", "cri", "docker"};
    const struct format_ops *format = format_named(names[data[0] % 3]);
    struct joiner_options options = {format->read_container_line, NULL, 1000};
    struct error e = {0};
    if (options.container == NULL || data[0] % 2 == 0) {
        int rc = record_start_compile("[<n:number>]", &options.start, &e);
        check(rc == 0);
    }
    check_borders(&options, text);
    record_start_destroy(options.start);
    if (options.container != NULL) {
        check_decoder(format->create_decoder(&(struct format_options){0}), data + 1, size - 1);
    }
    return 0;
}
