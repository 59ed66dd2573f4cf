#include "pipeline/source/received/receiver_source.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/min_max.h"
#include "base/text.h"
#include "pipeline/source/earlier_kind.h"
#include "pipeline/source/joined_reader.h"
#include "pipeline/source/received/receiver_past.h"
#include "pipeline/source/source.h"
#include "pipeline/source/source_report.h"

/* Of a source whose records have several lines. Its blocks end where a record is known to end,
 * because they are handed out while lines arrive. */
struct joining {
    struct source_reader *reader; /* finds that place */
    uint64_t limit;               /* of the epoch's last block */
    uint64_t look_at;             /* look again when the text has this size */
    uint64_t seen;                /* bytes of the text at the last poll... */
    int64_t seen_us;              /* ...and since when */
    bool has_paused;              /* no text has arrived for record_wait */
};

/* Of a receiver that asks its peer now and then. */
struct looks {
    _Atomic uint64_t count;
    uint64_t seen;   /* of them, by the last poll */
    uint64_t end;    /* bytes of the text at the poll that saw the last one */
    int64_t seen_ms; /* the time of that poll, on the steady clock */
    bool is_news;    /* no committed epoch has read up to `end` */
    bool is_overdue; /* the last one is older than max_outage */
};

struct receiver_source {
    struct source base;
    struct receiver_log *log;
    char *name; /* for messages */
    bool once;
    bool has_ended;  /* nothing more will be received */
    bool is_blocked; /* there is no room for more before a commit */
    struct receiver_counts counts;
    _Atomic int64_t idle_ms;
    atomic_bool is_table;
    int64_t max_outage_ms;
    struct source_clock clock;
    _Atomic enum receiver_peer peer;
    _Atomic int64_t more_until_us; /* of PEER_MAY_HAVE_MORE */
    struct looks looks;
    _Atomic uint64_t copied; /* bytes of the text at the end of the last snapshot */
    uint64_t marked; /* bytes of the text at the mark; UINT64_MAX: the peer still had more */

    struct receiver_committed committed;
    struct receiver_committed next; /* what the running epoch will commit */

    uint64_t skipped;  /* the text before this offset is left out */
    uint64_t polled;   /* bytes of the text at the last poll, or when it was opened */
    uint64_t at;       /* handed out up to here */
    uint64_t plan_end; /* the plan ends with the line that has the last byte before this offset */
    uint64_t sequence; /* blocks handed out */
    uint64_t in_flight;
    bool is_rerun; /* plan_end is where the abandoned run stopped */
    struct line_limit limit;
    const struct graph_source *graph;
    struct joining joining;
    struct rereads rereads;
    bool is_reloading; /* until the next commit */
};

static struct receiver_source *of(struct source *s)
{
    return (struct receiver_source *)s;
}

static const struct receiver_source *of_const(const struct source *s)
{
    return (const struct receiver_source *)s;
}

/* Where the running epoch begins in the text. */
static uint64_t start_of(const struct receiver_source *s)
{
    return max_u64(s->committed.text, s->skipped);
}

static void set_clock(struct source *base, struct source_clock clock)
{
    of(base)->clock = clock;
}

/* The receiver writes the log first, so the count is read first. */
static void take_looks(struct receiver_source *s, int64_t steady_ms)
{
    struct looks *l = &s->looks;
    uint64_t count = l->count;
    if (count != l->seen && !l->is_news) {
        l->is_news = true;
        l->seen = count;
        l->seen_ms = steady_ms;
        l->end = receiver_log_text_end(s->log);
    }
    l->is_overdue = steady_ms - l->seen_ms > s->max_outage_ms;
}

static enum receiver_peer peer_of(const struct receiver_source *s)
{
    enum receiver_peer peer = s->peer;
    if (peer == PEER_MAY_HAVE_MORE) {
        peer = clock_elapsed_us() < s->more_until_us ? PEER_HAS_MORE : PEER_IS_HEARD;
    }
    bool has_looked = s->looks.is_news && s->at >= s->looks.end && peer != PEER_COPIES;
    return s->has_ended || has_looked ? PEER_IS_CURRENT : peer;
}

