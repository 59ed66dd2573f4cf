/*
 * The recent changes of STATE. A write does not put them into RocksDB's sorted tables: it adds one
 * record to a log (change_log.h), and merges them into pages in memory (pages.h). Readers look
 * there first. Now and then the tables catch up, and get only the last change of each key.
 *
 *     STATE  =  the tables, and over them the pages  =  the tables, and over them the log
 *
 * To catch up, the pages are set aside as the older pages, with the log's records that they were
 * made of, and new pages begin (catch_up.h). Those records are removed after the tables have their
 * changes, or in the same write. Replaying them over tables that have the changes already does no
 * harm. Nothing else is written to the tables until the whole log is removed.
 *
 * If only the log was too long, the new pages begin with all that the older ones have. So states
 * that change all the time are never read from the tables.
 *
 * @thread any. `lock` is taken after s->writing, and held for the whole of a write to STATE
 */
#pragma once

#include <pthread.h>

#include "pipeline/state/recent/allowance.h"
#include "pipeline/state/recent/catch_up.h"
#include "pipeline/state/recent/change_log.h"
#include "pipeline/state/recent/group_ends.h"
#include "pipeline/state/recent/time_bounds.h"
#include "pipeline/state/recent/view.h"

struct recent {
    struct change_log log;    /**< under s->writing */
    struct catch_up catch_up; /**< under s->writing */
    pthread_mutex_t lock;     /**< protects the fields below */
    struct pages *pages;
    struct pages *older; /**< empty, unless the log has older records */
    bool has_kept;       /**< `pages` began as a copy of the older ones */
    struct pages *notes; /**< copies of the tables' notes, which each epoch reads again */
    struct allowance allowance;
    struct time_bounds *bounds;
    struct group_ends *ends;
    uint64_t write_count; /**< writes to STATE; a write invalidates the gaps that open walks find */
    uint64_t work_bytes;  /**< bytes that a start would copy to rebuild the pages */
};

/** @owns the caller */
struct recent *recent_create(void);
void recent_destroy(struct recent *r);
/** Build the pages from the log. @return 0, MILL_ECORRUPT, MILL_EIO */
int recent_open(struct rocksdb_store *s, struct error *e);
/** Call this before the store is closed. A file that is being written is waited for, and used. */
void recent_close(struct rocksdb_store *s);

/** No lock is held. */
void recent_set_budget(struct rocksdb_store *s, struct store_budget b);

/** With `lock` held. The view stays as it is now. @owns the caller, until recent_release */
void recent_share(struct recent *r, struct recent_view *v);
/** No lock is held. @param found  bytes of the entries that a lookup has found in STATE */
void recent_release(struct recent *r, struct recent_view *v, size_t found);

/** With `lock` held. @return false only if the tables do not have the key */
bool recent_tables_may_have(struct rocksdb_store *s, struct slice key);

/**
 * Remember what the tables had for a key, if it is a note's. No lock is held.
 * @param value        data NULL: they lacked the key
 * @param write_count  from before they were read
 */
void recent_keep_note(struct recent *r, struct slice key, struct slice value, uint64_t write_count);

/** Sort a batch's changes of STATE, if they are to become recent changes. Else they go to the
 * tables at once. No lock is held. */
bool recent_takes(struct rocksdb_store *s, const struct store_batch *b,
                  struct sorted_changes *changes);

/* With both locks held: */

/** Before any write to STATE: let the tables catch up if it is time.
 *  @param b  NULL: the keys are not known
 *  @param is_taken  what recent_takes said. @return as store_write; STATE is as it was */
int recent_prepare(struct rocksdb_store *s, const struct store_batch *b, bool is_taken,
                   struct error *e);
/** Merge changes into the pages, after their record was written to the log. */
void recent_merge(struct rocksdb_store *s, const struct sorted_changes *changes);
