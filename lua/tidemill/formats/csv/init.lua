return {
   summary = "Reads and writes CSV.",
   kinds = { format = { "csv" }, table_format = { "csv" } },
   code = { formats = "input", samples = "samples" },
   formats = {
      csv = {
         order = 2, has_types = true, needs_names = true, table_endings = { "csv" },
         file_endings = { "csv", "tsv" }, has_fixed_fields = true, group = "csv_input",
         is_one_line = true, has_empty_fields = true,
         in_place_of_record_begins = "multiline = true reads line ends in quotes",
      },
   },
   table_formats = { csv = { has_header = true } },
   differences = {
      csv_empties = {
         of = "CSV input without `null`",
         v1 = 'an empty string field is `""`, and a record lacks other fields without a value.',
         v2 = "an empty field is null, unless it is quoted.",
         write = 'To keep `""`, write `null = false`.',
      },
   },
   groups = {
      csv_input = {
         summary = 'Options of `format = "csv"` in sources.',
         page = "formats/csv.md#options-for-reading",
         options = {
            columns = {
               type = "table", shape = "string[]", of_format = "csv",
               otherwise = "from each file's header",
               help = "The column names, for input without a header. Required for all sources "
                  .. "other than files.",
            },
            comment = {
               type = "string", of_format = "csv", otherwise = "`#` comments are detected",
               help = [[Lines that begin with this text, such as `"#"` or `"//"`, are skipped.]],
            },
            escape = {
               type = "string", of_format = "csv", otherwise = "none",
               help = "The escape character (one byte). A quote, separator, newline or escape "
                  .. "character after it is read literally. Files from MySQL and Spark contain "
                  .. '`\\"`, and need `"\\\\"`.',
            },
            excel = {
               type = "boolean", of_format = "csv", otherwise = "`false`",
               help = 'Reads `="007"` as `007` and `=1250/100` as `12.50`, as in [files for Excel]'
                  .. "(formats/csv.md#for-excel).",
            },
            header = {
               type = "boolean", of_format = "csv", otherwise = "`false`",
               help = "With `columns`, skips the first line of each file.",
            },
            multiline = {
               type = "boolean", of_format = "csv", otherwise = "`false`",
               help = "Allows newlines in the quoted fields of a file. Each file is then read by "
                  .. "one worker.",
            },
            null = {
               type = "any", shape = "string|false", of_format = "csv",
               otherwise = "an empty field; in typed columns also words such as `NA`",
               help = 'An unquoted field with this text, such as `"\\\\N"`, is read as `nil`. With '
                  .. 'such a text, or with `false`, an empty string field is `""`.',
            },
            separator = {
               type = "string", of_format = "csv",
               otherwise = "detected for each file; a comma for received input",
               help = 'The field separator: one to four bytes, such as `";"`, `"，"` or `"::"`. '
                  .. '`" "` matches any run of spaces and tabs.',
            },
         },
      },
      csv_output = {
         summary = 'Options of `format = "csv"` in outputs.',
         page = "formats/csv.md#options-for-writing",
         options = {
            decimal = {
               type = "choice", ".", ",", of_format = "csv",
               otherwise = '`"."`; with `excel`, a formula is written',
               help = "The decimal mark: a point or a comma.",
            },
            excel = {
               type = "boolean", of_format = "csv", otherwise = "`false`",
               help = "Writes files that [Excel opens correctly](formats/csv.md#for-excel) in any "
                  .. "locale. Only for `to_files`.",
            },
            formulas = {
               type = "boolean", of_format = "csv", otherwise = "`false`",
               help = "`true` writes all text unchanged, even if a spreadsheet would run it as a "
                  .. "[formula](formats/csv.md#formulas).",
            },
            header = {
               type = "boolean", of_format = "csv", otherwise = "`true`",
               help = "Writes the column names as the first line of each file.",
            },
            null = {
               type = "string", of_format = "csv", otherwise = '`""`',
               help = "The text written for a null. A string with the same text is quoted.",
            },
            separator = {
               type = "string", of_format = "csv", otherwise = '`","`',
               help = 'The field separator: one to four bytes, such as `";"` or `"\\t"`.',
            },
         },
      },
   },
}
