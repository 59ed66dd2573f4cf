local FOLDER = { "folder", "string", 'a path, or `"s3://BUCKET/PREFIX"`' }
local EXACTLY_ONCE = { delivery = "exactly once", sender_keeps = true }

local NEW_FILES_ONLY = {
   type = "boolean", default = false,
   help = "Skip the files that already exist when the job first starts.",
}
local ORDER = {
   type = "choice", default = "time", "time", "name",
   help = 'How to sort files that are found together: by modification time or by name. `"name"` '
      .. "also declares that the names are in event-time order.",
}
local FILES_HELP = "The file names to read: a pattern with the wildcards `*` and `?`, or a list "
   .. 'such as `{"*.csv", "*.csv.gz"}`.'
local RECURSIVE = {
   type = "boolean", otherwise = "`false`, with a warning if there are any",
   help = "Also read the [subfolders](connectors/files.md#subfolders).",
}

return {
   summary = "Reads and writes the files of a folder.",
   cluster_limits = {
      {
         of = "`keep` and `keep_max` of `to_files`",
         way = "Delete old files from a timer: `find out -name 'part-*' -mtime +7 -delete`.",
      },
   },
   kinds = {
      source = { "files" }, output = { "save_as_text_files", "to_files", "to_remote_files" },
   },
   classes = {
      Origin = {
         fields = {
            file = { shape = "string", help = "The path of the file, or the URL of the object." },
            line = {
               shape = "integer", help = "The line on which the record begins, counted from 1.",
            },
         },
      },
   },
   methods = {
      Job = {
         text_file_stream = {
            is = "source", code = "source:text_file_stream",
            summary = "Reads the lines of the files in a folder, including new and growing files.",
            parameters = { FOLDER, { "options?" } },
            result = "tidemill.Stream",
            groups = { "batch_size", "encoding", "record_begins", "s3_source" },
            options = {
               files = {
                  type = "any", shape = "string|string[]", default = "*", help = FILES_HELP,
                  was = "pattern", keeps_was = true,
               },
               new_files_only = NEW_FILES_ONLY,
               order = ORDER,
               recursive = RECURSIVE,
            },
            example = 'job:text_file_stream("logs", { files = "*.log" })',
            page = "connectors/files.md#text_file_stream",
            can = EXACTLY_ONCE,
         },
         file_stream = {
            is = "source", code = "source:file_stream",
            summary = "Reads the records of the files in a folder, in a format such as JSON or "
               .. "CSV.",
            parameters = { FOLDER, { "options?" } },
            result = "tidemill.Stream",
            groups = { "format", "batch_size", "encoding", "s3_source" },
            options = {
               files = {
                  type = "any", shape = "string|string[]", otherwise = '`"*"`', help = FILES_HELP,
               },
               new_files_only = NEW_FILES_ONLY,
               order = ORDER,
               recursive = RECURSIVE,
            },
            example = 'job:file_stream("orders", { format = "json", files = "*.json" })',
            page = "connectors/files.md#file_stream",
            can = EXACTLY_ONCE,
         },
      },
      Stream = {
         to_files = {
            is = "output", code = "output:to_files",
            summary = "Writes the rows to JSON, text, CSV or Parquet files, in a folder or on S3.",
            parameters = { FOLDER, { "options?" } },
            result = "tidemill.Stream",
            groups = {
               "table_output", "backlog", "s3_output", "encoded_output", "protobuf_output",
               "stream_output",
            },
            options = {
               format = {
                  type = "choice", default = "json", "json", "text", "csv", "parquet",
                  objects = "writing",
                  help = "The file format. Names end in `.json`, `.txt`, `.csv` or `.parquet`. "
                     .. "[CSV and Parquet](csv-parquet.md) have more options.",
               },
               compress = {
                  type = "choice", "gzip", "zstd",
                  help = "Compress the files, and add `.gz` or `.zst` to their names. Parquet "
                     .. "always uses zstd internally.",
               },
               partition_by = {
                  type = "any", shape = "string|(string|table<string, function>)[]|function",
                  help = "Split the rows into [folders such as `day=2024-05-13/`](partitions.md), "
                     .. "by fields or by a function.",
               },
               roll = {
                  type = "roll", otherwise = "a file for each batch",
                  help = 'Collect the rows of several batches in one file, up to an age (`"10m"`) '
                     .. 'or a size (`"64MiB"`).',
               },
               keep = {
                  type = "duration", min = 1000, otherwise = "files stay",
                  help = "[Delete the output's own files](connectors/files.md#deleting-old-files) "
                     .. "at this age. Not on S3.",
               },
               keep_max = {
                  type = "size", min = 2 ^ 20, otherwise = "no limit",
                  help = "Delete the output's oldest files when all of them take more disk space "
                     .. "than this. Not on S3.",
               },
               remote = {
                  type = "boolean", default = false,
                  help = "Keep the job running while the folder is "
                     .. "[unavailable](connectors/files.md#remote-folders), slow or full. "
                     .. "`backlog` and `when_full` require this option, except on S3.",
               },
            },
            example = 'events:to_files("out", { roll = "10m", compress = "zstd" })',
            page = "connectors/files.md#to_files",
            can = { delivery = "exactly once", in_cluster = "forwarded", writes_folder = true },
         },
         save_as_text_files = {
            is = "output", code = "output:save_as_text_files", depends_on = "batches",
            summary = "Writes each batch as text into a new folder, `PREFIX-TIME` or "
               .. "`PREFIX-TIME.SUFFIX`, as Spark does.",
            parameters = {
               { "prefix", "string", "the beginning of each folder's path" },
               { "suffix?", "string", "the end of its name: letters, digits, `_` and `-`" },
            },
            result = "tidemill.Stream",
            example = 'amounts:save_as_text_files("saved/amounts", "txt")',
            page = "connectors/files.md#save_as_text_files",
            can = {
               delivery = "exactly once", writes_folder = true,
               in_cluster_instead = ':to_files(folder, { format = "text" })',
            },
         },
      },
   },
}
