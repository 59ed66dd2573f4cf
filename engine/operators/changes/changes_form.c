#include "operators/changes/changes_form.h"

const struct state_form *changes_form_of(const char *kind)
{
    (void)kind;
    return NULL;
}
