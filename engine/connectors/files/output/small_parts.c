#include "connectors/files/output/small_parts.h"

#include <inttypes.h>
#include <string.h>

#include "base/failpoint.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/text.h"

#define SMALL_BYTES MIB
#define DAY_MS      (24ll * 3600 * 1000)
#define MINUTE_MS   60000

static const char *advice_for(const struct graph_output *g)
{
    if (strcmp(g->kind, "to_files") != 0) {
        return "write to_files(folder, { format = \"text\", roll = \"10m\" }) instead";
    }
    bool rolls = settings_count_or_zero(&g->settings, "roll_ms") > 0 ||
                 settings_count_or_zero(&g->settings, "roll_bytes") > 0;
    return rolls ? "raise roll, as in roll = \"10m\""
                 : "add roll = \"10m\", which collects the rows of many batches in one file";
}

static void say(struct small_parts *s, struct output *o, int64_t time_ms, bool has_partitions)
{
    OWNED char *text = text_format(
        "it has made %" PRIu64 " small files in %" PRId64 " minutes, with %" PRIu64
        " bytes of rows on average. They waste space and inodes; %s%s",
        s->count, (time_ms - s->day_ms) / MINUTE_MS, s->bytes / s->count, advice_for(o->graph),
        has_partitions ? ", or give partition_by fewer values" : "");
    figures_notice(&o->figures, text);
    if (!s->was_said) {
        log_warn("%s: %s", o->graph->label, text);
        s->was_said = true;
    }
}

void small_parts_note(struct small_parts *s, struct output *o, int64_t time_ms, uint64_t files,
                      uint64_t bytes, bool is_bounded)
{
    uint64_t max = failpoint_limit("TIDEMILL_TEST_SMALL_PARTS", SMALL_PARTS_MAX);
    if (s->day_ms == 0 || time_ms - s->day_ms >= DAY_MS) {
        if (s->count < max) {
            figures_notice(&o->figures, "");
        }
        *s = (struct small_parts){.day_ms = time_ms, .was_said = s->was_said};
    }
    if (bytes >= files * SMALL_BYTES || is_bounded) {
        return;
    }
    s->bytes += bytes;
    s->count += files;
    if (s->count >= max && s->count - files < max) {
        say(s, o, time_ms, files > 1);
    }
}
