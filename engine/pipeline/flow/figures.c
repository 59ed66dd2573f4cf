#include "pipeline/flow/figures.h"

#include <stdio.h>
#include <string.h>

#include "base/lock.h"

/* One lock for all: updates are rare, and a struct figures then needs no setup. */
static pthread_mutex_t figures_lock = PTHREAD_MUTEX_INITIALIZER;

static bool update_figure(struct figures *f, const char *name, double value, bool is_gauge)
{
    LOCKED(&figures_lock);
    uint32_t at = 0;
    while (at < f->count && strcmp(f->items[at].name, name) != 0) {
        at++;
    }
    if (at == FIGURES_MAX || strlen(name) >= FIGURE_NAME_BYTES) {
        return false;
    }
    struct figure *one = &f->items[at];
    if (at == f->count) {
        memcpy(one->name, name, strlen(name) + 1);
        f->count++;
    }
    one->value = is_gauge ? value : one->value + value;
    one->is_gauge = is_gauge;
    return true;
}

bool figures_add(struct figures *f, const char *name, double more)
{
    return update_figure(f, name, more, false);
}

bool figures_set(struct figures *f, const char *name, double value)
{
    return update_figure(f, name, value, true);
}

void figures_notice(struct figures *f, const char *text)
{
    LOCKED(&figures_lock);
    snprintf(f->notice, sizeof f->notice, "%s", text);
}

struct figures figures_read(const struct figures *f)
{
    LOCKED(&figures_lock);
    return *f;
}
