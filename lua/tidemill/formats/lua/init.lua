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
            summary = "Defines a custom format for the `format` option of sources and outputs.",
            parameters = { { "options" } },
            result = "tidemill.Format",
            options = {
               name = {
                  type = "string", required = true,
                  help = "The name of the format in errors and warnings.",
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
                  help = "Decodes a frame and returns its record. If it declares a second "
                     .. "parameter, `emit`, it calls that once per record instead.",
               },
               encode = {
                  type = "function", otherwise = "outputs refuse the format",
                  shape = "fun(value: any): string",
                  help = "Encodes a row as bytes, without a length prefix or a newline.",
               },
            },
            example = 'local level = mill.format { name = "level", frame = { size = 1 }, '
               .. "decode = function(s) return s:byte() end }",
            page = "formats/lua.md",
         },
      },
   },
}
