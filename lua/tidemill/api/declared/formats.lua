local COLUMN_TYPE = '"string"|"integer"|"unsigned"|"number"|"decimal"|"boolean"|"time"|"json"'
   .. "|string" -- as "decimal(10,2)"

return {
   summary = "Options for the formats of input and of files, and tables beside a stream.",
   kinds = { format = { "text" }, table_format = {} },
   formats = { text = { order = 0, gives_strings = true, takes_record_begins = true } },
   groups = {
      batch_size = {
         summary = "How much a batch takes from one source.",
         page = "sources.md#how-much-a-batch-takes",
         options = {
            max_bytes_per_batch = {
               type = "size", min = 1, otherwise = "no limit",
               help = "A batch takes no more from the source after the line (of `msgpack`: the "
                  .. "record) that reaches this number of bytes.",
            },
            max_records_per_batch = {
               type = "integer", min = 1, otherwise = "no limit",
               help = "The most lines or messages that a batch takes from the source. A full batch "
                  .. "has exactly this number. `msgpack` in files has no lines, and refuses it.",
            },
         },
      },
      encoding = {
         summary = "The encoding of text that is not UTF-8.",
         page = "formats.md#encodings",
         options = {
            encoding = {
               type = "string", otherwise = "UTF-8",
               help = 'Any name that `iconv --list` shows, such as `"windows-1252"` or `"gbk"`. '
                  .. "Binary formats refuse it.",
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
               help = '`"text"` gives each line as a string. The [other formats](formats.md) give '
                  .. "records with fields.",
            },
            frame = {
               type = "any", otherwise = "the format decides",
               shape = '"message"|table<string, integer|string>',
               help = "How a binary format's input is cut into [frames](frames.md): "
                  .. '`{ size = 8 }`, `{ length = 4 }`, `{ length = "varint" }` or `"message"`.',
            },
         },
      },
      record_begins = {
         summary = "Joins lines into records, such as stack traces.",
         page = "multi-line.md#options",
         options = {
            record_begins = {
               type = "string", otherwise = "each line is a record",
               help = "What [the first line of a record](multi-line.md#what-a-record-begins-with) "
                  .. 'begins with, such as `"<time:time>"`. Other lines belong to the record '
                  .. "before them.",
            },
            record_wait = {
               type = "duration", otherwise = '`"5s"`',
               help = "After so long a pause, [the last record is complete]"
                  .. "(multi-line.md#when-a-record-is-complete).",
            },
         },
      },
      table_output = {
         summary = "The columns of an output in CSV or Parquet.",
         page = "csv-parquet.md#columns",
         groups = { "csv_output" },
         options = {
            columns = {
               type = "table", otherwise = "from the rows",
               shape = "(string|string[]|table<string, string>)[]|table<string, " .. COLUMN_TYPE
                  .. ">",
               help = "A list in the file's order, of names with or without a [type]"
                  .. '(csv-parquet.md#types): `{ "item", { "count", "integer" } }`. Or, as for '
                  .. 'databases, `{ item = "string", count = "integer" }`, which is sorted by '
                  .. "name. All else is left out, even a key or a window.",
            },
            key = {
               type = "any", shape = "string|string[]", otherwise = '`"key"`',
               help = "The column for the key of a pair. Or a list of columns, which a key that is "
                  .. "a list fills in order, and a key that is an object by name. A stream without "
                  .. "pairs refuses it.",
            },
            local_times = {
               type = "boolean",
               otherwise = "true for windows with `starts_at` or a zone for each key; else false, "
                  .. "with a warning",
               help = "Writes the bounds of windows as [local times](csv-parquet.md#local-times) "
                  .. "of their `zone`, in columns and in the folders of any format.",
            },
            types = {
               type = "table", shape = "table<string, " .. COLUMN_TYPE .. ">",
               otherwise = "from the rows",
               help = 'In place of `columns`, the types of some columns: `{ price = "number" }`. '
                  .. "The other fields stay.",
            },
            units = {
               type = "table", shape = 'table<string, "days"|"s"|"ms"|"us"|"ns">',
               otherwise = "by the size of each number",
               help = 'Makes columns times, and gives the unit of their numbers: `{ at = "s" }`. '
                  .. 'Units are `"days"`, `"s"`, `"ms"`, `"us"` and `"ns"`.',
            },
            value = {
               type = "string", otherwise = "a column for each field",
               help = "A column that gets each value whole, even a value with fields.",
            },
         },
      },
      times = {
         summary = "How times are written.",
         page = "formats.md#times",
         options = {
            time_format = {
               type = "string", otherwise = "the usual forms",
               help = 'A form to try first, as for `strptime`: `"%d/%m/%Y"`. It also tells whether '
                  .. "the day or the month comes first in `03/04/2024`.",
            },
            unit = {
               type = "choice", "s", "ms", "us", "ns", "serial",
               otherwise = "by the size of each number",
               help = 'The unit of numbers. `"serial"` is the days that spreadsheets count, such '
                  .. "as `45425`.",
            },
            year = {
               type = "integer", min = 1970, max = 9998, otherwise = "it is guessed",
               help = "The year of times that have none, such as `Jun 14 15:16:01`.",
            },
            zone = {
               type = "string", otherwise = "UTC",
               help = 'The zone of times that have none: a name such as `"Europe/Copenhagen"`, or '
                  .. 'an offset such as `"+08:00"`.',
            },
         },
      },
      typed_fields = {
         summary = "The types of fields in formats of text, and how their values are written.",
         page = "formats.md#types",
         groups = { "times" },
         options = {
            currency = {
               type = "string", otherwise = "the first rows of a CSV file decide",
               help = 'The currency that amounts may have, such as `"$"`, `"EUR"` or `"元"`.',
            },
            decimal = {
               type = "choice", ".", ",", otherwise = "the first rows of a CSV file decide",
               help = "The mark before the fraction of a number.",
            },
            types = {
               type = "table", otherwise = "the fields of texts are strings",
               shape = 'table<string, "string"|"number"|"decimal"|"boolean"|"time">',
               help = 'The types of fields, by name: `{ price = "decimal" }`. For `csv`, `logfmt`, '
                  .. 'and the `extra` fields of `access_log`, a type is `"string"`, `"number"`, '
                  .. '`"decimal"`, `"boolean"` or `"time"`. JSON, msgpack and Avro take only '
                  .. '[`"decimal"`](numbers.md#decimals).',
            },
         },
      },
   },
   methods = {
      mill = {
         table = {
            summary = "Reads a file of rows, or the result of a query, into memory. In functions, "
               .. "`t[key]` is then the row with that key, or `nil`.",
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
                  otherwise = "by the file's name: `.csv`, `.json`, `.jsonl`, `.ndjson`",
                  help = "How the file is read.",
               },
            },
            example = 'local ads = mill.table("ads.csv", { key = "ad_id" })',
            page = "tables.md",
            can = { cannot_join_lines = "each row has a key" },
         },
      },
   },
}
