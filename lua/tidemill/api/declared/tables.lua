--- How the rows of a mill.table are looked up, whether they come from a file or from a query.
---@type tidemill.Room
return {
   summary = "How the rows of a side table are looked up.",
   groups = {
      table_lookup = {
         summary = "How the rows of a `mill.table` are looked up.",
         page = "tables.md#options",
         options = {
            key = {
               type = "any", shape = "string|string[]",
               otherwise = "none with a range or a network; else a query's first column",
               help = "The field that holds the key, or a list of up to 8 fields. A row without "
                  .. "them is an error.",
            },
            many = {
               type = "boolean", otherwise = "the last row, with a warning",
               help = "With `true`, a lookup gives a list of all rows of its key. With `false`, "
                  .. "it gives the last row.",
            },
            from = {
               type = "string",
               help = "The field that holds the lowest number, or the first time, of a row's "
                  .. "range.",
            },
            up_to = {
               type = "string",
               help = "The field that holds the highest number, or the last time, of a row's "
                  .. "range.",
            },
            below = {
               type = "string",
               help = "Instead of `up_to`: the field that holds the first number or time after a "
                  .. "row's range.",
            },
            network = {
               type = "string",
               help = "The field that holds a row's network, such as `10.0.0.0/8`, or one "
                  .. "address.",
            },
         },
      },
   },
}
