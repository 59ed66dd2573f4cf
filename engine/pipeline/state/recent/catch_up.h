/*
 * How the tables catch up with pages that no longer change. A thread writes them as a file, while
 * the store goes on; a later write gives that file to RocksDB. A small number of changes goes to a
 * memtable instead.
 *
 * The file needs no note (store_bulk.h): the log stays until RocksDB has the file.
 *
 * Writing the file within a commit would take several times as long as a short batch.
 *
 * @thread any, with s->writing held. The thread reads only the pages
 */
#pragma once

#include <pthread.h>
#include <stdatomic.h>

#include "pipeline/state/recent/pages.h"
#include "pipeline/state/store_bulk.h"

/** All zero at first. */
struct catch_up {
    bool has_thread;
    pthread_t thread;
    atomic_bool is_written; /**< the thread has nothing left to do */
    /* The thread's, until it is joined: */
    struct rocksdb_store *store;
    struct pages_cursor left;
    struct store_bulk file;
    struct error error;
};

/** Start the thread, if the pages are worth a file. @param p  borrowed until catch_up_finish */
void catch_up_begin(struct catch_up *c, struct rocksdb_store *s, const struct pages *p,
                    bool compresses);

/** Whether catch_up_finish would have to wait for the thread. */
bool catch_up_is_busy(struct catch_up *c);

/**
 * Give RocksDB the file, or add the changes to s->batch. Writes the file here if no thread has
 * written it.
 * @return as store_write; after an error it may be called again
 */
int catch_up_finish(struct catch_up *c, struct rocksdb_store *s, const struct pages *p,
                    struct error *e);

/** Wait for the thread, and remove its file. */
void catch_up_abandon(struct catch_up *c);
