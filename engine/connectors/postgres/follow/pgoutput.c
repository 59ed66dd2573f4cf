#include "connectors/postgres/follow/pgoutput.h"

#include <stdlib.h>

#define DATA_HEAD_BYTES 24                    /* two LSNs and a time */
#define YEAR_2000_MS    INT64_C(946684800000) /* PostgreSQL counts time from there */

int64_t pg_time_ms(uint64_t time)
{
    return (int64_t)time / 1000 + YEAR_2000_MS;
}

uint64_t pg_lsn_of(const char *text)
{
    char *slash = NULL;
    uint64_t high = strtoull(text, &slash, 16);
    return *slash == '/' ? high << 32 | strtoull(slash + 1, NULL, 16) : 0;
}

uint64_t pg_timeline_end(const char *history, uint64_t timeline)
{
    for (const char *line = history; *line != '\0'; line = strchrnul(line + 1, '\n')) {
        char *after = NULL;
        if (strtoull(line, &after, 10) == timeline) {
            return pg_lsn_of(after);
        }
    }
    return 0;
}

/* --- replication --- */

static const char *read_name(struct reader *in)
{
    return reader_bytes(in, strnlen((const char *)in->at, reader_left(in)) + 1).data;
}

struct pg_described pg_read_column(struct reader *list)
{
    struct pg_described column = {.is_identity = (reader_u8(list) & 1) != 0};
    column.name = read_name(list);
    column.type = reader_u32(list);
    (void)reader_u32(list); /* the type's modifier */
    return column;
}

static uint32_t read_column_count(struct reader *in)
{
    uint32_t count = reader_u16(in);
    in->failed = in->failed || count > PG_COLUMNS_MAX;
    return in->failed ? 0 : count;
}

static void read_relation(struct reader *in, struct pg_message *m)
{
    m->table = reader_u32(in);
    (void)read_name(in); /* the schema */
    (void)read_name(in);
    (void)reader_u8(in); /* the kind of replica identity */
    m->count = read_column_count(in);
    m->list = *in;
    for (uint32_t i = 0; i < m->count; i++) {
        (void)pg_read_column(in);
    }
}

static void read_tuple(struct reader *in, struct pg_tuple *row)
{
    row->count = read_column_count(in);
    for (struct pg_value *v = row->values; v < row->values + row->count; v++) {
        v->presence = (enum pg_presence)reader_u8(in);
        v->text = v->presence == PG_TEXT ? reader_string(in) : (struct slice){"", 0};
        if (v->presence != PG_TEXT && v->presence != PG_NULL && v->presence != PG_UNCHANGED) {
            in->failed = true;
        }
    }
}

static void read_change(struct reader *in, struct pg_message *m)
{
    m->table = reader_u32(in);
    uint8_t tag = reader_u8(in);
    m->has_old = m->kind != PG_INSERT && (tag == 'K' || tag == 'O');
    if (m->has_old) {
        read_tuple(in, &m->old);
    }
    if (m->kind == PG_DELETE) {
        in->failed = in->failed || !m->has_old;
        return;
    }
    tag = m->has_old ? reader_u8(in) : tag;
    read_tuple(in, &m->new);
    in->failed = in->failed || tag != 'N' || (m->has_old && m->old.count != m->new.count);
}

bool pg_read_message(struct slice bytes, struct pg_message *m)
{
    struct reader in = reader_of(bytes);
    uint8_t kind = reader_u8(&in);
    if (kind == 'w') {
        (void)reader_bytes(&in, DATA_HEAD_BYTES);
        kind = reader_u8(&in);
    }
    m->kind = (enum pg_message_kind)kind;
    switch (m->kind) {
    case PG_KEEPALIVE:
        m->lsn = reader_u64(&in);
        (void)reader_u64(&in); /* the server's time */
        m->wants_answer = reader_u8(&in) != 0;
        break;
    case PG_BEGIN:
        m->lsn = reader_u64(&in);
        m->time = reader_u64(&in);
        m->xid = reader_u32(&in);
        break;
    case PG_COMMIT:
        (void)reader_bytes(&in, 1 + sizeof m->lsn); /* flags, and the LSN of BEGIN */
        m->lsn = reader_u64(&in);
        break;
    case PG_RELATION:
        read_relation(&in, m);
        break;
    case PG_INSERT:
    case PG_UPDATE:
    case PG_DELETE:
        read_change(&in, m);
        break;
    case PG_TRUNCATE:
        m->count = reader_u32(&in);
        (void)reader_u8(&in); /* CASCADE, RESTART IDENTITY */
        m->list = in;
        (void)reader_bytes(&in, m->count * sizeof(uint32_t));
        break;
    case PG_TYPE:
    case PG_ORIGIN:
        break;
    default:
        return false;
    }
    return !in.failed;
}

void pg_write_status(char into[PG_STATUS_BYTES], uint64_t received, uint64_t confirmed,
                     int64_t now_ms, bool wants_answer)
{
    into[0] = 'r';
    bytes_put_u64(into + 1, received);
    bytes_put_u64(into + 9, confirmed);
    bytes_put_u64(into + 17, confirmed);
    bytes_put_u64(into + 25, (uint64_t)(now_ms - YEAR_2000_MS) * 1000);
    into[33] = (char)wants_answer;
}

/* --- COPY --- */

/* COPY TO writes no octal or hexadecimal escapes. */
static struct pg_value unescape(char *text, const char *end)
{
    static const char letters[] = "bfnrtv";
    static const char controls[] = "\b\f\n\r\t\v";
    if (slice_is((struct slice){text, (size_t)(end - text)}, "\\N")) {
        return (struct pg_value){PG_NULL, {"", 0}};
    }
    char *to = text;
    for (const char *at = text; at < end; at++) {
        const char *letter = NULL;
        if (*at == '\\' && at + 1 < end) {
            letter = memchr(letters, *++at, sizeof letters - 1);
        }
        *to++ = *(letter != NULL ? &controls[letter - letters] : at);
    }
    return (struct pg_value){PG_TEXT, {text, (size_t)(to - text)}};
}

bool pg_read_copied(char *bytes, size_t size, struct pg_tuple *row)
{
    if (size == 0 || bytes[size - 1] != '\n') {
        return false;
    }
    bool has_escapes = memchr(bytes, '\\', size) != NULL;
    char *at = bytes;
    bytes[size - 1] = '\t';
    for (row->count = 0; at < bytes + size && row->count < PG_COLUMNS_MAX; row->count++) {
        char *end = memchr(at, '\t', (size_t)(bytes + size - at));
        row->values[row->count] =
            has_escapes ? unescape(at, end) : (struct pg_value){PG_TEXT, {at, (size_t)(end - at)}};
        at = end + 1;
    }
    return at == bytes + size;
}
