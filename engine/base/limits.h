/*
 * Every maximum of the engine, in one place. Reaching one is a counter and an error that names
 * it, never growth and never silence. Sizes are bytes unless the name says otherwise.
 */
#pragma once

#define KIB (1024ull)
#define MIB (1024ull * 1024ull)
#define GIB (1024ull * 1024ull * 1024ull)

/* Records and chunks */
#define LIMIT_RECORD_BYTES_MAX      (16 * MIB)  /* larger: dead letter */
#define LIMIT_KEY_BYTES_MAX         (64 * KIB)  /* larger: dead letter */
#define LIMIT_STATE_VALUE_BYTES_MAX (16 * MIB)  /* larger: dead letter, the state stays */
#define LIMIT_CHUNK_RECORDS_MAX     8192        /* records of one call into Lua */
#define LIMIT_CHUNK_BYTES           (256 * KIB) /* what a worker reads at a time; stays in L2 */
#define LIMIT_BLOCK_BYTES           (4 * MIB)   /* unit of a file handed to a worker */
#define LIMIT_VALUE_DEPTH_MAX       32          /* msgpack and Lua tables that are kept */
#define LIMIT_JSON_DEPTH_MAX        64          /* of a record; deeper: dead letter */
#define LIMIT_FIELDS_MAX            64          /* read as columns; others are read one by one */
#define LIMIT_COLUMNS_MAX           1024        /* of a CSV file */
#define LIMIT_PATTERN_FIELDS_MAX    64          /* of format = "pattern" */
#define LIMIT_HEADER_BYTES          MIB         /* of the first line of a CSV file */
#define LIMIT_TEXT_PADDING          64          /* that may be read after a text, of any content */

/* Records of several lines in a container's log; at each limit, the open records end */
#define LIMIT_JOIN_GAP_BYTES     (4 * MIB)  /* of the other stream, between a record's lines */
#define LIMIT_JOIN_WAITING_BYTES (64 * MIB) /* of records that overlap each other */

/* Timers of a key of map_with_state; beyond each, wake_at raises an error */
#define LIMIT_TIMERS_MAX       65536
#define LIMIT_TIMER_NAME_BYTES 257      /* encoded: a string of 256 */
#define LIMIT_TIMER_STALLS     1000     /* in a row, each set by the one before to no later time */
#define LIMIT_TIMER_CALLS      10000000 /* in an epoch, without a record between them */

/* Dictionary of words: what keeps a word's Lua string and its place in the table */
#define LIMIT_DICTIONARY_ENTRIES_MAX (256 * 1024)
#define LIMIT_DICTIONARY_BYTES_MAX   (16 * MIB)
#define LIMIT_DICTIONARY_WORD_BYTES  255

/* Per worker */
#define LIMIT_SHUFFLE_BYTES     (64 * MIB)  /* option shuffle_memory; then to disk */
#define LIMIT_ROWS_BYTES        (16 * MIB)  /* rows of all outputs; then to disk */
#define LIMIT_LUA_BYTES_DEFAULT (256 * MIB) /* option memory_max */
#define LIMIT_GROUP_BYTES_MAX   (64 * MIB)  /* values of one key handed to a function */
#define LIMIT_WORKERS_MAX       256

/* The job */
#define LIMIT_BATCH_BYTES_DEFAULT (1 * GIB)   /* option batch_bytes */
#define LIMIT_DELTA_BYTES         (64 * MIB)  /* state changes of an epoch; then in parts */
#define LIMIT_INLINE_ROWS_BYTES   (64 * KIB)  /* an output's rows in the commit; else a file */
#define LIMIT_COLLECT_BYTES       (256 * MIB) /* collect(), to_table(); option rows_max */
#define LIMIT_DEAD_LETTER_BYTES   (1 * GIB)   /* then the job stops; option dead_letters_max */
#define LIMIT_LATE_BYTES          (256 * MIB) /* late records; then the oldest go */
#define LIMIT_REASONS_OF_OPERATOR 8           /* why records fail; others are counted together */
#define LIMIT_REASON_BYTES        400         /* shown of a reason */
#define LIMIT_LINE_COUNT_BYTES    (64 * MIB)  /* read of a file to tell the line of an offset */
#define LIMIT_UNPUBLISHED_EPOCHS  16          /* of an output without a backlog; then no input */
#define LIMIT_BACKLOG_BYTES       (1 * GIB)   /* of an output; then no input; option backlog */
#define LIMIT_CORRECTED_ROWS      8192 /* of a shard in a batch, for an edited table: reruns.h */
#define LIMIT_MIGRATION_PER_MS    4    /* states of a worker that get a new form: migration.h */
#define LIMIT_EPOCHS_KEPT         1000 /* records of past epochs in the store */
#define LIMIT_LOAD_MS             5000 /* a script, in each Lua state; then an error */
#define LIMIT_DEADLINE_MS_DEFAULT 5000 /* per record; option deadline */
#define LIMIT_STRIKES_DEFAULT     3    /* deadlines in one epoch; then the job fails */

