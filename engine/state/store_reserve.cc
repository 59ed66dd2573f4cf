#include "state/store_reserve.h"

#include <rocksdb/write_batch.h>

extern "C" {
#include "base/memory.h"
}

/* As RocksDB's db/c.cc defines it. */
struct rocksdb_writebatch_t {
    rocksdb::WriteBatch rep;
};

void store_reserve(rocksdb_writebatch_t *batch, size_t bytes)
{
    batch->rep = rocksdb::WriteBatch(bytes);
    memory_will_fill(batch->rep.Data().data(), bytes);
}
