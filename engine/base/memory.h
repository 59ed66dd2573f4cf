/*
 * Memory: the only place that calls malloc.
 *
 * Running out of memory ends the process with one line: an epoch that was not committed leaves
 * no trace, so a crash is safe, and no caller needs a path for it. What can grow with the data
 * has its own budget (base/limits.h) far below that. Lua's heap has a limit of its own
 * (pipeline/script/heap.h) and fails softly.
 *
 * Arenas serve what lives as long as one unit of work (a chunk, an epoch): no single frees.
 *
 * The allocator is glibc's, because jemalloc holds more memory for the same CPU time. Free memory
 * goes back to the system once a minute, except for pages that are partly in use, up to 8 MiB at
 * the end of each heap, and buffers that are kept for the next epoch.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>
#include <string.h>

/** memcpy, but a pointer may be NULL if the size is 0, as that of an empty buffer is. */
static inline void memory_put(void *to, const void *bytes, size_t size)
{
    if (size > 0) {
        memcpy(to, bytes, size);
    }
}

/**
 * Make large blocks go back to the system when they are freed. Call it at the start of a program,
 * before any other thread exists.
 */
void memory_begin(void);

/**
 * Give unused pages back to the system, including pages between blocks. Does so at most once a
 * minute: it takes some milliseconds, more for a large heap, and other threads may have to wait to
 * allocate. @thread any
 * @param last_us  when it was done last, by clock_elapsed_us; 0: never
 */
void memory_give_back(int64_t *last_us);

/** @return size bytes, never NULL. @owns the caller, until memory_free. @thread any */
void *memory_alloc(size_t size) __attribute__((malloc, returns_nonnull, alloc_size(1)));
/** Allocate count * size bytes, all zero; a product that overflows ends the process. */
void *memory_zero(size_t count, size_t size) __attribute__((malloc, returns_nonnull));
void *memory_grow(void *old, size_t size) __attribute__((returns_nonnull));
/** For memory_room. */
void *memory_double(void *items, uint32_t *capacity, size_t item_size)
    __attribute__((returns_nonnull));
/**
 * Make room for one more item in a list. A full list doubles its capacity.
 * @param capacity  items that it has room for; updated  @return the list, at its new place
 */
static inline __attribute__((returns_nonnull)) void *
memory_room(void *items, uint32_t count, uint32_t *capacity, size_t item_size)
{
    return items != NULL && count < *capacity ? items : memory_double(items, capacity, item_size);
}
void memory_free(void *old);
/**
 * A local pointer whose memory is freed at the end of its block, however the block is left:
 *
 *     OWNED char *path = text_path(folder, name);
 */
#define OWNED __attribute__((cleanup(memory_free_owned)))
void memory_free_owned(void *pointer);
/** Return a copy of size bytes, followed by a NUL. */
char *memory_copy(const void *bytes, size_t size) __attribute__((returns_nonnull));
/** A copy of a C string; NULL stays NULL. */
char *memory_text(const char *text);

/** All of a large, new block is about to be written: ask for huge pages, which take fewer faults.
 */
void memory_will_fill(const void *block, size_t size);

/** The machine has no memory left: print that, and end the process. What was committed is safe. */
void memory_end(size_t size) __attribute__((noreturn));

/** Allocations made so far by this thread (grow counts as one). For tests of the data path. */
uint64_t memory_allocation_count(void);

struct arena_block;

/** All zero is an empty arena. */
struct arena {
    struct arena_block *blocks; /**< newest first */
    char *at;                   /**< next free byte of the newest block */
    char *end;                  /**< its end */
    size_t bytes;               /**< handed out since the last reset */
};

void arena_deinit(struct arena *a);
/** A local arena that is freed at the end of its block: OWNED_ARENA arena = {0}; */
#define OWNED_ARENA __attribute__((cleanup(arena_deinit))) struct arena
/** For arena_alloc: allocate in a new block. */
void *arena_grow(struct arena *a, size_t size) __attribute__((returns_nonnull));

static inline size_t arena_rounded(size_t size)
{
    return (size + 7) & ~(size_t)7;
}

/** @return size bytes aligned to 8, valid until the next reset; never NULL */
static inline void *arena_alloc(struct arena *a, size_t size)
{
    if (a->at == NULL || size > (size_t)(a->end - a->at)) { /* the room is a multiple of 8 */
        return arena_grow(a, size);
    }
    void *p = a->at;
    a->at += arena_rounded(size);
    a->bytes += arena_rounded(size);
    return p;
}

static inline char *arena_copy(struct arena *a, const void *bytes, size_t size)
{
    char *p = (char *)arena_alloc(a, size);
    memory_put(p, bytes, size);
    return p;
}

/** Like memory_copy: a NUL follows the bytes. */
static inline char *arena_string(struct arena *a, const void *bytes, size_t size)
{
    char *p = (char *)arena_alloc(a, size + 1);
    memory_put(p, bytes, size);
    p[size] = '\0';
    return p;
}

/** A copy of a C string; NULL stays NULL. */
static inline char *arena_text(struct arena *a, const char *text)
{
    return text == NULL ? NULL : arena_copy(a, text, strlen(text) + 1);
}

/** Move a C string from the heap into the arena. @param text  is freed */
static inline char *arena_take(struct arena *a, char *text)
{
    OWNED char *taken = text;
    return arena_text(a, taken);
}

/**
 * Free all blocks but the newest, so that a steady load allocates nothing. The newest block is
 * freed too if it is larger than 1 MiB.
 */
void arena_reset(struct arena *a);

/** Reuse freed blocks of up to 6 MiB from now on. librdkafka allocates one for each reply, and
 *  mapping its pages each time costs more than reading it. @thread any */
void memory_keep_large_blocks(void);