static int poll(struct source *base, int64_t now_ms, struct error *e)
{
    struct receiver_source *s = of(base);
    struct joining *j = &s->joining;
    take_looks(s, now_ms - s->clock.offset_ms);
    s->polled = receiver_log_text_end(s->log);
    if (graph_joins_lines(s->graph)) {
        uint64_t end = s->polled;
        int64_t now_us =
            s->clock.is_manual ? now_ms * 1000 : clock_elapsed_us() - s->clock.frozen_ms * 1000;
        bool may_go_on = end != j->seen || (peer_of(s) == PEER_HAS_MORE && !s->is_blocked);
        j->seen_us = may_go_on || j->seen_us == 0 ? now_us : j->seen_us;
        j->seen = end;
        j->has_paused = !s->once && now_us - j->seen_us >= s->graph->record_wait_ms * 1000;
        j->look_at = 0;
    }
    /* An epoch without input is not prepared, so it would never make room. */
    return s->is_blocked ? receiver_log_release(s->log, s->committed.text, e) : 0;
}

static int plan(struct source *base, uint64_t bytes_max, uint64_t *bytes, struct error *e)
{
    (void)e;
    struct receiver_source *s = of(base);
    if (!s->is_rerun) {
        check(s->sequence == 0);
        s->plan_end = start_of(s) + bytes_max;
        line_limit_begin(&s->limit);
    }
    bool is_open = s->once && !s->has_ended && !s->is_rerun;
    uint64_t end = is_open ? s->plan_end : min_u64(s->plan_end, receiver_log_text_end(s->log));
    *bytes = end - start_of(s);
    return 0;
}

/* End the plan after the last line that the epoch may take. */
static int limit_lines(struct receiver_source *s, struct source_block *block, struct error *e)
{
    if (s->limit.max == 0 || s->is_rerun) {
        return 0;
    }
    int rc = line_limit_cut(&s->limit, block, e);
    if (rc == 0 && line_limit_is_reached(&s->limit)) {
        s->plan_end = block->end;
    }
    return rc;
}

/* Ends a block with a complete record. @return 1; 0: no record is complete yet; or an error */
static int end_at_record(struct receiver_source *s, struct source_block *block, struct error *e)
{
    struct joining *j = &s->joining;
    uint64_t limit = s->is_rerun ? j->limit : receiver_log_text_end(s->log);
    bool is_complete = s->is_rerun || s->has_ended || (j->has_paused && limit == j->seen);
    if (!is_complete && !s->is_blocked && limit < j->look_at) {
        return 0;
    }
    block->reader = &joined_receiver_reader;
    block->limit = limit;
    block->starts_a_record = true;
    block->takes_unfinished = is_complete;
    uint64_t end = 0;
    int rc = joined_reader_find_end(&j->reader, block, &end, e);
    if (rc != 0) {
        return rc;
    }
    bool waits = s->once && !s->is_blocked && end < block->end; /* blocks do not depend on timing */
    if (end == block->start || waits) {
        j->look_at = limit + (limit - end) / 2; /* a long record is not read again for each line */
        return 0;
    }
    if (end == limit && !s->is_rerun && is_complete) {
        s->plan_end = min_u64(s->plan_end, end); /* a rerun must not join what comes later */
    }
    block->end = block->limit = end;
    block->bytes = end - block->start;
    block->takes_unfinished = true;
    j->limit = s->is_rerun ? j->limit : end;
    return 1;
}

static struct source_block block_of(struct receiver_source *s, uint64_t start, uint64_t end)
{
    return (struct source_block){
        .source = s->base.index,
        .order = SOURCE_ORDER(s->base.index, s->sequence),
        .partition_name = s->name,
        .reader = &receiver_reader,
        .input = s->log,
        .graph = s->graph,
        .start = start,
        .end = end,
        .limit = end,
        .bytes = end - start,
    };
}

