#include "pipeline/format/w3c.h"

bool w3c_is_directive(struct slice line)
{
    static const char *const known[] = {
        W3C_FIELDS,   "#Version:", "#Software:", "#Date:",       "#Start-Date:",
        "#End-Date:", "#Remark:",  "#Log-type:", "#Time Format:"};
    if (line.size == 0 || line.data[0] != '#') {
        return false;
    }
    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
        if (slice_starts_with(line, known[i])) {
            return true;
        }
    }
    return false;
}

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

bool w3c_has_fields(struct slice line, struct slice *names)
{
    _Static_assert(sizeof W3C_FIELDS == sizeof ZEEK_FIELDS, "the names begin at one place");
    size_t from = sizeof W3C_FIELDS - 1;
    size_t to = line.size;
    if (!slice_starts_with(line, W3C_FIELDS) && !slice_starts_with(line, ZEEK_FIELDS)) {
        return false;
    }
    while (from < to && is_blank(line.data[from])) {
        from++;
    }
    while (to > from && is_blank(line.data[to - 1])) {
        to--;
    }
    *names = (struct slice){line.data + from, to - from};
    return true;
}

static bool has(struct slice line, char c)
{
    return line.size > 0 && memchr(line.data, c, line.size) != NULL;
}

csv_separator w3c_separator(struct slice names, struct slice row)
{
    if (has(names, ',')) {
        return ',';
    }
    return has(row, '\t') ? '\t' : ' ';
}
