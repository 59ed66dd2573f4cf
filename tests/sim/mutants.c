#include "mutants.h"

#include "change/sync/current_rows.h"
#include "cluster/exchange/kafka_exchange.h"
#include "cluster/kafka_inbox.h"
#include "cluster/replica.h"
#include "connectors/files/source/unready_files.h"
#include "job/epoch/lags.h"
#include "job/epoch/timing.h"
#include "pipeline/script/host.h"
#include "system/fibers.h"
#include "system/wrap.h"

const char *const mutant_names[MUTANT_COUNT] = {
    [MUTANT_NONE] = "none",
    [MUTANT_NO_GENERATION] = "no-generation",
    [MUTANT_STABLE_ENDS] = "stable-ends",
    [MUTANT_UNKNOWN_IS_DONE] = "unknown-is-done",
    [MUTANT_READS_ABORTED] = "reads-aborted",
    [MUTANT_NO_REMOVALS] = "no-removals",
    [MUTANT_SHORT_DRAIN] = "short-drain",
    [MUTANT_FRESH_IS_ENDED] = "fresh-is-ended",
    [MUTANT_FRESH_IS_PASSED] = "fresh-is-passed",
    [MUTANT_UNSEEN_IS_QUIET] = "unseen-is-quiet",
    [MUTANT_FROZEN_IS_QUIET] = "frozen-is-quiet",
    [MUTANT_TIES_GO_BY_KEY] = "ties-go-by-key",
    [MUTANT_EVENTS_DO_NOT_WAIT] = "events-do-not-wait",
    [MUTANT_EXPIRES_AT_ONCE] = "expires-at-once",
    [MUTANT_NONE_IS_FINAL] = "none-is-final",
    [MUTANT_ALL_ARE_MADE] = "all-are-made",
    [MUTANT_RESTORE_IS_UNNOTED] = "restore-is-unnoted",
};

static enum mutant mutant;
static struct kafka_functions unchanged;
static const struct fiber *opens_inbox;

/* --- of a cluster --- */

static rd_kafka_consumer_group_metadata_t *without_generation(rd_kafka_t *client)
{
    (void)client;
    return kafka.consumer_group_metadata_new("tidemill-sim");
}

static rd_kafka_conf_res_t set_option(rd_kafka_conf_t *conf, const char *name, const char *value,
                                      char *reason, size_t reason_size)
{
    if (strcmp(name, "isolation.level") == 0 && mutant == MUTANT_STABLE_ENDS) {
        value = "read_committed";
    } else if (strcmp(name, "isolation.level") == 0 && opens_inbox == fiber_self()) {
        value = "read_uncommitted";
    }
    return unchanged.conf_set(conf, name, value, reason, reason_size);
}

WRAP(int, kafka_inbox_open, struct kafka_inbox **inbox, const struct kafka_inbox_spec *spec,
     struct error *e)
{
    opens_inbox = mutant == MUTANT_READS_ABORTED ? fiber_self() : NULL;
    int rc = REAL(kafka_inbox_open)(inbox, spec, e);
    opens_inbox = NULL;
    return rc;
}

WRAP(enum kafka_outcome, kafka_producer_end, struct kafka_producer *p, struct error *e)
{
    enum kafka_outcome outcome = REAL(kafka_producer_end)(p, e);
    if (mutant == MUTANT_UNKNOWN_IS_DONE && outcome == KAFKA_UNKNOWN) {
        error_clear(e);
        return KAFKA_DONE;
    }
    return outcome;
}

WRAP(enum replica_verdict, replica_apply, struct replica *r, const struct replica_message *m,
     struct buffer *key, struct store_batch *batch)
{
    bool is_lost = mutant == MUTANT_NO_REMOVALS && m->value.data == NULL;
    OWNED_BATCH *unwritten = is_lost ? store_batch_create() : NULL;
    return REAL(replica_apply)(r, m, key, is_lost ? unwritten : batch);
}

WRAP(bool, kafka_exchange_is_drained, const struct exchange *x)
{
    return mutant == MUTANT_SHORT_DRAIN || REAL(kafka_exchange_is_drained)(x);
}

/* --- of a job alone --- */

WRAP(bool, known_file_is_unready, const struct known_file *f)
{
    return mutant != MUTANT_FRESH_IS_ENDED && REAL(known_file_is_unready)(f);
}

WRAP(void, unready_files_find, struct file_watch *w)
{
    REAL(unready_files_find)(w);
    for (uint32_t i = 0; i < w->registry.count && mutant == MUTANT_FRESH_IS_PASSED; i++) {
        w->registry.files[i].wait.is_behind = false;
    }
}

WRAP(int, source_open, const struct source_options *o, struct source **result, struct error *e)
{
    struct source_options own = *o;
    own.idle_ms = mutant == MUTANT_UNSEEN_IS_QUIET ? 0 : o->idle_ms;
    return REAL(source_open)(&own, result, e);
}

WRAP(void, timing_watch, struct timing *t, int64_t elapsed_ms, int64_t interval_ms)
{
    REAL(timing_watch)(t, mutant == MUTANT_FROZEN_IS_QUIET ? 0 : elapsed_ms, interval_ms);
}

WRAP(void, host_set_origin, struct host *h, const struct shuffle_origin *origin)
{
    struct shuffle_origin own = *origin;
    own.carried = mutant == MUTANT_TIES_GO_BY_KEY ? NULL : origin->carried;
    REAL(host_set_origin)(h, &own);
}

WRAP(void, lags_mark, struct lags *l, struct input *in, int64_t clock_ms, int64_t elapsed_ms)
{
    REAL(lags_mark)(l, in, clock_ms, elapsed_ms);
    in->loading = mutant == MUTANT_EVENTS_DO_NOT_WAIT ? 0 : in->loading;
}

WRAP(struct lag, lags_of_stage, const struct lags *l, const struct job *job,
     const struct graph_stage *s)
{
    return mutant == MUTANT_EXPIRES_AT_ONCE ? (struct lag){0} : REAL(lags_of_stage)(l, job, s);
}

/* --- of syncs --- */

WRAP(int64_t, current_rows_open_from, const struct driver *d, uint32_t output)
{
    return mutant == MUTANT_NONE_IS_FINAL ? SYNC_NONE_FINAL
                                          : REAL(current_rows_open_from)(d, output);
}

WRAP(bool, sync_notes_is_made, const struct sync_notes *n)
{
    return mutant == MUTANT_ALL_ARE_MADE || REAL(sync_notes_is_made)(n);
}

WRAP(int, sync_notes_add, struct sync_notes *n, unsigned reasons, struct error *e)
{
    unsigned lost = mutant == MUTANT_RESTORE_IS_UNNOTED ? SYNC_RESTORED : 0;
    return REAL(sync_notes_add)(n, reasons & ~lost, e);
}

void mutant_use(enum mutant m)
{
    mutant = m;
    unchanged = kafka;
    kafka.conf_set = set_option;
    if (m == MUTANT_NO_GENERATION) {
        kafka.consumer_group_metadata = without_generation;
    }
}
