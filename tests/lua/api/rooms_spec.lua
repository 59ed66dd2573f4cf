-- Goal: the declarations are complete, and say what the code has. Method: all of them, beside the
-- objects that scripts get. tests/pairs runs their examples.
local half = require "half"
local job = require "tidemill.api.job"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"

local function each_method(f)
   for class, methods in pairs(rooms.METHODS) do
      for name, method in pairs(methods) do
         if not method.is_hidden then f(method, class .. "." .. name) end
      end
   end
end

local function names_of(t, is_wanted)
   local names = {}
   for name, value in next, t do
      if not name:find("^_") and is_wanted(value, name) then names[#names + 1] = name end
   end
   table.sort(names)
   return names
end

local function declared(class)
   return names_of(rooms.METHODS[class], function(method) return not method.is_hidden end)
end

local function is_function(value) return type(value) == "function" end

it("a method's own option replaces that of a group, and an absent group adds none", function()
   rooms.METHODS.Made = { up = { groups = { "backlog", "absent" }, options = { backlog = "own" } } }
   local schema = rooms.options("Made", "up")
   rooms.METHODS.Made = nil
   assert.same({ backlog = "own", when_full = rooms.group("backlog").when_full }, schema)
end)

it("jobs, streams and windows have just the methods that are declared", function()
   local made = job.new("x")
   local stream = made:queue_stream({}):event_time(print):map_to_pair(print)
   assert.same(declared "Job", names_of(getmetatable(made), function(value, name)
      return is_function(value) and name ~= "add" -- scripts do not call it
   end))
   assert.same(declared "Stream", names_of(getmetatable(stream), is_function))
   assert.same(declared "Windows", names_of(getmetatable(stream:tumbling("1s")), is_function))
end)

it("mill and its tables have just what is declared", function()
   local mill = require("tidemill").make { args = {}, asked = {}, tables = {} }
   assert.same(declared "mill", names_of(mill, function(value, name)
      local class = "mill." .. name
      if rooms.METHODS[class] then assert.same(declared(class), names_of(value, tostring)) end
      return not rooms.METHODS[class]
   end))
   assert.same(declared "utf8", names_of(require("tidemill.api.text").utf8, tostring))
end)

it("the objects that functions get have just the methods that are declared", function()
   for class, path in pairs {
      Rows = "api/rows", State = "operators/state/state", Test = "tools/tester/steps",
   } do
      local names = {}
      local text = half.read("lua/tidemill/" .. path .. ".lua")
      for name in text:gmatch("\nfunction " .. class .. ":([%w_]+)") do names[name] = true end
      for name, method in pairs(rooms.METHODS[class]) do
         if method.code then names[name] = true end
      end
      assert.same(declared(class), names_of(names, tostring), class)
   end
end)

it("each method has a summary, an example, a page, and types", function()
   each_method(function(method, name)
      assert.is_string(method.summary, name)
      assert.truthy(loadstring(method.example), name)
      assert.truthy(half.read("docs/reference/" .. method.page:match("[^#]*")), name)
      for _, parameter in ipairs(method.parameters or {}) do
         assert.truthy(parameter[2] or parameter[1]:find("^options"), name)
      end
      if method.is == "source" or method.is == "output" then
         assert.is_string(method.can.delivery, name)
      end
   end)
end)

it("each option has a text, a type for editors, and a default that it allows", function()
   local function check(schema, owner)
      for option, spec in pairs(schema) do
         local name = owner .. " " .. option
         assert.is_string(spec.help, name)
         assert.truthy(spec.shape or spec.fields or spec.type ~= "any", name)
         if spec.default ~= nil then
            assert.is_not_nil((options.check_value(spec, spec.default)), name)
         end
         local is_group = type(spec.fields) == "string"
         check(is_group and rooms.group(spec.fields) or spec.fields or {}, name)
      end
   end
   each_method(function(method, name) check(rooms.options(method.class, method.name), name) end)
end)

it("each capability is one that the core asks for", function()
   local header = half.read("engine/base/kinds.h")
   each_method(function(method, name)
      for capability in pairs(method.can or {}) do
         assert.truthy(rooms.CAPABILITIES[capability]
            or header:find("CAPABILITY_" .. capability:upper() .. ",", 1, true),
            name .. " " .. capability)
      end
   end)
end)