/* An epoch may be cut after any block, so each must end between two transactions. */
static uint64_t end_at_border(struct receiver_source *s, uint64_t end)
{
    end = receiver_log_border(s->log, end);
    if (end > s->plan_end && !s->is_rerun) {
        s->plan_end = end;
    }
    return min_u64(end, s->plan_end);
}

static int next_block(struct source *base, struct source_block *block, struct error *e)
{
    struct receiver_source *s = of(base);
    uint64_t end = min_u64(s->plan_end, receiver_log_text_end(s->log));
    if (s->at >= end) {
        return 0;
    }
    uint64_t boundary = (s->at / LIMIT_BLOCK_BYTES + 1) * LIMIT_BLOCK_BYTES;
    bool may_grow = s->once && !s->has_ended && !s->is_blocked && end < s->plan_end;
    if (may_grow && end < boundary) {
        return 0;
    }
    end = min_u64(end, boundary);
    if (settings_flag(&s->graph->settings, "has_transactions")) {
        end = end_at_border(s, end);
    }
    *block = block_of(s, s->at, end);
    int rc = graph_joins_lines(s->graph) ? end_at_record(s, block, e) : 1;
    if (rc != 1) {
        return rc;
    }
    rc = limit_lines(s, block, e);
    if (rc != 0) {
        return rc;
    }
    s->at = block->end;
    s->sequence++;
    s->in_flight++;
    return 1;
}

static void block_done(struct source *base, const struct source_block *block,
                       const struct source_done *done)
{
    struct receiver_source *s = of(base);
    check(s->in_flight > 0 && block->input == s->log);
    s->in_flight--;
    if (done->next > s->next.text) {
        s->next.text = done->next;
    }
}

/* Delete files that were read, and sync what was received. */
static int prepare(struct source *base, struct error *e)
{
    struct receiver_source *s = of(base);
    int rc = receiver_log_release(s->log, s->committed.text, e);
    rc = rc == 0 ? receiver_log_sync(s->log, e) : rc;
    s->next.end = receiver_log_synced(s->log);
    return rc;
}

static int commit_into(struct source *base, struct store_batch *batch, struct error *e)
{
    (void)e;
    struct receiver_source *s = of(base);
    check(s->in_flight == 0);
    if (s->next.text != s->committed.text || s->next.end != s->committed.end) {
        const uint64_t numbers[] = {s->next.text, s->next.end};
        position_save(batch, META_LOG_POSITION, base->store_id, numbers, 2);
    }
    rereads_commit_into(&s->rereads, batch, base->store_id);
    return 0;
}

/* Goes back to the committed position, and forgets what the running epoch has taken. */
static void begin(struct receiver_source *s)
{
    s->next = s->committed;
    s->at = s->plan_end = s->next.text = start_of(s);
    s->sequence = 0;
    s->in_flight = 0;
    s->is_rerun = false;
}

static void committed(struct source *base)
{
    struct receiver_source *s = of(base);
    s->committed = s->next;
    rereads_committed(&s->rereads);
    s->is_reloading = false;
    s->looks.is_news = s->looks.is_news && s->at < s->looks.end;
    begin(s);
}

static void abandon(struct source *base)
{
    struct receiver_source *s = of(base);
    if (!s->is_rerun) {
        s->plan_end = s->at;
    }
    s->at = s->next.text = start_of(s);
    s->sequence = 0;
    s->in_flight = 0;
    s->is_rerun = true;
}

static bool is_drained(const struct source *base)
{
    const struct receiver_source *s = of_const(base);
    uint64_t end = receiver_log_text_end(s->log);
    bool is_counted = s->limit.max == 0 || s->is_rerun || s->at >= end;
    return is_counted && (s->has_ended || !s->once) && s->plan_end >= end;
}

static bool is_waiting(const struct source *base)
{
    const struct receiver_source *s = of_const(base);
    bool may_come = s->once && !s->has_ended && !s->is_rerun && s->at < s->plan_end;
    bool has_some = s->at > s->committed.text;
    return may_come && !(s->is_blocked && has_some);
}

