/*
 * What the records of a table say of its first snapshot. The sender may pause in it, so the end of
 * a source's input is not the end of the snapshot.
 *
 * A stage has the name of such a table in its setting `marked_table`, and the workers note the
 * largest enum mill_table_mark of its records. A mark only rises, so neither the order of
 * partitions nor an epoch that runs again matters. A snapshot reads one table after another, so a
 * table without a record is also awaited while another table's snapshot goes on.
 *
 * Until all tables are complete, META "table_marks" has each one's id u32 and its mark u8. The id
 * is made of its sources and its name, so it outlasts a rebuild of the state. A cluster has no
 * marks, since only one instance would see the last row.
 *
 * Owner: struct lags.
 */
#pragma once

#include "job/epoch/pool.h"
#include "job/start/job.h"

struct marked_table {
    uint32_t stage;
    uint32_t id;
    uint64_t sources; /**< a bit for each */
    enum mill_table_mark mark;
};

struct table_marks {
    struct marked_table tables[LIMIT_STAGES_MAX];
    uint32_t count;
    bool is_changed; /**< since the last stored epoch */
};

/** @return 0, MILL_ECORRUPT, MILL_EIO */
int table_marks_load(struct table_marks *m, const struct job *job, struct error *e);
/** Go on from the previous script's marks. */
void table_marks_follow(struct table_marks *m, const struct table_marks *before);
/** Take what the workers have noted. None is running. */
void table_marks_take(struct table_marks *m, const struct pool *pool);
/** Wait no longer for the tables of a source. */
void table_marks_give_up(struct table_marks *m, uint32_t source);

/** Returns the sources of the tables that have a mark, a bit for each. */
uint64_t table_marks_sources(const struct table_marks *m, enum mill_table_mark mark);
/** Returns the sources of the tables of which rows are still to come. */
uint64_t table_marks_awaited(const struct table_marks *m);

void table_marks_commit_into(const struct table_marks *m, struct store_batch *batch);
