#include "connectors/postgres/postgres_hosts.h"

#include <string.h>

#include "base/bytes.h"
#include "base/memory.h"
#include "base/text.h"

static uint32_t count_items(const char *list)
{
    return 1 + (uint32_t)slice_count(slice_of(list), ',');
}

/* An empty item stands for a default, which only libpq knows. */
static bool may_begin_with(const char *list, const char *item)
{
    size_t size = strcspn(list, ",");
    return size == 0 || item == NULL || (strlen(item) == size && memcmp(list, item, size) == 0);
}

static void rotate(char **list)
{
    const char *comma = strchr(*list, ',');
    if (comma != NULL) {
        OWNED char *before = *list;
        *list = text_format("%s,%.*s", comma + 1, (int)(comma - before), before);
    }
}

bool postgres_hosts_pass(struct postgres_hosts *h, const char *name, const char *port)
{
    uint32_t count = count_items(*h->addresses == '\0' ? h->names : h->addresses);
    for (bool is_found = false; !is_found && h->passed < count; h->passed++) {
        bool has_name = strcspn(h->names, ",") > 0;
        is_found = may_begin_with(has_name ? h->names : h->addresses, name) &&
                   may_begin_with(h->ports, port);
        rotate(&h->names);
        rotate(&h->addresses);
        rotate(&h->ports);
    }
    return h->passed < count;
}

char *postgres_hosts_fill(const char *names, const char *name)
{
    int size = (int)strcspn(names, ",");
    OWNED char *rest = names[size] == ',' ? postgres_hosts_fill(names + size + 1, name) : NULL;
    return text_format("%.*s%s%s%s", size, names, size == 0 ? name : "", rest != NULL ? "," : "",
                       rest != NULL ? rest : "");
}

void postgres_hosts_deinit(struct postgres_hosts *h)
{
    memory_free(h->names);
    memory_free(h->addresses);
    memory_free(h->ports);
}
