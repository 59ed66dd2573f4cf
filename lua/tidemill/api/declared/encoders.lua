return {
   summary = "Options of outputs that write a binary format.",
   groups = {
      encoded_output = {
         summary = "How an output keeps the rows of a binary format apart.",
         page = "outputs.md#binary-formats",
         options = {
            frame = {
               type = "any", shape = "string|table",
               otherwise = "the one that a source would expect",
               help = "The [frame](frames.md) around each row, such as `{ length = 4 }`.",
            },
         },
      },
   },
}
