#include "pipeline/script/profile/sampler.h"

#include <dirent.h>
#include <errno.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/script/host.h"

/* The kernel looks at the timers only at its own ticks, commonly every 4 ms. */
#define INTERVAL_US 2000
/* The most different samples. The time of further samples goes to the row "other". */
#define SLOT_COUNT 4096
#define PROBES_MAX 64

/* The thread that sets `hash` fills the slot. Others only add to its time. */
struct slot {
    atomic_ullong hash; /* 0: free */
    atomic_bool is_filled;
    atomic_llong used_ns;
    struct sample sample;
};

static struct {
    _Atomic(struct slot *) slots; /* NULL: no profile is being taken */
    atomic_int handlers;          /* signal handlers that run now */
    atomic_llong until_us;
    int64_t process_ns;             /* the process's time at the start */
    int64_t library_ns[WORK_COUNT]; /* the libraries' times at the start */
    struct activity before;         /* of the thread that started it */
} sampler;

/* --- the handler --- */

/* Find the operator whose code the loop runs. Before the first operator, the task's label stays. */
static void find_operator(const struct host *h, struct sample *s, const char **label)
{
    uint32_t id = h->control.op & ~(uint32_t)(MILL_IN_LIST | MILL_READING | MILL_MIGRATING);
    if (id == 0 || id > h->graph->operator_count) {
        return;
    }
    const struct graph_operator *o = &h->graph->operators[id];
    /* The script has no such operator: it passes on the results of the one before it. */
    *label = strcmp(o->kind, "emitted") == 0 ? o->label : graph_json_label(o);
    bool is_engine = s->place.work == WORK_OPERATORS || s->place.work == WORK_PACKING;
    if (o->role == ROLE_OUTPUT && is_engine && s->place.line == 0) {
        s->place.work = WORK_OUTPUTS;
    }
}

static void describe(const void *context, struct sample *s)
{
    struct activity now = activity;
    if (now.lua != NULL) {
        lua_place_find(now.lua, context, &s->place);
    }
    bool is_collector = s->place.work == WORK_COLLECTOR;
    if (now.lua == NULL || (now.work != WORK_SCRIPT && !is_collector)) {
        s->place.work = now.work;
    }
    if (now.host != NULL) {
        find_operator(now.host, s, &now.label);
    }
    if (now.label != NULL) {
        memcpy(s->label, now.label, strnlen(now.label, sizeof s->label - 1));
    }
}

static uint64_t hash_of(const struct sample *s)
{
    uint64_t words[] = {s->place.work, s->place.line, s->place.is_compiled,
                        hash_bytes(s->place.path, strlen(s->place.path)),
                        hash_bytes(s->label, strlen(s->label))};
    return hash_bytes(words, sizeof words) | 1ull << 63;
}

static void add(struct slot *slots, const struct sample *s, int64_t used_ns)
{
    uint64_t hash = hash_of(s);
    for (uint32_t i = 0; i < PROBES_MAX; i++) {
        struct slot *slot = &slots[(hash + i) % SLOT_COUNT];
        unsigned long long found = 0;
        if (atomic_compare_exchange_strong(&slot->hash, &found, hash)) {
            slot->sample = *s;
            slot->is_filled = true;
        }
        if (found == 0 || found == hash) {
            slot->used_ns += used_ns;
            return;
        }
    }
}

static void on_signal(int number, siginfo_t *info, void *context)
{
    (void)number;
    (void)info;
    int saved = errno;
    sampler.handlers++; /* before `slots` is read; sampler_stop does it the other way round */
    struct slot *slots = sampler.slots;
    if (slots != NULL && clock_elapsed_us() > sampler.until_us) {
        activity_stop_own_timer();
    } else if (slots != NULL) {
        struct sample s = {0};
        describe(context, &s);
        add(slots, &s, activity_take_used_ns());
    }
    sampler.handlers--;
    errno = saved;
}

