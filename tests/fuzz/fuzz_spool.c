/* Goal: any bytes are a spool whose files stay in their folder, or they are damage. */
#include "base/check.h"
#include "base/text.h"
#include "fuzz/fuzz.h"
#include "pipeline/output/forms/convert.h"

static int begin_file(struct file_sink *sink, const struct converted_file *file, struct error *e)
{
    (void)sink;
    (void)e;
    OWNED char *path = text_format("/%spart.%s", file->folder, file->extension);
    check(strstr(path, "/../") == NULL && strstr(path, "//") == NULL && strchr(path, '\n') == NULL);
    return 0;
}

static int write_file(struct file_sink *sink, struct slice bytes, struct error *e)
{
    (void)sink;
    (void)e;
    check(bytes.size > 0);
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct manifest m = {.rows = {(const char *)data, size}, .label = {"x", 1}};
    struct publication p = {.env = &(struct output_env){.data_folder = "."}, .manifest = &m};
    struct error e;
    (void)spool_convert(&p, &(struct file_sink){.begin = begin_file, .write = write_file}, &e);
    return 0;
}
