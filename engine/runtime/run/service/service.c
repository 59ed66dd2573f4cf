#include "runtime/run/service/service.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/lock.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/thread.h"
#include "runtime/run/log_queue.h"
#include "runtime/run/log_writer.h"
#include "runtime/run/service/first_process.h"
#include "runtime/run/service/hangup.h"
#include "runtime/run/service/manager.h"
#include "runtime/run/service/stall.h"

#define SECOND_US        INT64_C(1000000)
#define LIMIT_US         (60 * SECOND_US) /* without a watchdog */
#define LIMIT_US_MIN     (SECOND_US / 10)
#define PERIOD_US        (5 * SECOND_US)
#define STATUS_PERIOD_US SECOND_US
#define LOOKS_MIN        4 /* within the limit */
#define MORE_TIME_US     (60 * SECOND_US)
#define RELOAD_US        (600 * SECOND_US) /* to load a script, try it, and agree on it */
#define LAST_LINE_S      3                 /* a signal during the start waits for the log */
#define FIELDS_BYTES     96

enum phase { PHASE_NONE, PHASE_STARTING, PHASE_RUNS, PHASE_STOPPING };

static struct {
    struct manager manager; /* these do not change while the thread runs */
    int64_t limit_us;
    int64_t period_us;
    bool logs_ends;
    int wake_fd;
    pthread_t thread;

    pthread_mutex_t lock; /* for the rest; it also keeps the messages in order */
    enum phase phase;
    bool was_ready;
    bool is_reloading;
    char *reason;  /* why it stops; or NULL */
    char *failure; /* of a job that is being closed; or NULL */
    char *status;  /* the last status that was sent; or NULL */
    struct service_report report;
    uint64_t report_count;
    struct stall loop;
    struct stall batch;
    void (*wake)(void *context);
    void *wake_context;
    bool has_hangup; /* a SIGHUP that was not passed on yet */
} service = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* --- a signal during the start ends the process, as by default, but the log says so --- */

static atomic_int early_signal;

static void on_early_signal(int number)
{
    int saved = errno;
    atomic_store(&early_signal, number);
    (void)eventfd_write(service.wake_fd, 1);
    (void)alarm(LAST_LINE_S);
    errno = saved;
}

/* Catches a signal until an event loop takes it over. */
static void catch_early(int number)
{
    struct sigaction action;
    if (sigaction(number, NULL, &action) == 0 && action.sa_handler == SIG_DFL) {
        action = (struct sigaction){.sa_handler = on_early_signal, .sa_flags = SA_RESTART};
        (void)sigaction(number, &action, NULL);
    }
}

static void end_if_signalled(void)
{
    int number = atomic_load(&early_signal);
    if (number != 0) {
        log_info("ended by %s during the start", number == SIGINT ? "SIGINT" : "SIGTERM");
        (void)signal(number, SIG_DFL);
        (void)kill(getpid(), number);
    }
}

/* --- with the lock --- */

static void tell(const char *fields, const char *status)
{
    bool is_new = status != NULL && (service.status == NULL || strcmp(status, service.status) != 0);
    if (!is_new && fields[0] == '\0') {
        return;
    }
    if (is_new) {
        memory_free(service.status);
        service.status = memory_text(status);
    }
    int failure = notify_send(&service.manager.notify, fields, is_new ? status : NULL);
    if (failure != 0) {
        log_warn_once("notify", "cannot tell systemd how the job is doing: NOTIFY_SOCKET: %s",
                      strerror(failure));
    }
}

/* @return the stall of the loop or the batch, whichever hangs; or NULL */
static const struct stall *find_hang(void)
{
    return service.loop.hangs ? &service.loop : service.batch.hangs ? &service.batch : NULL;
}

static char *describe_hang(void)
{
    const struct stall *s = find_hang();
    if (s == NULL) {
        return NULL;
    }
    int64_t seconds = (s->still_us + SECOND_US / 2) / SECOND_US;
    return text_format("batch %" PRIu64 " hangs: %s has made no progress for %" PRId64 " s",
                       service.report.batch,
                       s == &service.loop ? "the event loop" : service.report.due, seconds);
}

static void pass_hangup(void)
{
    if (service.has_hangup && service.wake != NULL) {
        service.has_hangup = false;
        service.wake(service.wake_context);
    }
}

/* --- the thread --- */

static void say_hang(bool hung)
{
    OWNED char *hang = describe_hang();
    if (hang != NULL && !hung) {
        OWNED char *next = text_format("; unless it recovers, the watchdog ends the job in %.0f s",
                                       (double)service.limit_us / SECOND_US);
        log_warn("%s%s", hang, service_has_watchdog() ? next : "");
        if (service.failure != NULL) {
            log_error("the job had failed before: %s", service.failure);
        }
    } else if (hang == NULL && hung) {
        log_info("the job goes on: it does not hang any more");
    }
    tell("", hang);
}

