-- Goal: to_files and save_as_text_files pass on what they were told, and refuse the rest. Method:
-- scripts with one output; its node, or the words of the refusal.
local half = require "half"

local function node_of(text) return half.plan("values:" .. text).outputs[1].node end
local function refusal(text)
   return half.plan_refusal("values:" .. text):match("^job.lua:1: (.*)$")
end

it("to_files writes JSON or text, for each batch or until a file is old or large", function()
   local node = node_of('to_files("out")')
   assert.same({ "out", "json" }, { node.target, node.format })
   assert.same({ roll_ms = 0, roll_bytes = 0, bytes_max = 0 }, node.settings)
   node = node_of('to_files("out", { format = "text", roll = "10m" })')
   assert.equal("text", node.format)
   assert.same({ roll_ms = 600000, roll_bytes = 0, bytes_max = 0 }, node.settings)
   node = node_of('to_files("out", { roll = "64MiB" })')
   assert.same({ roll_ms = 0, roll_bytes = 2 ^ 26, bytes_max = 0 }, node.settings)
   assert.matches('^to_files: format = "orc" is not allowed; it must be one of "json", "text", '
      .. '"csv", "parquet"',
      refusal('to_files("out", { format = "orc" })'))
end)

it("save_as_text_files writes text, perhaps with a suffix", function()
   local node = node_of('save_as_text_files("out/a", "b_-1")')
   assert.same({ "out/a", "text", "text suffix=b_-1" }, { node.target, node.format, node.detail })
   assert.same({ suffix = "b_-1" }, node.settings)
   assert.same({}, node_of('save_as_text_files("out/a")').settings)
   assert.equal('save_as_text_files: the suffix must be letters and digits, not "a/b"',
      refusal('save_as_text_files("out", "a/b")'))
end)

it("both need a folder", function()
   for _, name in ipairs { "to_files", "save_as_text_files" } do
      assert.equal(name .. ": the folder must be a string, not nil; mill.arg gives nil without "
         .. "--set and a default", refusal(name .. "()"))
      assert.equal(name .. ': the folder must be a string, not ""', refusal(name .. "('')"))
   end
end)
