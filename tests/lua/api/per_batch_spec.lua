-- Goal: nobody mistakes a per-batch operator for one that spans batches. Method: plan the example
-- of every operator. It is per batch if it adds stages and none of them keeps state.
require "fake_engine"
local declared = require "tidemill.tools.declared"
local definitions = require "tidemill.tools.definitions"
local description = require "tidemill.compile.description"
local half = require "half"
local manual = require "tidemill.tools.manual"
local rooms = require "tidemill.api.rooms"

local STREAMS = [[
local events = values:event_time("t")
local amounts, others = events:key_by("user"), events:key_by("device")
local windows = amounts:tumbling("1m")
local orders, payments, readings = events, events, events
]]

local function plan(chain, edition)
   return half.plan(STREAMS .. chain .. ":to_stdout()", nil, edition)
end

local function is_per_batch(chain, edition)
   local stages = description.of(plan(chain, edition)).stages
   for _, stage in ipairs(stages) do
      if stage.has_state then return false end
   end
   return #stages > 0
end

local operators, per_batch = {}, {}
for _, method in ipairs(declared.methods()) do
   if method.result == "tidemill.Stream" and method.is ~= "source" and method.is ~= "output"
      and not (method.can or {}).needs_server then
      operators[#operators + 1], per_batch[method] = method, is_per_batch(method.example) or nil
   end
end

local function one_line(text) return (text:gsub("%s+", " ")) end

it("the plan tells the count of a batch from the count of a window", function()
   assert.is_true(per_batch[rooms.METHODS.Stream.count])
   assert.is_nil(per_batch[rooms.METHODS.Windows.count])
   assert.is_nil(per_batch[rooms.METHODS.Stream.map])
end)

it("exactly the per-batch operators begin their summary with 'Per batch'", function()
   for _, method in ipairs(operators) do
      local said = method.summary:find("^Per batch: ") and true
      assert.equal(per_batch[method], said, declared.full_name(method))
   end
end)

it("their summary names existing methods to use across batches", function()
   for method in pairs(per_batch) do
      local advice = assert(method.summary:match("%. Across batches, use (`.*)"), method.name)
      for name in advice:gmatch("([%w_]+)[({]") do
         assert.truthy(rooms.METHODS.Stream[name] or rooms.METHODS.Windows[name], name)
      end
   end
end)

it("the methods that combine the rows of a batch say so too", function()
   for name, method in pairs(rooms.METHODS.Rows) do
      local namesake = rooms.METHODS.Stream[name] or {}
      if per_batch[namesake] or method.result == "tidemill.Rows" and namesake.is ~= "operator" then
         assert.matches("^Per batch: .*%. Across batches, use `", method.summary)
      end
   end
end)

it("help and the editor show that summary first", function()
   local editor = definitions.text()
   for method in pairs(per_batch) do
      local summary = declared.plain(method.summary)
      local help = one_line(table.concat(manual.lines(method.name, true), " "))
      local wanted = declared.signature(method) .. " " .. summary
      assert.truthy(help:gsub("`", ""):find(wanted:gsub("`", ""), 1, true), method.name)
      assert.truthy(editor:find("\n\n--- " .. summary, 1, true), method.name)
   end
end)

it("their page says so in its first sentence, and lists a replacement for each", function()
   for method in pairs(per_batch) do
      local page = half.read("docs/reference/" .. method.page:match("[^#]*"))
      local first, rest = one_line(page:match("\n\n(.-)\n\n")):match("^(.-%.) (.*)")
      assert.truthy(first:find("per batch") and rest:find("^Across batches, use"), method.page)
      local is_listed = false
      for rows in page:gmatch("\n| per batch |[^\n]*| across batches |(.-\n)\n") do
         is_listed = is_listed or rows:find("\n| `[%a.:]*%f[%w_]" .. method.name .. "[({]")
      end
      assert.truthy(is_listed, method.name)
   end
end)

it("every line that 'Which operator?' recommends is valid, and none is per batch", function()
   local guide, count = half.read("docs/guides/which-operator.md"), 0
   for page, chain in guide:gmatch("\n| %b[]%(([^#)]*)[^)]*%) | `(.-)` |") do
      local has_room = pcall(half.read, "docs/guides/" .. page)
      if has_room and not rooms.can(chain:match(":([%w_]+)")).needs_server then
         assert.is_false(is_per_batch(chain, 2), chain)
         assert.same({}, plan(chain, 2).job.notes, chain)
         count = count + 1
      end
   end
   assert.is_true(count > 20)
end)
