return {
   summary = "Reads and writes CSV.",
   kinds = { format = { "csv" }, table_format = { "csv" } },
   code = { formats = "input", samples = "samples" },
   formats = {
      csv = {
         order = 2, has_types = true, needs_names = true, table_endings = { "csv" },
         file_endings = { "csv", "tsv" }, has_fixed_fields = true, group = "csv_input",
         in_place_of_record_begins = "multiline = true reads line ends in quotes",
      },
   },
   table_formats = { csv = { has_header = true } },
   groups = {
      csv_input = {
         summary = 'Options of `format = "csv"` in sources.',
         page = "formats/csv.md#options-for-reading",
         options = {
            columns = {
               type = "table", shape = "string[]", of_format = "csv",
               otherwise = "a line of each file names them",
               help = "The names of the columns, if no line has them. Sources that do not read "
                  .. "files always need them.",
            },
            comment = {
               type = "string", of_format = "csv", otherwise = "the first lines decide about `#`",
               help = [[Lines that begin with this text, such as `"#"` or `"//"`, are skipped.]],
            },
            escape = {
               type = "string", of_format = "csv", otherwise = "none",
               help = "One byte that makes a quote, a separator, a line end or itself an ordinary "
                  .. [[character. Files from MySQL and Spark contain `\"`, and need `"\\"`.]],
            },
            excel = {
               type = "boolean", of_format = "csv", otherwise = "`false`",
               help = 'Reads `="007"` as `007` and `=1250/100` as `12.50`, as in [files for Excel]'
                  .. "(formats/csv.md#for-excel).",
            },
            header = {
               type = "boolean", of_format = "csv", otherwise = "`false`",
               help = "With `columns`: the first line of a file is not a record.",
            },
            multiline = {
               type = "boolean", of_format = "csv", otherwise = "`false`",
               help = "Quoted fields of a file may contain line ends. One worker then reads the "
                  .. "whole file.",
            },
            null = {
               type = "string", of_format = "csv",
               otherwise = "in columns with a type, words such as `NA`",
               help = [[An unquoted field with this text, such as `"\\N"`, reads as `nil`. With ]]
                  .. '`""`, an empty field does.',
            },
            separator = {
               type = "string", of_format = "csv",
               otherwise = "the first lines of each file decide; in received input, a comma",
               help = 'One to four bytes, such as `";"`, `"，"` or `"::"`. `" "` also '
                  .. "stands for runs of blanks and tabs.",
            },
         },
      },
      csv_output = {
         summary = 'Options of `format = "csv"` in outputs.',
         page = "formats/csv.md#options-for-writing",
         options = {
            decimal = {
               type = "choice", ".", ",", of_format = "csv",
               otherwise = '`"."`; with `excel`, a form without a mark',
               help = "The mark before the fraction of a number.",
            },
            excel = {
               type = "boolean", of_format = "csv", otherwise = "`false`",
               help = "Writes files that [Excel opens rightly](formats/csv.md#for-excel) in any "
                  .. "locale. Only for `to_files`.",
            },
            formulas = {
               type = "boolean", of_format = "csv", otherwise = "`false`",
               help = "`true` writes all text unchanged, even if a spreadsheet would run it as a "
                  .. "[formula](formats/csv.md#formulas).",
            },
            header = {
               type = "boolean", of_format = "csv", otherwise = "`true`",
               help = "Each file begins with the names of its columns.",
            },
            null = {
               type = "string", of_format = "csv", otherwise = '`""`',
               help = "The text for a null. A string with the same text is quoted.",
            },
            separator = {
               type = "string", of_format = "csv", otherwise = '`","`',
               help = [[One to four bytes, such as `";"` or `"\t"`.]],
            },
         },
      },
   },
}
