/*
 * Failpoints: named places where a test build can be killed, fail or wait.
 *
 *     TIDEMILL_FAILPOINT=commit_before_write:kill@3     the third time that it is reached
 *                        name:eio@1 | enospc@1 | delay@1 (200 ms) | stop@1 (until SIGCONT)
 *                        name:eio@1+  that hit and all later ones; name:hang@1  for ever
 *
 * Several are joined by commas. In a build without TIDEMILL_FAILPOINTS each is the constant 0.
 * `tidemill failpoints` of a test build lists them, and the crash tests prove each reached
 * through TIDEMILL_FAILPOINT_LOG=FILE, to which every name is appended when first hit. When a
 * delay first begins, "name:delay" is appended, so that a test can act meanwhile.
 *
 * The list is sorted; a failpoint needs a line here and a place in the code.
 */
#pragma once

#include <stdint.h>

#define FAILPOINTS(X)                                                                              \
    X(backup_after_rename)                                                                         \
    X(backup_before_rename)                                                                        \
    X(backup_while_removing)                                                                       \
    X(backup_write)                                                                                \
    X(bulk_after_file)                                                                             \
    X(bulk_after_ingest)                                                                           \
    X(bulk_before_ingest)                                                                          \
    X(cluster_after_drain)                                                                         \
    X(cluster_before_swap)                                                                         \
    X(commit_after_write)                                                                          \
    X(commit_before_write)                                                                         \
    X(commit_write)                                                                                \
    X(epochs_after_sync)                                                                           \
    X(epochs_before_write)                                                                         \
    X(file_output_after_rename)                                                                    \
    X(file_output_after_sync)                                                                      \
    X(file_output_before_rename)                                                                   \
    X(file_output_before_sync)                                                                     \
    X(file_output_write)                                                                           \
    X(folder_after_end)                                                                            \
    X(fresh_after_marker)                                                                          \
    X(fresh_after_outputs)                                                                         \
    X(fresh_after_store)                                                                           \
    X(fresh_before_unmark)                                                                         \
    X(give_up_after_write)                                                                         \
    X(give_up_before_write)                                                                        \
    X(handover_after_marks)                                                                        \
    X(handover_after_open)                                                                         \
    X(handover_before_close)                                                                       \
    X(kafka_after_commit)                                                                          \
    X(kafka_after_messages)                                                                        \
    X(kafka_before_commit)                                                                         \
    X(marker_after_sync)                                                                           \
    X(open_after_redo)                                                                             \
    X(open_after_sweep)                                                                            \
    X(open_before_redo)                                                                            \
    X(outbox_after_sync)                                                                           \
    X(outbox_before_sync)                                                                          \
    X(outbox_write)                                                                                \
    X(past_after_copy)                                                                             \
    X(past_after_drop)                                                                             \
    X(past_write)                                                                                  \
    X(publish_after)                                                                               \
    X(publish_before)                                                                              \
    X(rebuild_after_graft)                                                                         \
    X(rebuild_after_note)                                                                          \
    X(rebuild_between_letters)                                                                     \
    X(received_after_cut)                                                                          \
    X(received_after_remove)                                                                       \
    X(received_after_roll)                                                                         \
    X(received_after_sync)                                                                         \
    X(received_before_sync)                                                                        \
    X(received_write)                                                                              \
    X(redo_after_apply)                                                                            \
    X(redo_after_delete)                                                                           \
    X(redo_after_part)                                                                             \
    X(redo_before_apply)                                                                           \
    X(repair_after_hold)                                                                           \
    X(repair_after_merge)                                                                          \
    X(repair_after_removal)                                                                        \
    X(repair_while_held)                                                                           \
    X(restore_after_move)                                                                          \
    X(restore_before_decision)                                                                     \
    X(retry_after_removal)                                                                         \
    X(retry_before_removal)                                                                        \
    X(roll_after_close)                                                                            \
    X(roll_after_truncate)                                                                         \
    X(spill_write)                                                                                 \
    X(stop_before_marks)                                                                           \
    X(store_after_create)                                                                          \
    X(store_before_create)                                                                         \
    X(swap_after_decision)                                                                         \
    X(swap_after_take)                                                                             \
    X(swap_before_decision)                                                                        \
    X(swap_before_end)                                                                             \
    X(swap_between_stores)                                                                         \
    X(swap_going_back)                                                                             \
    X(sync_after_commit)                                                                           \
    X(sync_after_delete)

#define FAILPOINT_AS_ENUM(name) FAILPOINT_##name,
enum failpoint { FAILPOINTS(FAILPOINT_AS_ENUM) FAILPOINT_COUNT };
#undef FAILPOINT_AS_ENUM

#ifdef TIDEMILL_FAILPOINTS
/** @return 0, or the errno that the test asked for at this hit. Does not return from a kill. */
int failpoint_hit(enum failpoint point);
#define FAILPOINT(name) failpoint_hit(FAILPOINT_##name)
#else
#define FAILPOINT(name) 0
#endif

/** Turn what FAILPOINT gave into an error. @return 0, or the code */
struct error;
int failpoint_result(int system_errno, const char *where, struct error *e);
#define FAILPOINT_RESULT(name, e) failpoint_result(FAILPOINT(name), #name, e)

/** The name; NULL beyond the last. */
const char *failpoint_name(int index);

/** Return `limit`. A test build returns the variable's value if that is set, so that small input
 *  can reach the limit. */
uint64_t failpoint_limit(const char *variable, uint64_t limit);

/** Read TIDEMILL_FAILPOINT. Hits count from now on.
 *  @return 0, or MILL_EINVAL with the entry that is not understood. */
int failpoint_configure(const char *text, struct error *e);
