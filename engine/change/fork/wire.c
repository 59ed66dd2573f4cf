#include "change/fork/wire.h"

#include <errno.h>
#include <poll.h>
#include <unistd.h>

#include "base/check.h"
#include "base/file.h"

#define READ_BYTES ((size_t)256 << 10)

/* A buffer that has failed stays so, and wire_flush reports it. */
void wire_add(struct buffer *out, struct wire_head head, struct slice bytes)
{
    head.size = bytes.size;
    (void)!buffer_append(out, &head, sizeof head);
    (void)!buffer_append(out, bytes.data, bytes.size);
}

int wire_flush(int fd, struct buffer *out, struct error *e)
{
    int rc = out->failed ? error_set(e, MILL_ELIMIT, "a message of a fork is too large") : 0;
    if (rc == 0 && file_write_stream(fd, out->data, out->size) != 0) {
        rc = error_set(e, MILL_EPIPE, "the other side of a fork has ended");
    }
    buffer_clear(out);
    return rc;
}

/* Read until `size` bytes follow r->at. */
static int fill(struct wire_reader *r, size_t size, struct error *e)
{
    if (r->in.size - r->at < size && r->at > 0) {
        buffer_drop(&r->in, r->at);
        r->at = 0;
    }
    while (r->in.size - r->at < size) {
        if (buffer_reserve(&r->in, READ_BYTES) != 0) {
            return error_set(e, MILL_ELIMIT, "a message of a fork is too large");
        }
        ssize_t n = read(r->fd, r->in.data + r->in.size, READ_BYTES);
        if (n == 0 || (n < 0 && errno != EINTR)) {
            return error_set(e, MILL_EPIPE, "the other side of a fork has ended");
        }
        r->in.size += n > 0 ? (size_t)n : 0;
    }
    return 0;
}

int wire_read(struct wire_reader *r, struct wire_head *head, struct slice *bytes, struct error *e)
{
    int rc = fill(r, sizeof *head, e);
    if (rc == 0) {
        memcpy(head, r->in.data + r->at, sizeof *head);
        rc = fill(r, sizeof *head + head->size, e);
    }
    if (rc == 0) {
        *bytes = (struct slice){r->in.data + r->at + sizeof *head, head->size};
        r->at += sizeof *head + head->size;
    }
    return rc;
}

bool wire_is_ready(const struct wire_reader *r, int wait_ms)
{
    struct pollfd wanted = {.fd = r->fd, .events = POLLIN};
    return r->at < r->in.size || poll(&wanted, 1, wait_ms) > 0;
}

/* --- structs: their memory, then what their pointers point to --- */

static void add_slice(struct buffer *b, struct slice s)
{
    (void)!bytes_add_string(b, s.data, s.size);
}

static void add_text(struct buffer *b, const char *text)
{
    add_slice(b, (struct slice){text, text == NULL ? 0 : strlen(text) + 1});
}

static void take_struct(struct reader *in, void *into, size_t size)
{
    struct slice bytes = reader_bytes(in, size);
    check(!in->failed);
    memcpy(into, bytes.data, size);
}

static struct slice take_slice(struct reader *in, struct arena *arena)
{
    struct slice s = reader_string(in);
    return (struct slice){s.size == 0 ? NULL : arena_copy(arena, s.data, s.size), s.size};
}

static const char *take_text(struct reader *in, struct arena *arena)
{
    return take_slice(in, arena).data;
}

void wire_start_encode(const struct wire_start *s, struct buffer *into)
{
    (void)!buffer_append(into, s, sizeof *s);
    add_text(into, s->data);
    add_text(into, s->links);
    add_text(into, s->own);
    add_slice(into, s->memory);
    add_slice(into, s->request);
    add_slice(into, s->text);
    add_slice(into, s->rebuild);
    add_slice(into, s->key);
}

void wire_start_decode(struct slice bytes, struct arena *arena, struct wire_start *s)
{
    struct reader in = reader_of(bytes);
    take_struct(&in, s, sizeof *s);
    s->data = take_text(&in, arena);
    s->links = take_text(&in, arena);
    s->own = take_text(&in, arena);
    s->memory = take_slice(&in, arena);
    s->request = take_slice(&in, arena);
    s->text = take_slice(&in, arena);
    s->rebuild = take_slice(&in, arena);
    s->key = take_slice(&in, arena);
    check(!in.failed);
}

static void add_output(struct buffer *b, const struct fork_output *o)
{
    OWNED_BUFFER settings = {.max = WIRE_BYTES_MAX};
    b->failed = settings_encode(&o->graph.settings, &settings) != 0 || b->failed;
    (void)!buffer_append(b, o, sizeof *o);
    add_text(b, o->identity);
    add_text(b, o->graph.kind);
    add_text(b, o->graph.label);
    add_text(b, o->graph.format);
    add_text(b, o->graph.target);
    add_text(b, o->graph.detail);
    add_slice(b, buffer_slice(&settings));
}

static void take_output(struct reader *in, struct arena *arena, struct fork_output *o)
{
    take_struct(in, o, sizeof *o);
    o->identity = take_text(in, arena);
    o->graph.kind = take_text(in, arena);
    o->graph.label = take_text(in, arena);
    o->graph.format = take_text(in, arena);
    o->graph.target = take_text(in, arena);
    o->graph.detail = take_text(in, arena);
    bool is_whole = settings_decode(reader_string(in), arena, &o->graph.settings);
    check(is_whole);
}

void wire_script_encode(const struct fork_script *s, struct buffer *into)
{
    (void)!buffer_append(into, s, sizeof *s);
    for (uint32_t i = 0; i < s->output_count; i++) {
        add_output(into, &s->outputs[i]);
    }
    for (uint32_t i = 0; i < s->empty_count; i++) {
        (void)!buffer_append(into, &s->empties[i], sizeof *s->empties);
        add_text(into, s->empties[i].identity);
        add_text(into, s->empties[i].label);
    }
    OWNED_BUFFER text = {.max = WIRE_BYTES_MAX};
    OWNED_BUFFER identities = {.max = WIRE_BYTES_MAX};
    if (source_text_encode(&s->text, &text) != 0 ||
        identity_set_encode(&s->identities, &identities) != 0) {
        into->failed = true;
    }
    add_text(into, s->text.path);
    add_slice(into, buffer_slice(&text));
    add_slice(into, buffer_slice(&identities));
}

int wire_script_decode(struct slice bytes, struct arena *arena, struct fork_script *s,
                       struct error *e)
{
    struct reader in = reader_of(bytes);
    take_struct(&in, s, sizeof *s);
    s->text = (struct source_text){.path = NULL};
    s->identities = (struct identity_set){.count = 0};
    s->outputs = arena_alloc(arena, (s->output_count + 1) * sizeof *s->outputs);
    s->empties = arena_alloc(arena, (s->empty_count + 1) * sizeof *s->empties);
    for (uint32_t i = 0; i < s->output_count; i++) {
        take_output(&in, arena, &s->outputs[i]);
    }
    for (uint32_t i = 0; i < s->empty_count; i++) {
        take_struct(&in, &s->empties[i], sizeof *s->empties);
        s->empties[i].identity = take_text(&in, arena);
        s->empties[i].label = take_text(&in, arena);
    }
    const char *path = take_text(&in, arena);
    int rc = source_text_decode(reader_string(&in), &s->text, e);
    if (rc != 0) {
        return rc;
    }
    memory_free(s->text.path);
    s->text.path = memory_text(path);
    return identity_set_decode(reader_string(&in), &s->identities, e);
}
