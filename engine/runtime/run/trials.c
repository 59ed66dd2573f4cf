#include "runtime/run/trials.h"

#include <signal.h>

#include "base/lock.h"

void trials_init(struct trials *all)
{
    *all = (struct trials){.first = NULL};
    pthread_mutex_init(&all->lock, NULL);
}

static void stop(const struct trials_entry *t)
{
    if (t->process > 0) {
        kill(t->process, SIGKILL);
    } else {
        pool_hurry(t->workers);
    }
}

void trials_stop(struct trials *all)
{
    LOCKED(&all->lock);
    all->are_over = true;
    for (const struct trials_entry *t = all->first; t != NULL; t = t->next) {
        stop(t);
    }
}

bool trials_add(struct trials *all, struct trials_entry *entry)
{
    LOCKED(&all->lock);
    entry->next = all->first;
    all->first = entry;
    if (all->are_over) {
        stop(entry);
    }
    return !all->are_over;
}

bool trials_remove(struct trials *all, const struct trials_entry *entry)
{
    struct trials_entry **at = &all->first;
    LOCKED(&all->lock);
    while (*at != entry) {
        at = &(*at)->next;
    }
    *at = entry->next;
    return !all->are_over;
}