/* Ends the process, as systemd's watchdog would, once the job has hung for the limit. */
static void end_if_hopeless(int64_t hung_us)
{
    if (service.manager.watchdog_us == 0 && service.manager.own_us > 0 &&
        hung_us >= service.limit_us) {
        OWNED char *hang = describe_hang();
        log_error("%s; the watchdog ends the job. What was committed is safe", hang);
        log_queue_hurry();
        log_queue_end();
        _exit(1);
    }
}

static int64_t limit_or(int64_t longer_us)
{
    return longer_us > service.limit_us ? longer_us : service.limit_us;
}

/* @return whether something hangs */
static bool judge(struct stall_look look, bool hung)
{
    const struct service_report *r = &service.report;
    bool has_stepped = r->steps != service.batch.steps;
    bool is_started = service.phase != PHASE_STARTING;
    look.is_due = is_started;
    look.steps = service.report_count;
    /* Closing waits for programs and servers, and the loop does not report meanwhile. */
    look.limit_us = limit_or(service.phase == PHASE_STOPPING ? LIMIT_US : 0);
    stall_look(&service.loop, &look);
    look.is_due = is_started && r->due != NULL;
    look.steps = r->steps;
    look.limit_us = limit_or(r->step_ms_max * 1000);
    stall_look(&service.batch, &look);
    say_hang(hung);
    if (find_hang() != NULL) {
        return true;
    }
    char fields[FIELDS_BYTES];
    const char *pet = service.manager.watchdog_us > 0 ? "WATCHDOG=1\n" : "";
    bool needs_time = service.phase != PHASE_RUNS && (stall_is_busy(&look) || has_stepped);
    snprintf(fields, sizeof fields, "%sEXTEND_TIMEOUT_USEC=%" PRId64 "\n", pet, MORE_TIME_US);
    tell(needs_time ? fields : pet, NULL);
    return false;
}

static void sleep_until(int64_t at_us)
{
    struct pollfd wake = {.fd = service.wake_fd, .events = POLLIN};
    int64_t wait_us = at_us - clock_elapsed_us();
    wait_us = wait_us < hangup_wait_us() ? wait_us : hangup_wait_us();
    eventfd_t count = 0;
    if (poll(&wake, 1, wait_us > 0 ? (int)(wait_us / 1000) + 1 : 0) > 0) {
        (void)eventfd_read(service.wake_fd, &count);
    }
}

static void *watch(void *nothing)
{
    int64_t looked_us = clock_elapsed_us();
    int64_t used_us = clock_system_ns(CLOCK_PROCESS_CPUTIME_ID) / 1000;
    int64_t hung_us = 0;
    for (;;) {
        sleep_until(looked_us + service.period_us);
        end_if_signalled();
        int64_t now_us = clock_elapsed_us();
        bool asks_reload = hangup_poll(now_us);
        LOCKED(&service.lock);
        if (service.phase == PHASE_NONE) {
            return nothing;
        }
        service.has_hangup = service.has_hangup || asks_reload;
        pass_hangup();
        if (now_us - looked_us >= service.period_us) {
            struct stall_look look = {.passed_us = now_us - looked_us,
                                      .used_us = clock_system_ns(CLOCK_PROCESS_CPUTIME_ID) / 1000 -
                                                 used_us,
                                      .period_us = service.period_us};
            looked_us += look.passed_us;
            used_us += look.used_us;
            hung_us = judge(look, hung_us > 0) ? hung_us + service.period_us : 0;
            end_if_hopeless(hung_us - service.period_us);
        }
    }
}

/* --- beginning and ending --- */

void service_prepare(void)
{
    manager_find(&service.manager);
    log_write_priorities(service.manager.has_journal);
    first_process_leave();
}

static void set_times(const struct manager *m)
{
    int64_t limit_us = m->watchdog_us > 0 ? m->watchdog_us : m->own_us > 0 ? m->own_us : LIMIT_US;
    int64_t period_us = service_wants_status() ? STATUS_PERIOD_US : PERIOD_US;
    service.limit_us = limit_us > LIMIT_US_MIN ? limit_us : LIMIT_US_MIN;
    service.period_us =
        period_us < service.limit_us / LOOKS_MIN ? period_us : service.limit_us / LOOKS_MIN;
}

void service_begin(const char *script, bool reloads)
{
    check(service.phase == PHASE_NONE);
    set_times(&service.manager);
    service.logs_ends = service.manager.is_there && isatty(STDERR_FILENO) != 1;
    service.wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    check(service.wake_fd >= 0);
    if (reloads) {
        hangup_begin(service.wake_fd);
    }
    if (service.logs_ends) {
        catch_early(SIGINT);
        catch_early(SIGTERM);
        log_info("version " TIDEMILL_VERSION " starts %s", script);
    }
    if (service.manager.mistake != NULL) {
        log_warn("%s", service.manager.mistake);
    }
    service.phase = PHASE_STARTING;
    tell("", "starting");
    thread_start(&service.thread, watch, NULL);
}

