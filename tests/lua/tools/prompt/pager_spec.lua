-- Goal: no line leaves the screen unseen, and remarks are always shown.
local half = require "half"
local engine = require "fake_engine"
local pager = require "tidemill.tools.prompt.pager"

--- What a screen of 5 rows shows of some words, with | where it waits for a key.
local function paged(words, keys)
   local lines = {}
   for word in words:gmatch("%S+") do lines[#lines + 1] = word end
   engine.terminal_height = function() return 5 end
   engine.read_key = function()
      io.stdout:write("| ")
      return table.remove(keys, 1)
   end
   return (select(2, half.capture(pager.show, lines, #lines - 1)):gsub("\n", " "))
end

it("a short result does not wait", function() assert.equal("a b note ", paged("a b note", {})) end)

it("keys show a page, a line and the rest", function()
   assert.equal("a b c | d e f g | h | | i j k l m note ",
      paged("a b c d e f g h i j k l m note", { " ", "\n", "?", "a" }))
end)

it("q, Ctrl-C and the end of input stop", function()
   for _, keys in ipairs { { "q" }, { "\3" }, {} } do
      assert.equal("a b c | (lines not shown: 2) note ", paged("a b c d e note", keys))
   end
end)

it("a line that wraps takes several rows", function()
   local long = ("x"):rep(81)
   assert.equal(long .. " b | c note ", paged(long .. " b c note", { "a" }))
end)
