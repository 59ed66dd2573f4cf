return {
   summary = "Holds a key's values back while the key is busy.",
   stages = { calm = "stage" },
   methods = {
      Stream = {
         when_calm = {
            summary = "Emits a key's pairs once the key has had no record for a while.",
            parameters = { { "wait", "string", 'A duration such as `"10s"`.' } },
            result = "tidemill.Stream",
            example = 'amounts:when_calm("10s")',
            page = "operators/calm.md",
         },
      },
   },
}
