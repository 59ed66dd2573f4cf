#include "pipeline/state/store_ingest.h"

#include <cerrno>
#include <rocksdb/file_system.h>
#include <rocksdb/options.h>
#include <rocksdb/sst_file_writer.h>
#include <unistd.h>

#include "pipeline/state/store_handles.h"

extern "C" {
#include "base/file.h"
}

namespace
{

thread_local bool is_ingesting;

/* Keeps RocksDB from deleting files during an ingestion. It would remove our name of a file that it
 * has taken in, but we need that name until the ingestion is noted. After a failure it would remove
 * its own name, even if only the sync of the MANIFEST failed. The MANIFEST then names a file that
 * is gone, and the database never opens again. */
class deletion_guard : public rocksdb::FileSystemWrapper
{
  public:
    deletion_guard() : FileSystemWrapper(rocksdb::FileSystem::Default())
    {
    }
    const char *Name() const override
    {
        return "keeper";
    }
    rocksdb::IOStatus DeleteFile(const std::string &path, const rocksdb::IOOptions &options,
                                 rocksdb::IODebugContext *context) override
    {
        return is_ingesting ? rocksdb::IOStatus::OK()
                            : target()->DeleteFile(path, options, context);
    }
    /* RocksDB copies a file if links are "not supported", but does not know how most file systems
     * without links report that. */
    rocksdb::IOStatus LinkFile(const std::string &from, const std::string &to,
                               const rocksdb::IOOptions &options,
                               rocksdb::IODebugContext *context) override
    {
        if (link(from.c_str(), to.c_str()) == 0) {
            return rocksdb::IOStatus::OK();
        }
        if (file_has_no_links(errno)) {
            return rocksdb::IOStatus::NotSupported("no hard links");
        }
        return target()->LinkFile(from, to, options, context);
    }
};

} // namespace

void store_ingest_allow(rocksdb_options_t *database)
{
    static rocksdb::Env *const env =
        rocksdb::NewCompositeEnv(std::make_shared<deletion_guard>()).release();
    database->rep.env = env;
}

rocksdb_sstfilewriter_t *store_ingest_writer(const rocksdb_options_t *family)
{
    rocksdb::Options options = family->rep;
    options.compression = rocksdb::kNoCompression; /* as RocksDB's own new files */
    options.compression_per_level.clear();
    rocksdb::EnvOptions file;
    file.bytes_per_sync = 1 << 20; /* the disk writes meanwhile, so the last sync is short */
    file.writable_file_max_buffer_size = 128 << 10; /* it stays in the processor's cache */
    const bool invalidate_page_cache = false;
    return new rocksdb_sstfilewriter_t{
        new rocksdb::SstFileWriter(file, options, nullptr, invalidate_page_cache)};
}

char *store_ingest(rocksdb_t *db, rocksdb_column_family_handle_t *family, const char *path,
                   bool is_numbered)
{
    rocksdb_ingestexternalfileoptions_t options;
    options.rep.move_files = true;
    options.rep.write_global_seqno = false; /* RocksDB would not ingest a changed file again */
    char *text = nullptr;
    /* With a snapshot the file gets the next sequence number, also where it overlaps nothing. */
    const rocksdb_snapshot_t *snapshot = is_numbered ? rocksdb_create_snapshot(db) : nullptr;
    is_ingesting = true;
    rocksdb_ingest_external_file_cf(db, family, &path, 1, &options, &text);
    is_ingesting = false;
    if (is_numbered) {
        rocksdb_release_snapshot(db, snapshot);
    }
    return text;
}
