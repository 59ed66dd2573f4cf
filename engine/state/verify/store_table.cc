#include "state/verify/store_table.h"

#include <rocksdb/options.h>
#include <rocksdb/sst_file_reader.h>

int store_table_verify(const char *path, struct error *e)
{
    rocksdb::SstFileReader reader{rocksdb::Options()};
    rocksdb::ReadOptions reading;
    reading.fill_cache = false;
    rocksdb::Status status = reader.Open(path);
    if (status.ok()) {
        status = reader.VerifyChecksum(reading);
    }
    return status.ok() ? 0 : error_set(e, MILL_ECORRUPT, "%s", status.ToString().c_str());
}
