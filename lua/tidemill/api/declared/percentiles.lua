return {
   summary = "The options of percentiles.",
   groups = {
      percentile = {
         summary = "Makes a percentile exact.",
         page = "percentiles.md#exact-percentiles",
         options = {
            exact = {
               type = "boolean", default = false,
               help = "Stores all numbers, up to 100,000 for each key and window, and computes the "
                  .. "same result as SQL's `percentile_cont`.",
            },
         },
      },
   },
}
