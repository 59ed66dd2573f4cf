#include "pipeline/client/lookup/query_ops.h"

#include "base/check.h"

/* The plan names only databases of this build (api/tables/query.lua). */
const struct query_ops *query_ops_of(const struct settings *settings)
{
    const char *server = settings_text(settings, "server");
    check(server != NULL);
    const struct query_ops *const *kind = query_kinds;
    while (*kind != NULL && strcmp((*kind)->server, server) != 0) {
        kind++;
    }
    check(*kind != NULL);
    return *kind;
}
