/*
 * What a repair leaves besides the store (job/start/store_swap.h). Its folder has:
 *
 *     past/                  the span as the fork has recorded it
 *     dead_letters/, late/   the new script's of the span, a file for each batch
 *     listed.jsonl           what stays wrong in the outputs; it becomes repairs/<batch>.jsonl
 *
 * They replace the job's once the repair is decided. The store says from which batch on:
 *
 *     META "last_repair"   of the newest repair: its own batch u64, the span's first batch u64
 *
 * A rebuild leaves other things: rebuilt.h.
 *
 * Owner: the opener of the data directory, whose past is closed.
 */
#pragma once

#include "job/start/data_folder.h"

#define REPAIRED_LIST "listed.jsonl"

struct repaired {
    uint64_t batch; /**< 0: the job was never repaired */
    uint64_t first;
};

/** @return 0, MILL_ECORRUPT, MILL_EIO */
int repaired_read(struct store *store, struct repaired *r, struct error *e);
void repaired_put(struct store_batch *batch, struct repaired r);

/** Return the path of a repair's list. @owns the caller */
char *repaired_list_path(const char *data_path, uint64_t batch);

/**
 * Finish a decided repair, if any. After a failure, the call can be repeated.
 * @param to  as for store_swap_end  @return 0, MILL_ENOSPC, MILL_EIO, MILL_ESYNC
 */
int repaired_finish(struct data_folder *d, const char *to, struct error *e);
/** As repaired_finish, for a reader of a killed job's past. Does nothing if the job runs. */
int repaired_finish_stopped(const char *data_path, struct error *e);
