#include "connectors/lua/net.h"

#include <poll.h>

#include "base/clock.h"
#include "base/memory.h"
#include "base/secret.h"

#define SLEEP_STEP_MS 50

void net_reset(struct net *n)
{
    net_close_web(n);
    net_close_sockets(n);
    net_close_databases(n, false);
}

static int sleep_for(const struct net *n, int64_t ms, struct error *e)
{
    for (int64_t until_ms = clock_elapsed_us() / 1000 + ms; ms > 0;) {
        if (n->is_stopped != NULL && *n->is_stopped) {
            return error_set(e, MILL_ESTOPPED, "stopped");
        }
        (void)poll(NULL, 0, ms < SLEEP_STEP_MS ? (int)ms : SLEEP_STEP_MS);
        ms = until_ms - clock_elapsed_us() / 1000;
    }
    return 0;
}

static int add_secret(const char *reference, struct buffer *into, struct error *e)
{
    OWNED char *value = NULL;
    int rc = secret_resolve(reference, &value, e);
    if (rc == 0) {
        tuple_add_text(into, value);
    }
    return rc;
}

int net_call(struct net *n, const char *name, struct slice given, struct buffer *into,
             struct error *e)
{
    static const struct {
        const char *name;
        net_call_fn *run;
    } calls[] = {
        {"http", net_http},   {"connect", net_connect}, {"start_tls", net_start_tls},
        {"write", net_write}, {"receive", net_receive}, {"close", net_close},
        {"query", net_query}, {"token", net_token},
    };
    for (size_t i = 0; i < sizeof calls / sizeof *calls; i++) {
        if (strcmp(name, calls[i].name) == 0) {
            return calls[i].run(n, given, into, e);
        }
    }
    if (strcmp(name, "sleep") == 0) {
        return sleep_for(n, (int64_t)tuple_take_number(&given), e);
    }
    if (strcmp(name, "secret") == 0) {
        return add_secret(tuple_take(&given).data, into, e);
    }
    if (strcmp(name, "now") == 0) {
        tuple_add_number(into, (double)clock_now_ms(&clock_machine));
        return 0;
    }
    if (strcmp(name, "reset") == 0) {
        net_reset(n);
        return 0;
    }
    return error_set(e, MILL_EINVAL, "%s cannot be called here", name);
}

void net_answer_failure(struct buffer *answer, const struct error *e)
{
    OWNED char *shown = secret_hide(*e->message != '\0' ? e->message : "it has failed");
    buffer_clear(answer);
    tuple_add_text(answer, shown);
}

struct mill_net {
    struct net net;
    struct buffer answer;
};

struct mill_net *mill_net_create(void)
{
    struct mill_net *n = memory_zero(1, sizeof *n);
    buffer_init(&n->answer, INT32_MAX);
    return n;
}

void mill_net_destroy(struct mill_net *n)
{
    net_reset(&n->net);
    buffer_deinit(&n->answer);
    memory_free(n);
}

const char *mill_net_ask(struct mill_net *n, const char *question, size_t *size)
{
    struct error e = {0};
    struct slice given = {question, *size};
    const char *name = tuple_take(&given).data;
    buffer_clear(&n->answer);
    tuple_add_text(&n->answer, "");
    if (net_call(&n->net, name, given, &n->answer, &e) != 0) {
        net_answer_failure(&n->answer, &e);
    }
    *size = n->answer.size;
    return n->answer.data;
}
