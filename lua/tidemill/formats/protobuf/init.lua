local PAGE = "formats/protobuf.md"

local MESSAGE = {
   type = "any", shape = "tidemill.Protobuf", of_format = "protobuf",
   help = "The type of the messages, from [`mill.protobuf`](" .. PAGE .. "#the-type). "
      .. '`format = "protobuf"` needs it.',
}

local ORDER = 'mill.protobuf("shop.desc", "shop.Order")'

return {
   summary = "Reads and writes Protobuf, by a descriptor set.",
   kinds = { format = { "protobuf" } },
   code = { mill = "types", formats = "format" },
   formats = {
      protobuf = {
         order = 12, group = "protobuf_input", is_binary = true, has_decimals = true,
         frame = { length = "varint" }, extension = "pb",
      },
   },
   groups = {
      protobuf_input = {
         summary = "Reads Protobuf.",
         page = PAGE .. "#reading",
         options = { message = MESSAGE },
      },
      protobuf_output = {
         summary = "Writes Protobuf.",
         page = PAGE .. "#writing",
         choices = { format = { "protobuf" } },
         options = { message = MESSAGE },
      },
   },
   classes = { Protobuf = { summary = "A type of message, from `mill.protobuf`." } },
   methods = {
      mill = {
         protobuf = {
            summary = "A type of Protobuf message, for the option `message` of sources and "
               .. "outputs.",
            parameters = {
               { "file", "string", "a descriptor set: a path from the script's folder, or an "
                  .. "absolute one" },
               { "name", "string", "the message's name, with its package" },
               { "options?" },
            },
            result = "tidemill.Protobuf",
            options = {
               check_indexes = {
                  type = "boolean", default = true,
                  help = "A message is bad if [Confluent's header](" .. PAGE .. "#confluents-"
                     .. "header) names another type of the `.proto` file.",
               },
               defaults = {
                  type = "boolean", default = true,
                  help = "An absent field of proto2 has its `[default = ...]`. With `false`, it "
                     .. "is `nil`.",
               },
               schema_id = {
                  type = "integer", min = 0, max = 2 ^ 31 - 1, otherwise = "no header",
                  help = "Messages are written with Confluent's header, which has this id.",
               },
            },
            example = "local Order = " .. ORDER,
            page = PAGE .. "#the-type",
         },
      },
      Protobuf = {
         decode = {
            summary = "The fields of a message, as a table. A bad message raises an error.",
            parameters = { { "bytes", "string", "one message, without a frame" } },
            result = "table",
            example = "local order = " .. ORDER .. ':decode("\\8\\7")',
            page = PAGE .. "#keys-and-other-bytes",
         },
         encode = {
            summary = "The bytes of a message. A record that does not fit raises an error.",
            parameters = { { "record", "tidemill.Value", "a table or a record" } },
            result = "string",
            example = "local bytes = " .. ORDER .. ":encode { id = 7 }",
            page = PAGE .. "#keys-and-other-bytes",
         },
      },
   },
}
