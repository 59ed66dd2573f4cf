-- Goal: a row gets the frame that a source of the same kind expects. Method: a made-up format.
local half = require "half"
local encoders = require "tidemill.api.outputs.encoders"

local SCHEMA = {
   format = { type = "any", default = "text" }, format_object = { type = "any" },
   frame = { type = "any" },
}

local function encoder(own_frame, frame, are_messages)
   local format = { name = "upper", frame = own_frame }
   function format.encoder() return string.upper end
   local given = { format_object = format, frame = frame }
   return (select(2, encoders.check("out", SCHEMA, given, are_messages)))
end

it("the option comes first, then the format's frame; a message needs no line end", function()
   assert.equal("\0\1A", encoder({ length = 1 }, { length = 2 }).encode "a")
   assert.equal("\1A", encoder({ length = 1 }, nil, true).encode "a")
   assert.equal("A\n", encoder("line").encode "a")
   assert.equal("A", encoder("line", nil, true).encode "a")
end)

it("a stream needs a frame, and a format of text takes none", function()
   assert.matches("could not tell the rows apart", half.failure(encoder, "message"))
   assert.matches("binary formats", half.failure(encoders.check, "out", SCHEMA, { frame = "line" }))
end)

it("rows for files are lines of base64", function()
   local b, scratch = half.buffer(100), half.buffer(100)
   encoders.line_writer(encoder "line", scratch.pointer)(b.pointer, "a")
   assert.equal("QQo=", b.text())
end)
