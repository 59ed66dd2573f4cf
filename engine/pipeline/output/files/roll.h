/*
 * The open file of an output with `roll`: it collects the rows of many epochs in the target's
 * hidden folder, named open-<output>-<first epoch>. META holds how far it is committed, and the
 * checksum of the committed bytes.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/disk.h"
#include "base/error.h"
#include "base/hash.h"
#include "pipeline/output/files/target.h"
#include "pipeline/output/output.h"

#define ROLL_BYTES_MAX ((size_t)16 * 1024)

struct roll {
    bool is_open;
    uint64_t first_epoch; /**< names the file */
    uint64_t length;      /**< bytes that are committed */
    uint64_t rows;
    int64_t opened_ms; /**< the job's clock in the file's first epoch */
    uint64_t checksum; /**< XXH3 of the committed bytes */
};

void roll_file_name(uint16_t output, uint64_t first_epoch, char name[PART_NAME_MAX]);
/** Whether the output has an open file with this name. */
bool roll_has_name(const struct roll *r, uint16_t output, const char *name);

/** @param folder, suffix  where the file will go when it ends. @return 0, MILL_ELIMIT */
int roll_encode(const struct roll *r, const char *folder, const char *suffix, struct buffer *into)
    __attribute__((warn_unused_result));

/** An open file as the store has it. */
struct open_file {
    uint16_t output;
    struct roll roll;
    struct slice folder; /**< where the file goes when it ends; borrowed from the record */
    struct slice suffix; /**< borrowed from the record */
};

/** @param f  out: all fields except `output`. @return 0, MILL_ECORRUPT */
int roll_decode(struct slice bytes, struct open_file *f, struct error *e)
    __attribute__((warn_unused_result));

/**
 * Checks the committed bytes of an output's open file, and cuts off the bytes after them.
 * @param sum  out: the checksum of the committed bytes, to be continued; or NULL
 * @return 0; MILL_EREFUSED: the file is gone, or shorter than committed; MILL_ECORRUPT;
 *         or a disk error
 */
int roll_cut(const struct roll *r, const struct target *t, uint16_t output, XXH3_state_t *sum,
             struct error *e);
/** Like roll_cut, for a file at any path, and without advice in the message. */
int roll_cut_file(const struct roll *r, const struct target *t, const char *path, XXH3_state_t *sum,
                  struct error *e);

/* Open files of outputs that were removed from the script, or that write elsewhere now. A start
 * closes them where they are, and they are published like other files; or the user gives them
 * up. */

/** Whether an output continues its open file. @param is_remote  see output/files/remote_roll.h */
bool roll_goes_on(const struct output_removed *removed, uint16_t number, bool is_remote);
/** output_ops.finish_removed */
int open_file_finish(const struct output_removed *removed, struct error *e);
/** output_ops.give_up */
int open_file_give_up(const struct output_env *env, uint16_t number, struct buffer *manifest,
                      struct store_batch *batch, struct error *e);

/** Called for each open file that the store has a record of; a nonzero result ends the walk. */
typedef int (*open_file_fn)(void *context, const struct open_file *f);
int open_file_each(struct store *store, open_file_fn fn, void *context, struct error *e);

/** Returns the number of rows in all open files, for messages. */
uint64_t open_file_rows(struct store *store);
