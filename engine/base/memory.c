#include "base/memory.h"

#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/limits.h"

#define ARENA_BLOCK_BYTES ((size_t)64 * 1024)
#define ITEMS_MIN         16
#define KEPT_BYTES_MAX    (1 * MIB) /* a block that stays for what comes next */

/* Blocks of this size and more are mapped one by one; so much may stay free at a heap's end. */
#define MAPPED_BYTES ((int)(1 * MIB))
#define SPARE_BYTES  ((int)(8 * MIB))
#define GIVE_BACK_US (60 * 1000000ll)
#define ARENAS_MAX   4 /* workers, commits, RocksDB's threads: each would get an arena */

#define HUGE_PAGE_BYTES ((uintptr_t)(2 * MIB))

static _Thread_local uint64_t allocation_count;

/* By default glibc raises its threshold for mapping whenever a mapped block is freed, up to 32 MiB.
 * Batches, shuffles and memtables then come from heaps full of holes, which never shrink. A
 * threshold above MAPPED_BYTES holds more memory; a lower one costs CPU time in page faults. */
void memory_begin(void)
{
    mallopt(M_MMAP_THRESHOLD, MAPPED_BYTES);
    mallopt(M_TRIM_THRESHOLD, SPARE_BYTES);
    mallopt(M_ARENA_MAX, ARENAS_MAX);
}

void memory_keep_large_blocks(void)
{
    mallopt(M_MMAP_THRESHOLD, 6 * MAPPED_BYTES);
    mallopt(M_TRIM_THRESHOLD, 4 * SPARE_BYTES);
}

void memory_give_back(int64_t *last_us)
{
    int64_t now_us = clock_elapsed_us();
    if (*last_us == 0 || now_us - *last_us >= GIVE_BACK_US) {
        malloc_trim(0);
        *last_us = now_us;
    }
}

void memory_will_fill(const void *block, size_t size)
{
    uintptr_t from = ((uintptr_t)block + HUGE_PAGE_BYTES - 1) & ~(HUGE_PAGE_BYTES - 1);
    uintptr_t to = ((uintptr_t)block + size) & ~(HUGE_PAGE_BYTES - 1);
    if (from < to) {
        /* NOLINTNEXTLINE(performance-no-int-to-ptr) */
        (void)madvise((void *)from, to - from, MADV_HUGEPAGE);
    }
}

__attribute__((cold)) void memory_end(size_t size)
{
    fprintf(stderr, "tidemill: out of memory (%zu bytes requested); what was committed is safe\n",
            size);
    exit(1);
}

void *memory_alloc(size_t size)
{
    void *p = malloc(size > 0 ? size : 1);
    if (p == NULL) {
        memory_end(size);
    }
    allocation_count++;
    return p;
}

void *memory_zero(size_t count, size_t size)
{
    size_t bytes = 0;
    if (__builtin_mul_overflow(count, size, &bytes)) {
        memory_end(SIZE_MAX);
    }
    void *p = calloc(1, bytes > 0 ? bytes : 1);
    if (p == NULL) {
        memory_end(bytes);
    }
    allocation_count++;
    return p;
}

void *memory_grow(void *old, size_t size)
{
    void *p = realloc(old, size > 0 ? size : 1);
    if (p == NULL) {
        memory_end(size);
    }
    allocation_count++;
    return p;
}

void *memory_double(void *items, uint32_t *capacity, size_t item_size)
{
    check(*capacity <= UINT32_MAX / 2);
    *capacity = *capacity == 0 ? ITEMS_MIN : *capacity * 2;
    return memory_grow(items, *capacity * item_size);
}

void memory_free(void *old)
{
    free(old);
}

void memory_free_owned(void *pointer)
{
    void *memory = NULL;
    memcpy(&memory, pointer, sizeof memory);
    memory_free(memory);
}

char *memory_copy(const void *bytes, size_t size)
{
    char *p = memory_alloc(size + 1);
    memory_put(p, bytes, size);
    p[size] = '\0';
    return p;
}

char *memory_text(const char *text)
{
    return text == NULL ? NULL : memory_copy(text, strlen(text));
}

uint64_t memory_allocation_count(void)
{
    return allocation_count;
}

struct arena_block {
    struct arena_block *next;
    size_t size; /* usable bytes after this header */
};

static void free_blocks(struct arena_block *block)
{
    while (block != NULL) {
        struct arena_block *next = block->next;
        memory_free(block);
        block = next;
    }
}

void arena_deinit(struct arena *a)
{
    free_blocks(a->blocks);
    *a = (struct arena){0};
}

void *arena_grow(struct arena *a, size_t size)
{
    check(size < SIZE_MAX / 2);
    size = arena_rounded(size);
    a->bytes += size;
    size_t usable = size > ARENA_BLOCK_BYTES ? size : ARENA_BLOCK_BYTES;
    struct arena_block *block = memory_alloc(sizeof *block + usable);
    block->next = a->blocks;
    block->size = usable;
    a->blocks = block;
    a->at = (char *)(block + 1) + size;
    a->end = (char *)(block + 1) + usable;
    return block + 1;
}

/* The newest block stays, unless it was made for one large allocation. */
void arena_reset(struct arena *a)
{
    a->bytes = 0;
    if (a->blocks == NULL) {
        return;
    }
    free_blocks(a->blocks->next);
    a->blocks->next = NULL;
    if (a->blocks->size > KEPT_BYTES_MAX) {
        free_blocks(a->blocks);
        *a = (struct arena){0};
        return;
    }
    a->at = (char *)(a->blocks + 1);
    a->end = a->at + a->blocks->size;
}
