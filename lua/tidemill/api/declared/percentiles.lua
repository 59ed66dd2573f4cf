return {
   summary = "The options of percentiles.",
   groups = {
      percentile = {
         summary = "Makes a percentile exact.",
         page = "percentiles.md#exact-percentiles",
         options = {
            exact = {
               type = "boolean", default = false,
               help = "Keeps the numbers, up to 100,000 for a key and window, and gives the result "
                  .. "of SQL's `percentile_cont`.",
            },
         },
      },
   },
}