static char *describe_end(int code, const char *failure)
{
    const char *reason = service.reason;
    if (failure != NULL) {
        return text_format("ended with exit code %d: %.*s", code, (int)strcspn(failure, "\n"),
                           failure);
    }
    return text_format("ended with exit code %d%s%s", code, reason == NULL ? "" : ": ",
                       reason == NULL ? "" : reason);
}

/* The eventfd stays open, for a signal that comes now. */
void service_end(int code, const char *failure)
{
    OWNED char *text = describe_end(code, failure);
    pthread_mutex_lock(&service.lock);
    check(service.phase != PHASE_NONE);
    if (code == 0 && !service.was_ready) { /* or systemd takes the end for a failure */
        tell("READY=1\n", NULL);           /* systemd takes only one state per message */
        tell("STOPPING=1\n", NULL);
    }
    tell(service.was_ready && service.phase != PHASE_STOPPING ? "STOPPING=1\n" : "", text);
    service.phase = PHASE_NONE;
    pthread_mutex_unlock(&service.lock);
    (void)eventfd_write(service.wake_fd, 1);
    pthread_join(service.thread, NULL);
    if (service.logs_ends) {
        log_with(code == 0 ? LOG_INFO : LOG_ERROR, NULL, "%s", text);
    }
    memory_free(service.reason);
    memory_free(service.status);
    service.reason = service.status = NULL;
}

void service_end_at_once(void)
{
    if (service.logs_ends) {
        log_error("ended with exit code 1: a second signal has ended it at once");
    }
    _exit(1);
}

/* --- what the job says --- */

void service_ready(const char *status)
{
    LOCKED(&service.lock);
    if (service.phase == PHASE_STARTING) {
        service.phase = PHASE_RUNS;
        service.was_ready = true;
        tell("READY=1\n", status);
    }
}

void service_failed(const char *failure)
{
    LOCKED(&service.lock);
    check(service.failure == NULL);
    service.failure = memory_text(failure);
}

void service_closed(void)
{
    LOCKED(&service.lock);
    OWNED char *failure = service.failure;
    service.failure = NULL;
    if (failure != NULL && (service.phase == PHASE_STARTING || service.phase == PHASE_RUNS)) {
        OWNED char *status = text_format("failed: %s", failure);
        tell(service.is_reloading ? "READY=1\n" : "", status);
        service.phase = PHASE_STARTING;
        service.is_reloading = false;
    }
}

void service_reloading(int64_t wait_ms)
{
    LOCKED(&service.lock);
    if (service.phase == PHASE_RUNS && !service.is_reloading) {
        char fields[FIELDS_BYTES];
        snprintf(fields, sizeof fields,
                 "RELOADING=1\nMONOTONIC_USEC=%" PRId64 "\nEXTEND_TIMEOUT_USEC=%" PRId64 "\n",
                 clock_elapsed_us(), wait_ms * 1000 + RELOAD_US);
        service.is_reloading = true;
        tell(fields, NULL);
    }
}

void service_reloaded(void)
{
    LOCKED(&service.lock);
    if (service.phase == PHASE_RUNS && service.is_reloading) {
        service.is_reloading = false;
        tell("READY=1\n", NULL);
    }
}

void service_stopping(const char *reason)
{
    LOCKED(&service.lock);
    if (service.phase == PHASE_STARTING || service.phase == PHASE_RUNS) {
        service.phase = PHASE_STOPPING;
        service.reason = memory_text(reason);
        tell(service.was_ready ? "STOPPING=1\n" : "", "stopping");
    }
}

void service_status(const char *status)
{
    LOCKED(&service.lock);
    if (service.phase != PHASE_NONE && find_hang() == NULL) {
        tell("", status);
    }
}

bool service_wants_status(void)
{
    return service.manager.notify.address_size > 0;
}

bool service_has_watchdog(void)
{
    return service.manager.watchdog_us > 0 || service.manager.own_us > 0;
}

void service_report(const struct service_report *report)
{
    LOCKED(&service.lock);
    if (report->due == NULL || report->steps != service.report.steps) {
        service.batch = (struct stall){.steps = service.batch.steps};
    }
    service.loop.hangs = false;
    service.report = *report;
    service.report_count++;
}

uint64_t service_period_ms(void)
{
    return (uint64_t)(service.period_us > 0 ? service.period_us : PERIOD_US) / 1000;
}

char *service_hang(void)
{
    LOCKED(&service.lock);
    return describe_hang();
}

void service_hear_hangups(void (*wake)(void *context), void *context)
{
    LOCKED(&service.lock);
    service.wake = wake;
    service.wake_context = context;
    pass_hangup();
}
