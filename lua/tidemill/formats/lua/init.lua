return {
   summary = "Formats that you write in Lua, such as the binary frames of a meter.",
   kinds = { format = { "frames" } },
   formats = {
      frames = { is_hidden = true, is_binary = true, gives_strings = true, frame = "message" },
   },
   code = { mill = "functions" },
   classes = { Format = { summary = "A format of your own, from `mill.format`." } },
   methods = {
      mill = {
         format = {
            summary = "Makes a format for the option `format` of sources and outputs.",
            parameters = { { "options" } },
            result = "tidemill.Format",
            options = {
               name = {
                  type = "string", required = true,
                  help = "What messages call the format.",
               },
               frame = {
                  type = "any", required = true,
                  shape = '"line"|"message"|table<string, integer|string>',
                  help = 'Where a record [ends](frames.md): `"line"`, `"message"`, `{ size = 8 }`, '
                     .. '`{ length = 4 }` or `{ length = "varint" }`.',
               },
               decode = {
                  type = "function", otherwise = "sources refuse the format",
                  shape = "fun(bytes: string, emit: fun(record: any)): any",
                  help = "Returns the record of a frame. If it has a second parameter, it passes "
                     .. "any number of records to that function instead.",
               },
               encode = {
                  type = "function", otherwise = "outputs refuse the format",
                  shape = "fun(value: any): string",
                  help = "Returns the bytes of a row, without a length or a line end.",
               },
            },
            example = 'local level = mill.format { name = "level", frame = { size = 1 }, '
               .. "decode = function(s) return s:byte() end }",
            page = "formats/lua.md",
         },
      },
   },
}
