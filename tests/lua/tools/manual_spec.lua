-- Goal: each name of the API has an answer that fits a terminal. Method: the real declarations.
local declared = require "tidemill.tools.declared"
local manual = require "tidemill.tools.manual"

local function text_of(...) return table.concat(assert(manual.lines(...)), "\n") end

it("a method comes with its example and its page, however it is written", function()
   for _, name in ipairs { "filter", ":filter", "stream:filter", "filter()" } do
      assert.matches("^stream:filter%(.-\n   %a+:filter%(.-\nsee docs/reference/", text_of(name))
   end
end)

it("only the full answer has the options", function()
   assert.matches("\n   max_delay: duration; default \"0s\"\n      %u", text_of("event_time", true))
   assert.does_not.match("max_delay: duration", text_of("event_time"))
end)

it("a name that several classes have is told for each, unless the class is given", function()
   assert.matches("stream:count%(.*mill.count%(", text_of "count")
   assert.does_not.match("stream:count", text_of "mill.count")
end)

it("an option names its methods", function()
   assert.matches("^max_delay: duration.*An option of stream:event_time%.\nsee docs/",
      text_of "max_delay")
end)

it("the options of a group come under its summary, after the method's own", function()
   assert.matches("\n   order: .*\nHow a source reads its bytes.\n   format: ",
      text_of("file_stream", true))
end)

it("a table among the parameters has its options, and a format leads to its page", function()
   assert.matches("An option of stream:match", text_of "times")
   assert.matches("see docs/reference/formats/logs.md", text_of "access_log")
end)

it("each name has an answer, and no text of it is wider than a terminal", function()
   for _, name in ipairs(manual.names()) do assert.truthy(manual.lines(name), name) end
   for _, method in ipairs(declared.methods()) do
      for _, line in ipairs(manual.lines(declared.full_name(method), true)) do
         assert.is_true(#line <= 80 or method.example:find(line:sub(4), 1, true) ~= nil
            or line == declared.signature(method) or line:find("^see docs/") ~= nil, line)
      end
   end
end)

it("an unknown name leads to similar ones", function()
   assert.is_nil(manual.lines "zz")
   assert.equal("the reference has no zz", manual.not_found "zz")
   assert.matches("^the reference has no flat_; similar are: .*flat_map, ",
      manual.not_found "flat_")
   assert.matches("similar are: max_delay", manual.not_found "max_dealy")
   assert.matches("; write .*flat_map", manual.not_found "flatMap")
end)

it("the editions are explained from the declarations", function()
   local full = table.concat(manual.lines("editions", true), "\n")
   assert.matches('the default of nulls\n   First edition: "drop"\n   v2: "keep"', full, 1, true)
   assert.matches("\nkey_by on pairs\n", full, 1, true)
   assert.same(manual.lines("editions"), manual.lines("v2"))
end)

it("lists the functions of mill", function()
   assert.matches("passed, .*today", (table.concat(manual.lines "mill", " "):gsub("%s+", " ")))
end)
