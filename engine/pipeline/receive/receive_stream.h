/*
 * The connections of a receiver over sockets or pipes: their bytes become lines of its log. All
 * connections are read into one buffer, so a connection costs only its handle and its unfinished
 * line.
 *
 * All connections are paused together while too much is unread, or while the log takes no more.
 * What a connection had sent by then waits here.
 *
 * With TLS each read is decrypted whole, so a pause leaves nothing in the session.
 */
#pragma once

#include "pipeline/client/tls/tls_session.h"
#include "pipeline/receive/receiver.h"

#define STREAM_NO_TLS "a client tried to use TLS, but the source has no option tls"

struct stream_set;

/** A handle of libuv, by its types. */
union stream_handle {
    uv_handle_t handle;
    uv_stream_t stream;
    uv_tcp_t tcp;
    uv_pipe_t pipe;
};

struct stream_peer {
    union stream_handle uv;
    struct stream_set *set;
    struct stream_peer *next;
    struct stream_peer **link;     /**< the set's pointer to this peer; NULL: not in the set */
    struct line_connection *lines; /**< NULL: the peer is not admitted yet */
    bool was_read;                 /**< the socket was read at least once */
    bool was_answered;             /**< TLS has sent something to the peer */
    bool has_sent;                 /**< something has arrived from the peer */
    /** its input has ended, but the log had no room for the last line */
    bool must_end;
    uint64_t since_ms; /**< the loop's time when it connected */
    char *head;        /**< kept by set->admit; freed with the peer */
    size_t head_size;
    uint64_t number;  /**< from 1 */
    void *state;      /**< the protocol's; all zero at first */
    bool is_admitted; /**< the protocol has accepted a message of the peer */

    struct tls_session *tls;        /**< set before stream_peer_begin, and taken; NULL: plain */
    char address[INET6_ADDRSTRLEN]; /**< of a client over TCP */
};

/** For peers that send something other than lines. */
struct stream_protocol {
    size_t state_size;
    void (*begin)(struct stream_peer *p);
    /**
     * @return whole lines for the log, borrowed until the next call; empty if the call ended the
     *         peer
     */
    struct slice (*decode)(struct stream_peer *p, struct slice bytes);
    /** The peer is being closed. */
    void (*end)(struct stream_peer *p);
};

struct stream_set {
    struct receiver *x;
    struct stream_peer *peers;
    uint32_t count;
    char *bytes;         /**< the buffer for reading */
    struct buffer plain; /**< the decrypted text of `bytes` */
    bool is_paused;
    struct stream_peer *waiting; /**< the peer for whose bytes the log had no room */
    char *rest;                  /**< the bytes of `waiting` that the log did not take */
    size_t rest_size;
    uint64_t rest_epoch; /**< the last committed epoch when the log refused `rest` */
    uv_timer_t retry;
    uint64_t begun;                         /**< peers so far */
    const struct stream_protocol *protocol; /**< NULL: peers send lines */

    /** Look at the first bytes of a peer. @return how many are used up; SIZE_MAX: the peer was
     *  refused and closed. NULL: every peer is admitted at once */
    size_t (*admit)(struct stream_peer *p, const char *bytes, size_t size);
    /** A peer's input has ended. @return false: the outcome is not known yet; stream_peer_end
     *  follows. NULL: the peer ends at once */
    bool (*may_end)(struct stream_peer *p);
    /** A peer has ended and is forgotten. NULL: there is nothing to do */
    void (*disconnected)(struct stream_set *s, bool has_sent);
    /** With TLS: a peer's handshake has succeeded. */
    void (*secured)(struct stream_peer *p);
    /** With TLS: a peer's session has failed, and the peer is about to end. */
    void (*broken)(struct stream_peer *p, const char *why);
    bool refuses_tls; /**< a peer that begins TLS is reported and closed */
};

void stream_set_init(struct stream_set *s, struct receiver *x);
/** Free the set's buffers. No peer is read any more. */
void stream_set_deinit(struct stream_set *s);
/** Close all connections. The line_receiver has their unfinished lines. */
void stream_set_stop(struct stream_set *s);
/** Call this when there may be room for more input. */
void stream_set_update(struct stream_set *s);

/** Create a peer; the caller initialises its handle. @owns the caller, until stream_peer_begin or
 *  stream_peer_close */
struct stream_peer *stream_peer_create(struct stream_set *s);
/** Begins to read from a peer that has connected. */
void stream_peer_begin(struct stream_peer *p);
/** Call this when a peer's input has ended. */
void stream_peer_end(struct stream_peer *p);
/** Closes a peer. The peer is freed after its handle is closed. */
void stream_peer_close(struct stream_peer *p);
/** Sends a few bytes to a peer. @return false if the peer is gone, or does not read them */
bool stream_peer_send(struct stream_peer *p, struct slice bytes);
/** Whether a peer uses TLS and has not finished its handshake. */
bool stream_peer_is_in_handshake(const struct stream_peer *p);
/** Sends a line to a peer, unless the peer is in its handshake, and closes the peer. */
void stream_peer_refuse(struct stream_peer *p, const char *line);
