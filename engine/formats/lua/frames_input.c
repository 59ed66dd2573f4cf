/*
 * The input of a mill.format with binary frames. It has no decoder: the script gets each payload as
 * a string.
 */
#include "pipeline/format/format.h"

const struct format_ops format_frames = {.name = "frames", .number = 13, .is_binary = true};
