#include "state/store_manifest_note.h"

#include <string.h>

#include "state/store_status.h"

/* @return whether a flush or a compaction is writing, or about to sync, the MANIFEST */
static bool works_in_background(struct rocksdb_store *s)
{
    static const char *const kinds[] = {"rocksdb.num-running-flushes",
                                        "rocksdb.num-running-compactions"};
    for (size_t i = 0; i < 2; i++) {
        uint64_t running = 1;
        if (rocksdb_property_int_cf(s->db, s->handles[0], kinds[i], &running) != 0 || running > 0) {
            return true;
        }
    }
    return false;
}

/* Note only a length that is synced: a power cut can remove the rest. So read the length first, and
 * then check for background work. Work that starts after the read is not part of that length. */
void store_manifest_note_add(struct rocksdb_store *s)
{
    struct store_manifest now;
    char value[STORE_MANIFEST_BYTES];
    if (store_manifest_look(s->path, &now, NULL) != 0 || works_in_background(s)) {
        return; /* what was noted before stays: the file is no shorter now */
    }
    store_manifest_encode(&now, value);
    rocksdb_writebatch_put_cf(s->batch, s->handles[0], STORE_MANIFEST_KEY,
                              strlen(STORE_MANIFEST_KEY), value, sizeof value);
}

/* RocksDB has removed the files that it did not know, and its next MANIFEST is a whole one: so
 * that later starts are refused too, the note is made one that no file can meet. */
static void refuse_for_ever(struct rocksdb_store *s)
{
    struct store_manifest never = {UINT64_MAX, UINT64_MAX};
    char value[STORE_MANIFEST_BYTES];
    char *text = NULL;
    store_manifest_encode(&never, value);
    rocksdb_put_cf(s->db, s->write, s->handles[0], STORE_MANIFEST_KEY, strlen(STORE_MANIFEST_KEY),
                   value, sizeof value, &text);
    rocksdb_free(text);
}

int store_manifest_note_check(struct rocksdb_store *s, const struct store_manifest *found,
                              struct error *e)
{
    size_t size = 0;
    char *text = NULL;
    char *noted = rocksdb_get_cf(s->db, s->read, s->handles[0], STORE_MANIFEST_KEY,
                                 strlen(STORE_MANIFEST_KEY), &size, &text);
    if (text != NULL) {
        return store_status_fail(s->path, store_status_of(text), text, e);
    }
    if (noted == NULL) {
        return 0; /* nothing was ever written */
    }
    int rc = store_manifest_check(s->path, found, (struct slice){noted, size}, e);
    rocksdb_free(noted);
    if (rc == MILL_ECORRUPT) {
        refuse_for_ever(s);
    }
    return rc;
}
