/*
 * A folder can have part files of other stores. They may stay there if the user gave --adopt. META
 * remembers these stores, so the option is needed only once.
 *
 * META "a" path -> the first 8 hex digits of each store's id
 */
#pragma once

#include <stdbool.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/error.h"
#include "pipeline/state/store.h"

#define STORE8_BYTES 8 /* hex digits that name a store in its files */

struct adoption {
    struct buffer stores; /**< STORE8_BYTES each; for buffer_deinit */
    bool is_open;         /**< --adopt was given: stores that are found are added */
    bool is_changed;      /**< some of the stores are not in META yet */
};

/** @param is_open  --adopt was given for this folder. @return 0, MILL_ECORRUPT, MILL_EIO */
int adoption_load(struct adoption *a, struct store *store, const char *folder, bool is_open,
                  struct error *e);
/** Whether files of another store may stay in the folder. @param store8  names the store */
bool adoption_takes(struct adoption *a, const char *store8);
void adoption_put(const struct adoption *a, const char *folder, struct store_batch *batch);
/** Writes the added stores to META, with a sync. */
int adoption_save(struct adoption *a, struct store *store, const char *folder, struct error *e);