/* The web, syslog and Flume */
#define LIMIT_POST_BYTES_MAX    (64 * MIB) /* of a request of to_http, and of its answer */
#define LIMIT_REQUEST_BYTES_MAX (16 * MIB) /* of a webhook or of Flume; larger: refused */
#define LIMIT_SYSLOG_BYTES_MAX  (64 * KIB) /* a message; longer: cut, and marked so */

/* What is received: stdin, socket_text_stream, listen, program; each of a source */
#define LIMIT_RECEIVED_BYTES        (10 * GIB)  /* log on disk (received_max); then peers wait */
#define LIMIT_RECEIVED_FILE_BYTES   (64 * MIB)  /* a file of the log */
#define LIMIT_RECEIVED_UNREAD_BYTES (256 * MIB) /* received and not handed to workers; the same */
#define LIMIT_RECEIVE_BYTES         (256 * KIB) /* read from a peer at a time */
#define LIMIT_UNFINISHED_BYTES      (64 * MIB)  /* lines of all connections that have not ended */
#define LIMIT_CLIENTS_DEFAULT       1024        /* option clients of listen; others are refused */

/* A source that reads S3 */
#define LIMIT_S3_LISTED_MAX     2000000    /* objects; with more, the listing fails */
#define LIMIT_S3_AHEAD_OBJECTS  256        /* fetched and not begun; then fetching pauses */
#define LIMIT_S3_AHEAD_BYTES    (64 * MIB) /* the same */
#define LIMIT_S3_READ_WAIT_MS   60000      /* --once without an answer; then the job fails */
#define LIMIT_S3_SAMPLE_WAIT_MS 5000       /* the same for the prompt and explain */

/* A Kafka source */
#define LIMIT_KAFKA_PARTITIONS_MAX        16384  /* that it has ever met; more: the job stops */
#define LIMIT_KAFKA_BLOCKS_MAX            262144 /* of an epoch; more wait for the next epoch */
#define LIMIT_KAFKA_MESSAGE_BATCHES_READY 16     /* that wait for a worker; then fetching pauses */
#define LIMIT_EXCHANGE_BYTES              (128 * MIB) /* of the repartition topic in an epoch */
#define LIMIT_KAFKA_ONCE_WAIT_MS          60000 /* --once without an answer; then the job fails */
#define LIMIT_KAFKA_SAMPLE_WAIT_MS        5000  /* the same for the prompt and explain */

/* A lookup */
#define LIMIT_LOOKUP_KEYS_AT_ONCE 10000 /* in one call of its server; more take another call */
#define LIMIT_LOOKUP_KEYS_IN_MEMORY                                                                \
    262144                           /* of a batch; with more, records are joined by sorting */
#define LIMIT_LOOKUP_TRIAL_KEYS 100  /* that a trial asks for; it leaves other records out */
#define LIMIT_LOOKUP_TRIAL_MS   2000 /* the same for its time */

/* The control socket of a running job */
#define LIMIT_CONTROL_CLIENTS       32         /* at a time; others are refused */
#define LIMIT_CONTROL_REQUEST_BYTES MIB        /* larger: the client is refused */
#define LIMIT_CONTROL_ANSWER_BYTES  (16 * MIB) /* larger: an error takes its place */
#define LIMIT_CONTROL_WAIT_MS       10000 /* for a client that does not go on; then it is closed */

/* HTTP servers, and the dashboard */
#define LIMIT_HTTP_SILENCE_S     30u         /* of a client; then it is closed */
#define LIMIT_HTTP_BODIES        4           /* of the largest size, in memory; others get 503 */
#define LIMIT_DASHBOARD_CLIENTS  96          /* connections to --http; others wait */
#define LIMIT_DASHBOARD_VIEWERS  32          /* open pages; others get 503 */
#define LIMIT_STATE_RANGE_KEYS   1000        /* in one answer of /state */
#define LIMIT_CHART_BYTES        (256 * KIB) /* rows of a chart; it says what it left out */
#define LIMIT_SERIES_BYTES       (16 * MIB)  /* of one to_metrics; more is left out, and counted */
#define LIMIT_SERIES_ROW_BYTES   (64 * KIB)  /* a row of it; likewise */
#define LIMIT_SERIES_LABEL_BYTES KIB         /* the labels of a row; likewise */

