#include "pipeline/client/lookup/asker.h"

#include "base/check.h"
#include "base/clock.h"
#include "base/secret.h"
#include "pipeline/client/lookup/asker_ops.h"

static const struct asker_ops *find_ops(const char *server)
{
    const struct asker_ops *const *kind = asker_kinds;
    while (*kind != NULL && strcmp((*kind)->server, server) != 0) {
        kind++;
    }
    check(*kind != NULL);
    return *kind;
}

static int check_secret(const struct settings *settings, const char *name, struct error *e)
{
    OWNED char *resolved = NULL;
    return secret_resolve(settings_text(settings, name), &resolved, e);
}

int asker_open(struct asker **result, const struct settings *settings,
               const atomic_bool *is_stopped, struct error *e)
{
    const struct asker_ops *ops = find_ops(settings_text(settings, "server"));
    struct asker *a = *result = memory_zero(1, ops->size);
    *a = (struct asker){.ops = ops, .settings = settings, .is_stopped = is_stopped};
    a->timeout_ms = (int64_t)settings_count(settings, "timeout");
    answers_init(&a->answers, settings);
    int rc = ops->open(a, e);
    rc = rc == 0 ? check_secret(settings, "url", e) : rc;
    return rc == 0 ? check_secret(settings, "password", e) : rc;
}

void asker_close(struct asker *a)
{
    if (a == NULL) {
        return;
    }
    if (a->ops->disconnect != NULL) {
        a->ops->disconnect(a);
    }
    a->ops->close(a);
    answers_deinit(&a->answers);
    memory_free(a);
}

static int ask_once(struct asker *a, struct error *e)
{
    int rc = a->ops->ask(a, &a->answers, e);
    if (a->ops->disconnect == NULL) {
        return rc;
    }
    a->is_connected = rc == 0;
    if (rc != 0) {
        a->ops->disconnect(a);
    }
    return rc;
}

/* A connection that was closed while it was idle is not a failure of the server. */
static int ask(struct asker *a, struct error *e)
{
    int64_t since_us = clock_elapsed_us();
    bool was_connected = a->is_connected;
    int rc = ask_once(a, e);
    if (rc != MILL_EDOWN || !was_connected ||
        (clock_elapsed_us() - since_us) / 1000 >= a->timeout_ms) {
        return rc;
    }
    error_clear(e);
    return ask_once(a, e);
}

int asker_check(struct asker *a, struct error *e)
{
    struct error why = {0};
    answers_begin(&a->answers, NULL, 0, NULL);
    int rc = ask(a, &why);
    OWNED char *hidden = secret_hide(why.message);
    return rc == 0 ? 0 : error_set(e, rc, "%s", hidden);
}

int asker_ask(struct asker *a, const struct slice *keys, uint32_t count, struct answer *answers)
{
    struct error why = {0};
    answers_begin(&a->answers, keys, count, answers);
    int rc = count == 0 ? 0 : ask(a, &why);
    if (rc != 0 && rc != MILL_ESTOPPED) {
        answers_fail_rest(&a->answers, &why, 0);
    }
    return rc == MILL_ESTOPPED ? rc : 0;
}
