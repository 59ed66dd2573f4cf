return {
   summary = "Reads MessagePack.",
   kinds = { format = { "msgpack" } },
   formats = {
      msgpack = { order = 5, is_binary = true, has_decimals = true, file_endings = { "msgpack" } },
   },
}