/* Clients of other servers */
#define LIMIT_SECRET_BYTES      MIB       /* the file of a mill.secret */
#define LIMIT_RESPONSE_BYTES    (4 * MIB) /* of a schema registry or a token endpoint */
#define LIMIT_SCHEMAS_KEPT      1024      /* by a client of a registry; then it asks again */
#define LIMIT_SCHEMA_REFERENCES 256       /* that a schema refers to, also indirectly */
#define LIMIT_DECIMAL_DIGITS    150       /* of a decimal in Avro */

/* Lookups */
#define LIMIT_ANSWERS_BYTES (64 * MIB) /* from a server at a time; other keys are asked next */

/* Outputs to databases */
#define LIMIT_DATABASE_STEP_BYTES (32 * MIB) /* of rows in memory; more is sent in steps */
#define LIMIT_TABLE_COLUMNS_MAX   1600       /* as in PostgreSQL; a row with more is refused */
#define LIMIT_COLUMN_NAME_BYTES   63         /* likewise */
#define LIMIT_KEY_COLUMNS_MAX     32         /* more is an error in the script */

/* CSV and Parquet files that are written. They have at most LIMIT_COLUMNS_MAX columns. */
#define LIMIT_FILE_COLUMN_BYTES  KIB        /* of a name; a row with a longer name is refused */
#define LIMIT_ROW_GROUP_BYTES    (16 * MIB) /* of values in memory; then they are written */
#define LIMIT_ROW_GROUP_ROWS_MAX 262144     /* likewise */

/* mill.table */
#define LIMIT_SIDE_TABLES_MAX 64          /* of a job */
#define LIMIT_SIDE_BYTES      (256 * MIB) /* a table's file, and its rows in memory */

/* Outputs to Kafka */
#define LIMIT_KAFKA_SILENCE_MS 10000 /* without an answer; then it warns, and connects again */

/* A cluster */
#define LIMIT_CLUSTER_MESSAGE_BYTES 67108864  /* in its own topics; more: the instance stops */
#define LIMIT_CLUSTER_SCRIPT_BYTES  (8 * MIB) /* with its modules; more: it is refused */
#define LIMIT_CLUSTER_VOTE_MS       120000    /* besides the drain; then a reload is refused */

/* Counts that are array sizes */
#define KEY_GROUP_COUNT       4096 /* fixed for ever: state lives by key group */
#define SHARD_COUNT           16   /* ranges of key groups; the partitions after a shuffle */
#define LIMIT_AGGREGATES_MAX  50   /* aggregates of a summarize{} */
#define LIMIT_OPERATORS_MAX   1024
#define LIMIT_SOURCES_MAX     64
#define LIMIT_OUTPUTS_MAX     64
#define LIMIT_EVENT_TIMES_MAX 64   /* event_time() of a job */
#define LIMIT_HANDLERS_MAX    64   /* of job:on */
#define LIMIT_HANDLER_MS      1000 /* per call; then the handler is stopped for good */
#define LIMIT_STAGES_MAX      128
#define LIMIT_LEDGER_SLOTS    255   /* of a stage; it cannot read more: two for each other stage */
#define LIMIT_NUMBERS_MAX     32766 /* given in a store's life; 32767 is the dead letters' */
#define LIMIT_MEMBERS_KEPT    1000  /* in a store; then outputs that were removed are forgotten */

/* Of single connectors and formats */
#define LIMIT_FRAME_BYTES_MAX     (8 * MIB)  /* after a greater length, no frame can be found */
#define LIMIT_PROTOBUF_DEPTH_MAX  32         /* half that of JSON, for lists; deeper: dead letter */
#define LIMIT_NET_ANSWER_BYTES    (64 * MIB) /* of net.http or net.query; more is an error */
#define LIMIT_NET_CONNECTIONS     64         /* sockets, and databases; more is an error */
#define LIMIT_TABLE_ROW_BYTES_MAX (15 * MIB) /* of a followed table; larger: dead letter */
#define LIMIT_FOLLOWED_TABLES_MAX LIMIT_STAGES_MAX /* each has a stage */

/* RocksDB */
#define LIMIT_MEMTABLE_BYTES    (16 * MIB)
#define LIMIT_MEMTABLE_COUNT    3
#define LIMIT_BLOCK_CACHE_BYTES (16 * MIB) /* option state_cache */
#define LIMIT_LOG_BYTES         (64 * MIB)