/* With --once more may come from standard input. */
static void each_partition(const struct source *base, source_partition_fn fn, void *context)
{
    const struct receiver_source *s = of_const(base);
    enum receiver_peer peer = peer_of(s);
    bool is_open = peer == PEER_HAS_MORE || peer == PEER_COPIES ||
                   receiver_log_text_end(s->log) > s->next.text || (s->once && !s->has_ended);
    bool is_unseen = peer == PEER_IS_UNSEEN && !s->looks.is_overdue;
    fn(context, 0, is_open ? PARTITION_IS_OPEN : is_unseen ? PARTITION_UNSEEN : PARTITION_ENDED);
}

static void mark(struct source *base)
{
    of(base)->marked = receiver_log_text_end(of(base)->log);
}

static enum source_progress progress(struct source *base)
{
    struct receiver_source *s = of(base);
    enum receiver_peer peer = peer_of(s);
    uint64_t end = receiver_log_text_end(s->log);
    if (peer == PEER_COPIES || peer == PEER_HAS_MORE || (s->once && !s->has_ended)) {
        s->marked = UINT64_MAX;
        return peer == PEER_COPIES ? SOURCE_COPIES : SOURCE_HAS_MORE;
    }
    s->marked = min_u64(s->marked, end);
    if (s->at < s->marked || s->at < s->copied || (peer == PEER_IS_UNSEEN && s->at < end)) {
        return s->at < s->copied ? SOURCE_COPIES : SOURCE_HAS_MORE;
    }
    return peer == PEER_IS_UNSEEN ? SOURCE_UNSEEN : s->at < end ? SOURCE_PAST_MARK : SOURCE_AT_END;
}

static enum source_hearing hearing(const struct source *base)
{
    const struct receiver_source *s = of_const(base);
    return peer_of(s) == PEER_IS_HEARD  ? SOURCE_LISTENS
           : s->peer == PEER_IS_CURRENT ? SOURCE_IS_TOLD
                                        : SOURCE_LOOKS;
}

static bool is_full(const struct source *base)
{
    const struct receiver_source *s = of_const(base);
    return s->is_blocked && s->at > s->committed.text && !graph_is_limited(s->graph);
}

static bool keep(struct source *base, const struct source_options *o)
{
    struct receiver_source *s = of(base);
    line_limit_deinit(&s->limit);
    line_limit_init(&s->limit, o->graph->records_max);
    receiver_log_limit(s->log, o->received_max);
    s->graph = o->graph;
    s->idle_ms = o->idle_ms;
    s->is_table = o->graph->is_table;
    s->max_outage_ms = o->max_outage_ms;
    s->is_reloading = true;
    s->skipped = 0;
    rereads_withdraw(&s->rereads);
    begin(s);
    return true;
}

/* The receiver has the position in its bookmark, and judges it when it has reached its server. */
static enum position_likeness recognize(const struct source_options *o, const char *target)
{
    (void)o;
    (void)target;
    return DATA_IS_JUDGED_LATER;
}

static void close_source(struct source *base)
{
    struct receiver_source *s = of(base);
    line_limit_deinit(&s->limit);
    source_readers_destroy(s->joining.reader);
    receiver_log_close(s->log);
    rereads_close(&s->rereads);
    memory_free(s->name);
}

static int load_committed(struct store *store, uint16_t store_id,
                          struct receiver_committed *committed, struct error *e)
{
    uint64_t numbers[2];
    int rc = position_load(store, META_LOG_POSITION, store_id, numbers, 2, e);
    *committed = (struct receiver_committed){.text = numbers[0], .end = numbers[1]};
    return rc < 0 ? rc : 0;
}

int receiver_source_count(const struct receiver_log_options *log, uint16_t store_id,
                          struct store *store, struct receiver_rest *rest, struct error *e)
{
    struct receiver_log_options o = *log;
    *rest = (struct receiver_rest){0};
    int rc = load_committed(store, store_id, &o.committed, e);
    return rc == 0 ? receiver_log_count(&o, rest, e) : rc;
}

