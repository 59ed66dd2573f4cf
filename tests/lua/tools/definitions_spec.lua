-- Goal: lua-language-server knows every name of the API, with a real type and a text.
-- Method: the definitions are run as Lua, and their annotations are read.
local declared = require "tidemill.tools.declared"
local definitions = require "tidemill.tools.definitions"

local text = definitions.text()

local function each_type()
   return coroutine.wrap(function()
      for kind in text:gmatch("\n%-%-%-@field %S+ ([^#\n]*)") do coroutine.yield(kind) end
      for kind in text:gmatch("\n%-%-%-@param %S+ ([^#\n]*)") do coroutine.yield(kind) end
      for kind in text:gmatch("\n%-%-%-@return ([^#\n]*)") do coroutine.yield(kind) end
   end)
end

it("is Lua, and has each method", function()
   assert.is_function(setfenv(assert(loadstring(text)), {})().job)
   for _, method in ipairs(declared.methods()) do
      local name = method.class .. (declared.is_table(method.class) and "." or ":") .. method.name
      assert.truthy(text:find(name .. (method.is_value and " = " or "("), 1, true), name)
   end
end)

it("at most a twentieth of the types say nothing", function()
   local all, empty = 0, 0
   for kind in each_type() do
      all = all + 1
      local bare = kind:gsub("[ ?.]+$", "")
      empty = empty + ((bare == "any" or bare == "tidemill.Value") and 1 or 0)
   end
   assert.is_true(all > 500 and empty <= all / 20, ("%d of %d"):format(empty, all))
end)

it("names only classes that it has", function()
   for kind in each_type() do
      for class in kind:gmatch("tidemill%.[%w_.]*%w") do
         assert.truthy(text:find("@%a+ " .. class:gsub("%.", "%%.") .. "%s"), class)
      end
   end
end)

it("each field has a text, and a table of options takes no other name", function()
   for line in text:gmatch("\n%-%-%-@field [^\n]*") do assert.matches(" # %S", line) end
   local class = text:match("@class tidemill.Stream.event_time.options\n.-\n\n")
   assert.matches('@field max_delay%? string # [^\n]* Default: "0s"%.\n', class)
   assert.matches('@field unit%? "s"|"ms"|', class)
   assert.matches('@field %[string%] "no such option"', class)
end)

it("a second file gives the module of v2 the same class", function()
   assert.matches("^%-%-%-@meta tidemill%.v2\n.*\n%-%-%-@type tidemill\n", definitions.text(2))
end)