/* --- threads of libraries --- */

static void read_thread_file(const char *thread, const char *name, char *text, size_t size)
{
    OWNED char *folder = text_path("/proc/self/task", thread);
    OWNED char *path = text_path(folder, name);
    file_read_text(path, text, size);
}

/* Add the processor time of the libraries' threads, which are recognized by their names. */
static void add_library_times(int64_t *used_ns)
{
    DIR *folder = opendir("/proc/self/task");
    if (folder == NULL) {
        return;
    }
    for (const struct dirent *thread = readdir(folder); thread != NULL; thread = readdir(folder)) {
        char text[64];
        read_thread_file(thread->d_name, "comm", text, sizeof text);
        enum work work = text_starts_with(text, "rocksdb:") ? WORK_ROCKSDB
                         : text_starts_with(text, "rdk:")   ? WORK_KAFKA
                                                            : WORK_OTHER;
        if (work != WORK_OTHER && thread->d_name[0] != '.') {
            read_thread_file(thread->d_name, "schedstat", text, sizeof text);
            used_ns[work] += strtoll(text, NULL, 10);
        }
    }
    closedir(folder);
}

/* --- a profile --- */

int sampler_start(int64_t for_us, struct error *e)
{
    sampler_stop();
    /* The handler is never removed, since a signal may come after its timer is gone. */
    struct sigaction action = {.sa_sigaction = on_signal, .sa_flags = SA_SIGINFO | SA_RESTART};
    sigfillset(&action.sa_mask);
    sigaction(ACTIVITY_SIGNAL, &action, NULL);
    sampler.before = activity_begin((struct activity){.work = WORK_COORDINATOR});
    sampler.process_ns = clock_system_ns(CLOCK_PROCESS_CPUTIME_ID);
    memset(sampler.library_ns, 0, sizeof sampler.library_ns);
    add_library_times(sampler.library_ns);
    sampler.until_us = clock_elapsed_us() + for_us;
    sampler.slots = memory_zero(SLOT_COUNT, sizeof(struct slot));
    int rc = activity_start_timers(INTERVAL_US, e);
    if (rc != 0) {
        sampler_stop();
    }
    return rc;
}

bool sampler_extend(int64_t for_us)
{
    int64_t now_us = clock_elapsed_us();
    bool runs = sampler.slots != NULL && now_us <= sampler.until_us;
    if (runs) {
        sampler.until_us = now_us + for_us;
    }
    return runs;
}

void sampler_stop(void)
{
    struct slot *slots = atomic_exchange(&sampler.slots, NULL);
    if (slots == NULL) {
        return;
    }
    while (sampler.handlers > 0) {
        sched_yield();
    }
    activity_stop_timers();
    activity_end(&sampler.before);
    memory_free(slots);
}

void sampler_each(sampler_fn fn, void *context)
{
    struct slot *slots = sampler.slots;
    int64_t seen_ns = 0;
    for (uint32_t i = 0; i < SLOT_COUNT; i++) {
        int64_t used_ns = slots[i].is_filled ? slots[i].used_ns : 0;
        if (used_ns > 0) {
            fn(context, &slots[i].sample, used_ns);
            seen_ns += used_ns;
        }
    }
    int64_t library_ns[WORK_COUNT] = {0};
    add_library_times(library_ns);
    for (enum work work = 0; work < WORK_COUNT; work++) {
        int64_t used_ns = library_ns[work] - sampler.library_ns[work];
        if (used_ns > 0) {
            fn(context, &(struct sample){.place.work = work}, used_ns);
            seen_ns += used_ns;
        }
    }
    int64_t rest_ns = clock_system_ns(CLOCK_PROCESS_CPUTIME_ID) - sampler.process_ns - seen_ns;
    if (rest_ns > 0) {
        fn(context, &(struct sample){.place.work = WORK_OTHER}, rest_ns);
    }
}
