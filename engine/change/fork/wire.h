/*
 * What a fork and its parent tell each other, through two pipes. Both are the same program, so a
 * message is a struct as it is in memory, and then its bytes.
 *
 * @thread one thread for each end of a pipe
 */
#pragma once

#include "base/memory.h"
#include "change/fork/frame.h"

/** The first argument of a fork's process. Its orders come on PROCESS_EXTRA_FD, and its frames go
 *  to standard output. */
#define WIRE_OPTION "--fork"

#define WIRE_BYTES_MAX ((size_t)1 << 30)

/** The copy of a fork's store has the path of the fork's folder, and this ending. */
#define WIRE_COPY_ENDING "-state"

/** The kinds of messages besides enum fork_frame_kind. */
enum wire_kind {
    WIRE_START = 100, /**< to the fork: struct wire_start */
    WIRE_RUN_TO,      /**< to the fork: batch.index */
    WIRE_COPY,        /**< to the fork: copy the store; see WIRE_COPY_ENDING */
    WIRE_SETTLE,      /**< to the fork */
    WIRE_FINISH,      /**< to the fork */
    WIRE_DONE,        /**< the answer to WIRE_COPY, WIRE_SETTLE and WIRE_FINISH */
    WIRE_ERROR        /**< the fork's last message: `count` is the code, without its sign */
};

struct wire_head {
    uint32_t kind;
    uint32_t output;
    struct span_batch batch;
    uint64_t count;  /**< of rows, or of records */
    uint64_t failed; /**< as in struct fork_frame */
    uint64_t late;
    uint64_t stops; /**< 1 or 0; likewise */
    uint64_t size;  /**< of the bytes that follow; wire_add sets it */
};

/** Append a message to the buffer, which wire_flush writes. */
void wire_add(struct buffer *out, struct wire_head head, struct slice bytes);
/** Write the buffer, and clear it. @return 0, MILL_EPIPE: the other side is gone; MILL_ELIMIT */
int wire_flush(int fd, struct buffer *out, struct error *e);

struct wire_reader {
    int fd;
    struct buffer in;
    size_t at; /**< of the next message */
};

/**
 * @param bytes  out: borrowed until the next call.
 * @return 0, MILL_EPIPE: the other side has ended
 */
int wire_read(struct wire_reader *r, struct wire_head *head, struct slice *bytes, struct error *e);
/** Whether a message has begun to arrive, or the other side is gone. */
bool wire_is_ready(const struct wire_reader *r, int wait_ms);

/** What a fork is to do. */
struct wire_start {
    const char *data;    /**< the job's data directory */
    const char *links;   /**< the span's folder, which has links to the journal and the blobs */
    const char *own;     /**< the fork's data directory, with the checkpoint's store */
    uint64_t checkpoint; /**< this and the next two are as in struct span */
    uint64_t first;
    uint64_t linked;
    struct slice memory; /**< of the checkpoint */
    struct slice request;
    struct slice text; /**< fork_options.text, encoded; or empty */
    struct slice rebuild;
    struct slice key;
    int32_t parent;
    bool has_consent;
    bool keeps_past;
    bool skips_edits;
    bool is_job_running;
};

void wire_start_encode(const struct wire_start *s, struct buffer *into);
/** @param s  out: it points into the arena */
void wire_start_decode(struct slice bytes, struct arena *arena, struct wire_start *s);

/** The bytes of FORK_SCRIPT. */
void wire_script_encode(const struct fork_script *s, struct buffer *into);
/**
 * @param s  out: points into the arena, except for its text and identities, which the caller must
 * release. @return 0, MILL_ECORRUPT
 */
int wire_script_decode(struct slice bytes, struct arena *arena, struct fork_script *s,
                       struct error *e);
