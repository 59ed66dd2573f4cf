-- Goal: a script in UTF-16 or with old line ends is the text that it was; characters that only look
-- like those of Lua are found where they count. Method: short texts.
require "half"
local script_text = require "tidemill.api.script_text"

describe("the text of a script", function()
   it("comes back from UTF-16, with a mark and without", function()
      local text = "-- \195\169 \226\130\172 \240\159\152\128\nx"
      local little = "-\0-\0 \0\233\0 \0\172\32 \0\61\216\0\222\n\0x\0"
      local big = little:gsub("(.)(.)", "%2%1")
      for _, bytes in ipairs { little, big, "\255\254" .. little, "\254\255" .. big } do
         assert.equal(text, script_text.decode(bytes))
      end
   end)

   it("has line feeds", function()
      assert.equal("a\nb\n", script_text.decode("a\rb\r"))
      assert.equal("a\r\nb\r\n", script_text.decode("a\r\nb\r\n"))
      assert.equal("", script_text.decode(""))
   end)
end)

local function message(text)
   local ok, err = pcall(script_text.check, text, "job.lua")
   return not ok and err or nil
end

describe("a script", function()
   it("may have any character in strings and comments", function()
      for _, text in ipairs {
         'x = "“a” – b…"', "x = '‘a’\\'’'", "-- “a”\nx = 1", "--[[ “a”\n– ]] x = 1",
         "x = [==[ “ ]] – ]==]", "\239\187\191x = 1", "größe = 1 - 2", 'x = "a\\\\" -- “',
      } do
         assert.is_nil(message(text), text)
      end
   end)

   it("is refused with the place of a character that is no Lua", function()
      assert.equal('job.lua:2: "“" in column 12 is not a Lua quote; write "',
         message('-- ok\ngröße = f( “a” )'))
      assert.equal("job.lua:1: \"’\" in column 5 is not a Lua quote; write '", message("x = ’a’"))
      assert.equal('job.lua:1: "–" in column 15 is a long dash; write -',
         message('x = "a" ~= 3  – 1'))
      assert.truthy(message("local\194\160x"):find("in column 6 is not a plain space", 1, true))
      assert.truthy(message("x = [[a]] …"):find("is one character; write ...", 1, true))
      assert.truthy(message('x = "a\ny = “b”'):find("^job.lua:2"))
   end)
end)

it("the short functions of other languages get the right form", function()
   for text, right in pairs { ["f((k, v) -> v)"] = "|k, v| ->", ["f(e => e.a)"] = "|e| ->",
      ["f(() => 1)"] = "|| ->" } do
      local _, err = pcall(script_text.check, "-- (a) -> b\n" .. text, "a.lua")
      assert.equal("a.lua:2: a short function is written " .. right .. " ...", err)
   end
   assert.is_nil(script_text.find_other_arrow "f(e -> '(a) => b')")
   assert.is_nil(script_text.find_other_arrow "if a => 1 then end")
end)
