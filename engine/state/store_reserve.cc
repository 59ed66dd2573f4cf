#include "state/store_reserve.h"

#include <rocksdb/write_batch.h>

/* As RocksDB's db/c.cc defines it. */
struct rocksdb_writebatch_t {
    rocksdb::WriteBatch rep;
};

void store_reserve(rocksdb_writebatch_t *batch, size_t bytes)
{
    batch->rep = rocksdb::WriteBatch(bytes);
}