static int open_log(struct receiver_source *s, const struct source_options *o, struct error *e)
{
    OWNED char *folder = text_format("%s/%u", o->received, o->store_id);
    struct receiver_log_options log = {
        .disk = o->disk,
        .folder = folder,
        .name = s->name,
        .key = o->key,
        .log_file_bytes = o->log_file_bytes,
        .bytes_max = o->received_max,
        .committed = s->committed,
    };
    return receiver_log_open(&log, &s->log, e);
}

static int open_source(struct source *base, const struct source_options *o, struct error *e)
{
    struct receiver_source *s = of(base);
    s->name = memory_text(graph_source_name(o->graph));
    s->once = o->mode.is_bounded;
    s->idle_ms = o->idle_ms;
    s->is_table = o->graph->is_table;
    s->max_outage_ms = o->max_outage_ms;
    s->graph = o->graph;
    line_limit_init(&s->limit, o->graph->records_max);
    int rc = load_committed(o->store, o->store_id, &s->committed, e);
    rc = rc == 0 ? open_log(s, o, e) : rc;
    rc = rc == 0 ? rereads_open(&s->rereads, s->log, o->store, o->store_id, e) : rc;
    if (rc != 0) {
        return rc;
    }
    s->polled = receiver_log_text_end(s->log);
    begin(s);
    return 0;
}

/* --- for the receiver --- */

struct receiver_log *receiver_source_log(struct source *s)
{
    return of(s)->log;
}

int receiver_source_release(struct source *s, struct error *e)
{
    return receiver_log_release(of(s)->log, of(s)->committed.text, e);
}

bool receiver_source_is_reloading(const struct source *s)
{
    return of_const(s)->is_reloading;
}

void receiver_source_begin_input(struct source *s)
{
    of(s)->has_ended = of(s)->is_blocked = false;
    of(s)->peer = PEER_IS_HEARD;
}

void receiver_source_set_peer(struct source *s, enum receiver_peer peer)
{
    if (of(s)->peer == PEER_COPIES && peer != PEER_COPIES) {
        of(s)->copied = receiver_log_text_end(of(s)->log);
    }
    of(s)->peer = peer;
}

void receiver_source_expect_more(struct source *s, int64_t within_ms)
{
    of(s)->more_until_us = clock_elapsed_us() + within_ms * 1000;
    of(s)->peer = PEER_MAY_HAVE_MORE;
}

bool receiver_source_is_table(const struct source *s)
{
    return of_const(s)->is_table;
}

void receiver_source_count_look(struct source *s)
{
    of(s)->looks.count++;
}

void receiver_source_end_input(struct source *s)
{
    of(s)->has_ended = true;
}

void receiver_source_block_input(struct source *s, bool is_blocked)
{
    of(s)->is_blocked = is_blocked;
}

struct receiver_counts *receiver_source_counts(struct source *s)
{
    return &of(s)->counts;
}

int64_t receiver_source_idle_ms(const struct source *s)
{
    return of_const(s)->idle_ms;
}

uint64_t receiver_source_handed(const struct source *s)
{
    return of_const(s)->at;
}

uint64_t receiver_source_committed(const struct source *s)
{
    return of_const(s)->committed.text;
}

/* What waits in the log would be counted twice. But a server need not have what was acknowledged.
 */
static void leave_unread(struct receiver_source *s)
{
    uint64_t bytes = receiver_log_text_end(s->log) - s->committed.text;
    bool skips = s->base.guard.is_strict && !settings_flag(&s->graph->settings, "acknowledges");
    if (bytes == 0) {
        return;
    }
    if (skips) {
        check(s->sequence == 0);
        s->skipped = receiver_log_text_end(s->log);
        begin(s);
    }
    log_warn("%s: %" PRIu64 " bytes were received before --reread, and not yet read. %s", s->name,
             bytes,
             skips ? "They are left out, as the source begins again"
                   : "They go into the empty state, which may count them twice");
}

void receiver_source_begin_again(struct source *base)
{
    struct receiver_source *s = of(base);
    rereads_owe(&s->rereads);
    if (base->guard.has_state && !base->guard.keeps_state) {
        leave_unread(s);
    }
}

