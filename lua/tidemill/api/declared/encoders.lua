return {
   summary = "Options of outputs that write a binary format.",
   groups = {
      encoded_output = {
         summary = "How an output delimits rows in a binary format.",
         page = "outputs.md#binary-formats",
         options = {
            frame = {
               type = "any", shape = "string|table",
               otherwise = "the same as for reading",
               help = "The [frame](frames.md) around each row, such as `{ length = 4 }`.",
            },
         },
      },
   },
}
