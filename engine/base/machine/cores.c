#include "base/machine/cores.h"

#include <sched.h>
#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "base/memory.h"
#include "base/text.h"

#define GROUPS_BYTES 8192
#define NUMBER_BYTES 64

/* @return 0 or less: the file has no such number, as for "max" */
static int64_t read_number(const char *folder, const char *name, bool is_second)
{
    OWNED char *path = text_path(folder, name);
    char text[NUMBER_BYTES];
    file_read_text(path, text, sizeof text);
    return strtoll(text + (is_second ? strcspn(text, " ") : 0), NULL, 10);
}

static uint32_t read_quota(const char *folder, bool is_unified)
{
    int64_t quota = read_number(folder, is_unified ? "cpu.max" : "cpu.cfs_quota_us", false);
    int64_t period = read_number(folder, is_unified ? "cpu.max" : "cpu.cfs_period_us", is_unified);
    bool is_set = quota > 0 && period > 0 && quota / period < UINT32_MAX;
    return is_set ? (uint32_t)((quota - 1) / period + 1) : UINT32_MAX;
}

/* A container may have its own group at the root, and then the folders below are not there. */
static uint32_t find_smallest(const char *root, char *group, bool is_unified)
{
    uint32_t smallest = UINT32_MAX;
    for (char *end = group + strlen(group); end != NULL; end = strrchr(group, '/')) {
        *end = '\0';
        OWNED char *folder = text_format("%s%s%s", root, is_unified ? "" : "/cpu", group);
        uint32_t quota = read_quota(folder, is_unified);
        smallest = quota < smallest ? quota : smallest;
    }
    return smallest;
}

/* Lines are "0::/system.slice/a.service", or in version 1 "4:cpu,cpuacct:/docker/a". */
uint32_t cores_quota(const char *groups, const char *root)
{
    char text[GROUPS_BYTES];
    uint32_t smallest = UINT32_MAX;
    file_read_text(groups, text, sizeof text);
    char *rest = text;
    for (char *line = NULL; (line = strsep(&rest, "\n")) != NULL;) {
        (void)strsep(&line, ":");
        const char *controllers = strsep(&line, ":");
        if (line == NULL) {
            continue;
        }
        OWNED char *list = text_format(",%s,", controllers);
        bool is_unified = controllers[0] == '\0';
        if (is_unified || strstr(list, ",cpu,") != NULL) {
            uint32_t quota = find_smallest(root, line, is_unified);
            smallest = quota < smallest ? quota : smallest;
        }
    }
    return smallest;
}

uint32_t cores_count(void)
{
    cpu_set_t set;
    CPU_ZERO(&set);
    int allowed = sched_getaffinity(0, sizeof set, &set) == 0 ? CPU_COUNT(&set) : 1;
    uint32_t count = allowed < 1 ? 1 : (uint32_t)allowed;
    uint32_t quota = cores_quota("/proc/self/cgroup", "/sys/fs/cgroup");
    return quota < count ? quota : count;
}
