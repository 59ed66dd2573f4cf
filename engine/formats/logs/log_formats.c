/*
 * The formats of this room (pipeline/format/format.h).
 */
#include <string.h>

#include "base/check.h"
#include "formats/logs/container_decoder.h"
#include "formats/logs/logfmt_decoder.h"
#include "formats/logs/pattern_decoder.h"
#include "formats/logs/syslog_decoder.h"

/* The layout was compiled when the script was loaded, so this cannot fail. */
static struct decoder *create_pattern(const struct format_options *options)
{
    struct pattern *pattern = NULL;
    int rc = pattern_compile(options->layout, strlen(options->layout), &pattern, NULL);
    check(rc == 0);
    pattern_set_format(pattern, &options->form);
    if (options->joins_lines) {
        pattern_keep_to_lines(pattern);
    }
    return pattern_decoder_create(pattern);
}

static struct decoder *create_access_log(const struct format_options *options)
{
    return access_log_decoder_extend(access_log_decoder_create(), &options->csv);
}

static struct decoder *create_logfmt(const struct format_options *options)
{
    return logfmt_decoder_create(&options->csv);
}

static struct decoder *create_syslog(const struct format_options *options)
{
    return syslog_decoder_create(&options->form.time, options->expands_repeats);
}

static struct decoder *create_cri(const struct format_options *options)
{
    (void)options;
    return container_decoder_create(container_line_read_cri);
}

static struct decoder *create_docker(const struct format_options *options)
{
    (void)options;
    return container_decoder_create(container_line_read_docker);
}

const struct format_ops format_pattern = {
    .name = "pattern",
    .number = 3,
    .create_decoder = create_pattern,
};

const struct format_ops format_access_log = {
    .name = "access_log",
    .number = 4,
    .create_decoder = create_access_log,
};

const struct format_ops format_logfmt = {
    .name = "logfmt",
    .number = 6,
    .create_decoder = create_logfmt,
};

const struct format_ops format_syslog = {
    .name = "syslog",
    .number = 7,
    .create_decoder = create_syslog,
};

const struct format_ops format_cri = {
    .name = "cri",
    .number = 8,
    .create_decoder = create_cri,
    .read_container_line = container_line_read_cri,
};

const struct format_ops format_docker = {
    .name = "docker",
    .number = 9,
    .create_decoder = create_docker,
    .read_container_line = container_line_read_docker,
};
