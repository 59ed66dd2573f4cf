-- Goal: only outputs that need it get a form. Method: the settings of a script's one output.
local half = require "half"

local function node_of(text) return half.plan("values:" .. text).outputs[1].node end

it("the extension tells the format and the compression", function()
   for options, extension in pairs {
      ['format = "text", compress = "gzip"'] = "txt.gz", ['compress = "zstd"'] = "json.zst",
      ['format = "parquet", compress = "zstd"'] = "parquet", ['partition_by = "a"'] = "json",
      ['remote = true, roll = "1m"'] = "json", ["remote = true"] = false, ['roll = "1m"'] = false,
   } do
      local node = node_of('to_files("out", {' .. options .. "})")
      assert.equal(extension, node.settings.extension or false)
   end
   assert.equal("json", node_of('to_files("s3://b/p")').settings.extension)
end)

it("workers write a table as plain JSON, unless they must check it", function()
   local node = node_of('to_stdout { format = "csv" }')
   assert.same({ "json", "csv" }, { node.format, node.detail, node.make_writer })
   assert.truthy(node_of('to_stdout { format = "csv", columns = { a = "integer" } }').make_writer)
end)

it("Parquet has no gzip", function()
   assert.matches("always compressed with zstd",
      half.plan_refusal('values:to_files("o", { format = "parquet", compress = "gzip" })'))
end)
