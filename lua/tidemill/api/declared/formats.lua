local COLUMN_TYPE = '"string"|"integer"|"unsigned"|"number"|"decimal"|"boolean"|"time"|"json"'
   .. "|string" -- as "decimal(10,2)"

return {
   summary = "Options for the formats of input and of files, and tables beside a stream.",
   kinds = { format = { "text" }, table_format = {}, row_view = {} },
   formats = { text = { order = 0, gives_strings = true, takes_record_begins = true } },
   differences = {
      message_lines = {
         of = "CSV, logfmt or an access log from a source that takes `lines`",
         v1 = "a message is one record.",
         v2 = "each line of a message is a record.",
         write = "To keep one, write `lines = false`.",
      },
      local_times = {
         of = "windows with a zone, in CSV, Parquet or folder names",
         v1 = "their bounds are in UTC, unless they have `starts_at` or a zone for each key.",
         v2 = "their bounds are local times, except for windows of an hour or less in Parquet. "
            .. "An existing output to files is refused until it chooses.",
         write = "To choose, write `local_times = false` or `true`.",
      },
      many_zones = {
         of = "windows without a common zone, in a column for local times",
         v1 = "their bounds are in UTC, with a warning.",
         v2 = "it is refused.",
         write = "For UTC, write `local_times = false`.",
      },
      time_columns = {
         of = "a field that was read as a time, in CSV, Parquet or SQL",
         v1 = "it is written as milliseconds.",
         v2 = "it is written as a time, unless the SQL or Parquet column already has "
            .. "numbers. A column of its name that may or may not be a time is refused.",
         write = 'For a number, give the column the type `"integer"`, or write `e.at + 0`.',
      },
   },
   groups = {
      batch_size = {
         summary = "How much a batch takes from one source.",
         page = "sources.md#how-much-a-batch-takes",
         options = {
            max_bytes_per_batch = {
               type = "size", min = 1, otherwise = "no limit",
               help = "The number of bytes after which a batch stops reading from this source. "
                  .. "The line or `msgpack` record that reaches the limit is still included.",
            },
            max_records_per_batch = {
               type = "integer", min = 1, otherwise = "no limit",
               help = "The maximum number of lines or messages per batch from this source. A full "
                  .. "batch contains exactly this many. Not allowed for `msgpack` files, which "
                  .. "have no lines.",
            },
         },
      },
      encoding = {
         summary = "The encoding of text that is not UTF-8.",
         page = "formats.md#encodings",
         options = {
            encoding = {
               type = "string", otherwise = "UTF-8",
               help = "The encoding of the input: any name from `iconv --list`, such as "
                  .. '`"windows-1252"` or `"gbk"`. Not allowed with binary formats.',
            },
         },
      },
      format = {
         summary = "How a source reads its bytes.",
         page = "formats.md#options",
         groups = { "typed_fields", "record_begins" }, -- api/rooms.lua adds each format's `group`
         options = {
            format = { -- api/rooms.lua adds the choices: the `formats` of all declarations
               type = "choice", default = "text", objects = "reading",
               help = '`"text"` reads each line as a string. The [other formats](formats.md) '
                  .. "produce records with fields.",
            },
            frame = {
               type = "any", otherwise = "depends on the format",
               shape = '"message"|table<string, integer|string>',
               help = "How a binary format's input is split into [frames](frames.md): `{ size = 8 "
                  .. '}`, `{ length = 4 }`, `{ length = "varint" }` or `"message"`.',
            },
         },
      },
      record_begins = {
         summary = "Joins lines into records, such as stack traces.",
         page = "multi-line.md#options",
         options = {
            record_begins = {
               type = "string", otherwise = "each line is a record",
               help = "A pattern that matches [the start of a "
                  .. 'record](multi-line.md#what-a-record-begins-with), such as `"<time:time>"`. '
                  .. "Other lines are appended to the previous record.",
            },
            record_wait = {
               type = "duration", otherwise = '`"5s"`',
               help = "How long to wait for more lines before [the last record is "
                  .. "complete](multi-line.md#when-a-record-is-complete).",
            },
         },
      },
      table_output = {
         summary = "The columns of an output in CSV or Parquet.",
         page = "csv-parquet.md#columns",
         groups = { "csv_output" },
         options = {
            columns = {
               type = "table", otherwise = "inferred from the rows",
               shape = "(string|string[]|table<string, string>)[]|table<string, " .. COLUMN_TYPE
                  .. ">",
               help = "The columns to write, in order, each with an optional "
                  .. '[type](csv-parquet.md#types): `{ "item", { "count", "integer" } }`. The '
                  .. 'form `{ item = "string", count = "integer" }` sorts them by name. Anything '
                  .. "not listed is omitted, including the key and the window.",
            },
            key = {
               type = "any", shape = "string|string[]", otherwise = '`"key"`',
               help = "The column for the key of a pair, or a list of columns for a composite "
                  .. "key. A list key fills them by position, and an object key by name. Only for "
                  .. "streams of pairs.",
            },
            local_times = {
               type = "boolean", otherwise = "true, except for short windows in Parquet",
               help = "Writes window bounds as [local times](csv-parquet.md#local-times) in the "
                  .. "window's `zone`. Also applies to partition folders, in any format.",
            },
            types = {
               type = "table", shape = "table<string, " .. COLUMN_TYPE .. ">",
               otherwise = "inferred from the rows",
               help = 'Sets the types of some columns: `{ price = "number" }`. Use it instead of '
                  .. "`columns` to keep all other fields.",
            },
            units = {
               type = "table", shape = 'table<string, "days"|"s"|"ms"|"us"|"ns">',
               otherwise = "inferred from each number's size",
               help = 'Declares time columns and the unit of their numbers: `{ at = "s" }`. Units '
                  .. 'are `"days"`, `"s"`, `"ms"`, `"us"` and `"ns"`.',
            },
            value = {
               type = "string", otherwise = "a column for each field",
               help = "Writes the whole value into this one column, even if it has fields.",
            },
         },
      },
      times = {
         summary = "How times in the input are parsed.",
         page = "formats.md#times",
         options = {
            time_format = {
               type = "string", otherwise = "detected",
               help = 'A `strptime` format to try first, such as `"%d/%m/%Y"`. It also determines '
                  .. "whether the day or the month comes first in `03/04/2024`.",
            },
            unit = {
               type = "choice", "s", "ms", "us", "ns", "serial",
               otherwise = "inferred from each number's size",
               help = 'The unit of numeric times. `"serial"` means spreadsheet day numbers, such '
                  .. "as `45425`.",
            },
            year = {
               type = "integer", min = 1970, max = 9998, otherwise = "inferred",
               help = "The year for times without one, such as `Jun 14 15:16:01`.",
            },
            zone = {
               type = "string", otherwise = "UTC",
               help = 'The time zone for times without one: a name such as `"Europe/Copenhagen"`, '
                  .. 'or an offset such as `"+08:00"`.',
            },
         },
      },
      typed_fields = {
         summary = "Field types, and how numbers and times are parsed.",
         page = "formats.md#types",
         groups = { "times" },
         options = {
            currency = {
               type = "string", otherwise = "detected from the first rows of a CSV file",
               help = 'The currency symbol to accept in numbers, such as `"$"`, `"EUR"` or '
                  .. '`"元"`.',
            },
            decimal = {
               type = "choice", ".", ",", otherwise = "detected from the first rows of a CSV file",
               help = "The decimal mark: a point or a comma.",
            },
            types = {
               type = "table", otherwise = "strings, in text formats",
               shape = 'table<string, "string"|"number"|"decimal"|"boolean"|"time">',
               help = 'The types of fields, by name: `{ price = "decimal" }`. For `csv`, '
                  .. '`logfmt`, and the `extra` fields of `access_log`, a type is `"string"`, '
                  .. '`"number"`, `"decimal"`, `"boolean"` or `"time"`. JSON, msgpack, Avro '
                  .. 'and Protobuf accept only [`"decimal"`](numbers.md#decimals).',
            },
         },
      },
   },
   methods = {
      mill = {
         table = {
            summary = "Loads a file or a query result into memory as a side table. In functions, "
               .. "`t[key]` returns the row with that key, or `nil`.",
            parameters = {
               { "place", "string|tidemill.Secret", "The path of a file. With `query`: the URL of "
                  .. "a database, or the file of one." },
               { "options" },
            },
            result = "table<tidemill.Value, tidemill.Value>",
            groups = {
               "table_lookup", "encoding", "typed_fields", "json_input", "csv_input", "query",
            },
            options = {
               format = {
                  type = "choice", "csv", "json",
                  otherwise = "from the extension: `.csv`, `.json`, `.jsonl`, `.ndjson`",
                  help = "The format of the file.",
               },
            },
            example = 'local ads = mill.table("ads.csv", { key = "ad_id" })',
            page = "tables.md",
            can = { cannot_join_lines = "each row has a key" },
         },
      },
   },
}
