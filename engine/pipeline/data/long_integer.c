#include "pipeline/data/long_integer.h"

#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "pipeline/data/number_text.h"

/* Compare whole numbers that have no zeros at their beginning. */
int mill_long_compare(const char *a, size_t a_size, const char *b, size_t b_size)
{
    bool is_negative = a[0] == '-';
    if (is_negative != (b[0] == '-')) {
        return is_negative ? -1 : 1;
    }
    int order = a_size == b_size ? memcmp(a, b, a_size) : (int)a_size - (int)b_size;
    order = (order > 0) - (order < 0);
    return is_negative ? -order : order;
}

bool long_integer_is(struct slice text)
{
    static const char least[] = "-9223372036854775808";
    static const char largest[] = "18446744073709551615";
    if (text.size < sizeof largest - 1 || text.size > LONG_INTEGER_BYTES_MAX) {
        return false;
    }
    size_t first = text.data[0] == '-';
    for (size_t i = first; i < text.size; i++) {
        if (text.data[i] < (i == first ? '1' : '0') || text.data[i] > '9') {
            return false;
        }
    }
    return mill_long_compare(text.data, text.size, least, sizeof least - 1) < 0 ||
           mill_long_compare(text.data, text.size, largest, sizeof largest - 1) > 0;
}

double long_integer_number(struct slice text)
{
    double v = 0;
    bool is_read = number_text_read(text.data, text.size, &v);
    check(is_read);
    return v;
}

size_t long_integer_precision(struct slice text)
{
    while (text.data[text.size - 1] == '0') {
        text.size--;
    }
    return text.size - (text.data[0] == '-');
}

struct slice long_integer_of_number(double v, char *into)
{
    char usual[NUMBER_TEXT_BYTES];
    struct slice text = {into, 0};
    if (fabs(v) < 0x1p63 || fabs(v) >= 1e80) {
        return text;
    }
    snprintf(usual, sizeof usual, "%.*e", DBL_DIG - 1, v);
    const char *at = usual;
    for (; *at != 'e'; at++) {
        into[text.size] = *at;
        text.size += *at != '.';
    }
    size_t zeros = (size_t)strtol(at + 1, NULL, 10) - (DBL_DIG - 1);
    if (strtod(usual, NULL) != v || text.size + zeros > LONG_INTEGER_BYTES_MAX) {
        return (struct slice){into, 0};
    }
    memset(into + text.size, '0', zeros);
    text.size += zeros;
    return long_integer_is(text) ? text : (struct slice){into, 0};
}

/* A double of few digits, such as 1e30, stands for these digits. Others stand for their value. */
int mill_long_compare_number(const char *text, size_t size, double v)
{
    double near = long_integer_number((struct slice){text, size});
    if (near != v) {
        return near < v ? -1 : 1;
    }
    char bytes[2 * LONG_INTEGER_BYTES_MAX];
    struct slice other = long_integer_of_number(v, bytes);
    if (other.size == 0) {
        other.size = (size_t)snprintf(bytes, sizeof bytes, "%.0f", v);
    }
    return mill_long_compare(text, size, other.data, other.size);
}
