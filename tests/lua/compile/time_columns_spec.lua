require "half"

it("is another name of columns.lua", function()
   assert.equal(require "tidemill.compile.columns", require "tidemill.compile.time_columns")
end)