struct rereads *receiver_source_rereads(struct source *s)
{
    return &of(s)->rereads;
}

/* --- queries --- */

int receiver_source_count_lines(struct source *base, uint64_t *lacking, struct error *e)
{
    struct receiver_source *s = of(base);
    uint64_t end = receiver_log_text_end(s->log);
    struct line_limit limit;
    line_limit_init(&limit, *lacking);
    line_limit_begin(&limit);
    int rc = 0;
    uint64_t from = max_u64(s->polled, start_of(s));
    for (uint64_t at = from; at < end && limit.left > 0 && rc == 0; at += LIMIT_BLOCK_BYTES) {
        uint64_t to = min_u64(end, at + LIMIT_BLOCK_BYTES);
        struct source_block block = block_of(s, at, to);
        rc = line_limit_cut(&limit, &block, e);
    }
    *lacking = limit.left;
    line_limit_deinit(&limit);
    return rc;
}

static bool has_ended(const struct source *base)
{
    return of_const(base)->has_ended;
}

/* Whether all received input is synced, and the newest committed epoch says so. */
static bool is_idle(const struct source *base)
{
    const struct receiver_source *s = of_const(base);
    uint64_t end = receiver_log_end(s->log);
    return receiver_log_synced(s->log) == end && s->committed.end == end;
}

static void count(const struct source *base, struct source_count *count)
{
    const struct receiver_source *s = of_const(base);
    uint64_t left = receiver_log_text_end(s->log) - s->committed.text;
    count->received_bytes += left;
    count->escaped += s->counts.escaped;
    count->refused += s->counts.refused;
    count->lost_connections += s->counts.lost_connections;
    count->lost_sessions += s->counts.lost_sessions;
    count->refused_filters += s->counts.refused_filters;
    count->doubtful_payloads += s->counts.doubtful_payloads;
    source_count_unread(count, &(struct source_unread){0, s->committed.text, .bytes = left});
}

static void describe(struct source *base, const struct source_block *block,
                     const struct source_done *done, struct buffer *details)
{
    (void)done;
    receiver_past_describe(of(base)->log, base->store_id, block, details);
}

/* The past keeps only the log files that its recorded batches need. */
static int open_earlier(struct source_earlier *x, struct store *store, uint16_t store_id,
                        struct error *e)
{
    struct receiver_committed committed;
    int rc = load_committed(store, store_id, &committed, e);
    if (rc == 0 && committed.text > 0) {
        struct earlier_amount bytes = earlier_bytes(committed.text);
        earlier_miss(x, text_format("what %s has received is not kept (%s)", x->finder->graph->kind,
                                    bytes.text));
    }
    return rc;
}

static const struct source_earlier_ops earlier_ops = {
    .size = sizeof(struct source_earlier),
    .open = open_earlier,
};

static const struct source_past_ops past_ops = {
    .letter = 'l',
    .describe = describe,
    .size = sizeof(struct receiver_finder),
    .cuts_bytes = true,
    .open = receiver_past_open,
    .close = receiver_past_close,
    .find = receiver_past_find,
    .take = receiver_past_take,
    .give_back = receiver_past_give_back,
    .earlier = &earlier_ops,
};

static const struct source_epoch_ops epoch_ops = {
    .poll = poll,
    .prepare = prepare,
    .is_waiting = is_waiting,
    .has_ended = has_ended,
    .is_idle = is_idle,
    .set_clock = set_clock,
    .mark = mark,
    .progress = progress,
    .hearing = hearing,
    .is_full = is_full,
};

static const struct source_report_ops report_ops = {
    .count = count,
};

const struct source_ops source_received = {
    .name = "received",
    .size = sizeof(struct receiver_source),
    .open = open_source,
    .plan = plan,
    .next_block = next_block,
    .block_done = block_done,
    .commit_into = commit_into,
    .committed = committed,
    .abandon = abandon,
    .is_drained = is_drained,
    .each_partition = each_partition,
    .close = close_source,
    .keep = keep,
    .recognize = recognize,
    .epoch = &epoch_ops,
    .report = &report_ops,
    .past = &past_ops,
};
