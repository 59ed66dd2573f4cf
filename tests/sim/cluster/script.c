#include "script.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/memory.h"
#include "base/text.h"
#include "trace.h"

#define SCRIPTS_MAX 64
#define GIVEN       "local given = {"

static struct script scripts[SCRIPTS_MAX];
static uint32_t count;
static char *job_text;

void script_use(char *text)
{
    job_text = text;
}

struct script *script_copy(const struct script *s)
{
    check(count < SCRIPTS_MAX);
    struct script *copy = &scripts[count++];
    *copy = *s;
    copy->number = count;
    copy->fails_at = FAILS_NOWHERE;
    copy->was = 0;
    return copy;
}

const struct script *script_create(void)
{
    struct script s = {.form = 1, .name = 1};
    s.batch_ms = 500u << random_below(2);
    s.workers = one_in(8) ? 2 : 1;
    s.is_standby = one_in(4);
    s.has_windows = one_in(2);
    s.has_files = one_in(4);
    s.batch_kib = one_in(3) ? 48 : 1024 * 1024;
    return script_copy(&s);
}

const struct script *script_numbered(uint32_t number)
{
    return number >= 1 && number <= count ? &scripts[number - 1] : NULL;
}

static const struct script *script_of_text(const char *text)
{
    static const char before[] = GIVEN "number = ";
    return script_numbered((uint32_t)strtoul(strstr(text, before) + strlen(before), NULL, 10));
}

const struct script *instance_script(const struct instance *i)
{
    return instance_text(i) == NULL ? NULL : script_of_text(instance_text(i));
}

void script_count_reload(const struct instance_reload *r)
{
    if (r->error != NULL) {
        outcome->counts[COUNT_withdrawals] += strstr(r->error->message, "is withdrawn") != NULL;
        return;
    }
    const struct script *before = script_of_text(r->before);
    const struct script *after = script_of_text(r->after);
    outcome->counts[r->command == COMMAND_UNDO ? COUNT_undos : COUNT_reloads]++;
    outcome->counts[COUNT_migrations] += after->form != before->form;
    outcome->counts[COUNT_renames] += after->name != before->name;
}

void instance_deploy(const struct instance *i, const struct script *s)
{
    OWNED char *path = text_path(i->machine.name, "job.lua");
    trace("%s gets script %u: form %u, name %u, fails at %d", i->machine.name, s->number, s->form,
          s->name, s->fails_at);
    FILE *file = fopen(path, "we");
    check(file != NULL);
    const char *rest = strstr(job_text, GIVEN) + strlen(GIVEN);
    fprintf(file,
            "%.*snumber = %u, batch_ms = %u, workers = %u, standby = %d, windows = %d, files = %d, "
            "form = %u, name = %u, was = %u, fails_at = %d, fails_from = %u, batch_kib = %u%s",
            (int)(rest - job_text), job_text, s->number, s->batch_ms, s->workers, s->is_standby,
            s->has_windows, s->has_files, s->form, s->name, s->was, s->fails_at, s->fails_from,
            s->batch_kib, rest);
    int rc = fclose(file);
    check(rc == 0);
}
