#include "pipeline/output/sql/exact_numbers.h"

#include "pipeline/data/decimal.h"
#include "pipeline/data/json/json_number.h"
#include "pipeline/data/json/json_spelling.h"
#include "pipeline/output/row_fields.h"

struct mill_cell exact_number_for(const struct column *column, const struct mill_cell *value,
                                  bool keeps_digits, struct arena *arena,
                                  struct number_losses *losses)
{
    struct slice reduced =
        decimal_reduced_text(cell_slice(value), arena_alloc(arena, DECIMAL_TEXT_BYTES));
    bool keeps_zeros = !column->is_key && column->type != COLUMN_INTEGER; /* 1.50 is the key 1.5 */
    struct slice text = keeps_zeros ? cell_slice(value) : reduced;
    struct mill_cell number = json_number_cell(reduced);
    bool is_rounded = number.kind == MILL_UINT64 || cell_is_near(&number) ||
                      (number.kind == MILL_NUMBER && json_spelling_is_long(reduced) &&
                       memchr(reduced.data, '.', reduced.size) != NULL);
    number.known = 0;
    if (column->type == COLUMN_JSON) {
        return cell_bytes(MILL_LIST, text);
    }
    if (column->type == COLUMN_TIME || column->unit_ns != 0) {
        return number;
    }
    if (keeps_digits || column->type == COLUMN_STRING || column->type == COLUMN_BYTES) {
        return cell_bytes(MILL_STRING, text);
    }
    if (is_rounded && column->type == COLUMN_NUMBER) {
        losses->rounded = column;
        return number;
    }
    if (is_rounded && memchr(reduced.data, '.', reduced.size) != NULL) {
        losses->as_text = column;
    }
    return is_rounded ? cell_bytes(MILL_STRING, text) : number;
}
