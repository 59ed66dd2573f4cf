local ENDINGS = { "json", "jsonl", "ndjson" }

return {
   summary = "Reads JSON.",
   kinds = { format = { "json" } },
   formats = {
      json = { order = 1, group = "json_input", lines_are_json = true, has_decimals = true,
         table_endings = ENDINGS, file_endings = ENDINGS },
   },
   groups = {
      json_input = {
         summary = 'Options of `format = "json"` in sources.',
         page = "formats/json.md#options",
         options = {
            strict = {
               type = "boolean", of_format = "json", otherwise = "`false`",
               help = "Validates all numbers and string escapes in a record, even in fields that "
                  .. "the script never reads.",
            },
         },
      },
   },
}
