--- The declarations of the rooms, and those of the core in api/declared/.
---
--- A room is a connector, a format or an operator. Its declaration, such as connectors/x/init.lua,
--- is plain data that requires nothing, because the build reads it too (cmake/rooms.lua):
---
---     summary   what the room is for, in a sentence
---     needs     the rooms whose files it includes or requires: { "operators/state" }
---     kinds     its structs in C, by their table (engine/base/kinds.h): { output = { "to_x" } }.
---               Data directories store these names, so they never change
---     stages    its kinds of stages, each with its code (api/stages.lua): { alerts = "stage" }
---     derived   the kinds of operators with a state that its planning adds (flow/identity.h)
---     stores_rows  the kinds of operators whose stored values are their changing rows
---     code      further code that the core asks for, by its purpose: { streams = "methods" }
---     groups    options that several methods take, by the group's name: { summary =, page =,
---               options =, groups =, choices = those that it adds to options of its methods }
---     formats   the formats that it reads, and in `table_formats` writes: api/format_kinds.lua
---     classes   objects that scripts get, by name: { summary =, page =, fields =, call = its
---               type as a function }. Several rooms may add fields to one class
---     differences  what v2 does differently, by a name that is unique among all rooms: see below
---     cluster_limits  what a cluster refuses, unless `can` of a method says so: a list of
---               { of = what, way = what to do instead }, in Markdown. Each way needs a test in
---               tests/kafka/test_cluster_limits.py
---     depends_on  that of its methods, unless they have their own
---     methods   by the name of a class, and then by method name: { Stream = { to_x = {...} } }.
---               Functions are those of "mill", or of a table such as "mill.json" or "utf8"
---
--- Code is named by a module of the room, or by a field of one: "output", "output:to_x". The core's
--- modules are those of api/: "operators.map:key_by". A method has:
---
---     summary     what it does, in one or two sentences of Markdown
---     parameters  a list of { name, type, text }; "n?" may be nil. { "options?" } gets the
---                 type of its options. Types are those of lua-language-server, and
---                 tidemill.NAME is also a table with the options of the group NAME. With
---                 `can_be_skipped = true`, a call may omit the parameter, and later ones move up
---     result      the type of what it returns
---     is_value    it is no function, and `result` is its own type: mill.null
---     is_hidden   only other operators add it, so scripts do not see it
---     options     its own, by name
---     groups      the groups whose options it takes too. It does without those of an absent room
---     takes_one_group  its groups are alternatives
---     example     a statement that uses it
---     page        where the reference explains it: "connectors/x.md#writing"
---     is, code    a "source", an "output" or an "operator" on single records, and its code
---                 (api/sources.lua, outputs.lua, operators.lua)
---     kind        what the engine calls it, if that is not its name
---     can         its capabilities: see CAPABILITIES
---     depends_on  what an operator's rows depend on by design: "batches", or "arrival" unless it
---                 runs in the order of time. Any other must give the same rows in each history of
---                 the simulation (tests/sim)
---
--- An option has what api/options.lua checks (type, default, min, max, the choices as a list), and:
---
---     help        what it means, in Markdown
---     required    the method refuses to do without it
---     otherwise   in place of `default`: what applies without it, in words
---     shape       its type for editors, where `type` is "any", "table" or "function"
---     fields      of a table of options: these, or the name of a group
---     objects     a choice also takes objects that serve this purpose: options.allow_object
---     fixed       a reload may not change it, or the change drops state or input: what happens
---     forever     a duration also takes "forever": true for options.FOREVER, or the duration that
---                 stands for it. If "forever" is the default too, the checked options have nil
---     takes_never  "never", the first edition's word, means "forever"
---     takes_false  in the first edition, false is the same as leaving the option out
---     was         its name in the first edition, which v2 refuses unless it has `keeps_was`
---     v2          { default = its default in v2, keep = the value that means the old default }
---
--- Any other difference between the editions (api/editions.lua) has these texts, in Markdown:
---
---     of          what the script has: "`key_by` on pairs"
---     v1, v2      what each edition does with it, as a sentence that begins in lower case
---     write       what to write in v2, as a sentence
local M = {}

--- What a method may declare in `can`. engine/base/kinds.h has those that C asks for.
M.CAPABILITIES = {
   allow = "what a job must allow for it, as for Lua's libraries",
   delivery = 'what a source or output promises: "exactly once", "at least once", ...',
   delivery_note = "the conditions of that promise, in a sentence",
   writes_folder = "the target of an output is the path of a folder",
   needs_server = "it cannot run without a server or a peer",
   sender_keeps = "the job fetches from a sender that keeps what it cannot deliver (tests/outages)",
   in_cluster = '"direct", "forwarded" through a topic, or "own" for each instance; else refused',
   in_cluster_instead = "what to write in a cluster instead; ALL stands for a key for all records",
   cannot_join_lines = "why a source does not take record_begins",
   needs_borders = "an aggregate of windows that sessions refuse",
   packs_values = "it packs the script's values into bytes, so smaller values make it faster",
   if_slow = "what a profile advises if the operator has a large share",
}

---@class tidemill.Room: table
---@field module string
---@field path string? nil for the core

---@type tidemill.Room[]
M.ALL = {}
local methods, groups, formats, stage_rooms, differences = {}, {}, {}, {}, {}

---@param all table<string, table>
---@param own table<string, table>?
---@param what string
local function add_unique(all, own, what)
   for name, declared in pairs(own or {}) do
      assert(not all[name], ("two rooms declare the %s %s"):format(what, name))
      all[name] = declared
   end
end

---@param room tidemill.Room
local function add(room)
   M.ALL[#M.ALL + 1] = room
   for class, own in pairs(room.methods or {}) do
      methods[class] = methods[class] or {}
      for name, method in pairs(own) do
         assert(not methods[class][name], "two rooms declare " .. name)
         methods[class][name], method.name, method.class, method.room = method, name, class, room
      end
   end
   for name, group in pairs(room.groups or {}) do
      assert(not groups[name], "two rooms declare the group " .. name)
      groups[name], group.room = group, room
   end
   add_unique(formats, room.formats, "format")
   add_unique(differences, room.differences, "difference")
   for name in pairs(room.stages or {}) do stage_rooms[name] = room end
end

for _, module in ipairs(require "tidemill.declarations") do
   local room = require(module)
   room.module = module
   room.path = not module:find("^tidemill%.api%.") and module:sub(10):gsub("%.", "/") or nil
   add(room)
end

--- Methods by class and name; groups, the formats of sources and differences by name.
M.METHODS, M.GROUPS, M.FORMATS, M.DIFFERENCES = methods, groups, formats, differences

local choices = groups.format.options.format
for i = #choices, 1, -1 do choices[i] = nil end -- specs load this module again
for name, can in pairs(formats) do choices[#choices + 1] = not can.is_hidden and name or nil end
table.sort(choices, function(a, b) return formats[a].order < formats[b].order end)

local format_groups, is_listed = groups.format.groups, {}
for _, name in ipairs(format_groups) do is_listed[name] = true end
for _, name in ipairs(choices) do
   local group = formats[name].group
   if group and not is_listed[group] then
      format_groups[#format_groups + 1], is_listed[group] = group, true
   end
end

--- A copy of an option, since other methods share the original.
---@param spec table
---@param more string[]
---@return table
local function with_choices(spec, more)
   local copy = {}
   for name, value in pairs(spec) do copy[name] = value end
   for _, choice in ipairs(more) do copy[#copy + 1] = choice end
   return copy
end

--- Add the options of a method or group to a schema. Its own options replace those of its groups.
---@param schema table<string, table>
---@param declared table? a method or a group
---@return table<string, table> schema
local function add_options(schema, declared)
   if not declared then return schema end
   for _, name in ipairs(declared.groups or {}) do add_options(schema, groups[name]) end
   for name, spec in pairs(declared.options or {}) do schema[name] = spec end
   return schema
end

--- What the rows of a method depend on by design: "batches", "arrival", or nothing.
---@param method table
---@return string|false|nil
function M.depends_on(method)
   if method.depends_on ~= nil then return method.depends_on end
   return method.room and method.room.depends_on
end

--- Whether the rows of a stage depend on the order in which its records arrive.
---@param node table
---@return boolean
function M.goes_by_arrival(node)
   if node.is_by_time or node.reads_changes and not node.is_table then return false end
   return not node.event or M.depends_on(methods.Stream[node.kind] or {}) == "arrival"
end

--- All options of a group, as a new table. It is empty if the group's room is absent.
---@param name string
---@return table<string, table> schema
function M.group(name) return add_options({}, groups[name]) end

--- All options of a method, for options.check, as a new table.
---@param class string
---@param name string
---@return table<string, table> schema
function M.options(class, name)
   local method = assert(methods[class][name], name)
   local schema = add_options({}, method)
   for _, group in ipairs(method.groups or {}) do
      for option, more in pairs(groups[group] and groups[group].choices or {}) do
         schema[option] = with_choices(schema[option], more)
      end
   end
   return schema
end

local NONE = {}

--- The capabilities of a source or of a method of streams.
---@param name string as in a node's `kind`
---@return table
function M.can(name)
   local method = methods.Stream[name] or methods.Job[name]
   return method and method.can or NONE
end

---@param room tidemill.Room
---@param code string
---@return any
local function load_code(room, code)
   local module, field = code:match("^([^:]+):?(.*)$")
   local loaded = require((room.path and room.module or "tidemill.api") .. "." .. module)
   return field == "" and loaded or assert(loaded[field], code)
end

--- The declarations of all sources, outputs or operators, by the names of their methods.
---@param is "source"|"output"|"operator"
---@return table<string, table>
function M.methods_that_are(is)
   local found = {}
   for name, method in pairs(methods[is == "source" and "Job" or "Stream"]) do
      if method.is == is then found[name] = method end
   end
   return found
end

--- The code of a source, an output or an operator. Ask only when a script uses it: each Lua state
--- loads it again. Loading the code of all rooms would double the time of a start.
---@param method table its declaration
---@return any
function M.code_of(method) return load_code(method.room, method.code) end

--- The code of a kind of stage.
---@param name string?
---@return table? code nil if no room has that kind
function M.stage(name)
   local room = stage_rooms[name]
   return room and load_code(room, room.stages[name])
end

--- The code of all kinds of stages, by their names.
---@return table<string, table>
function M.stages()
   local found = {}
   for name in pairs(stage_rooms) do found[name] = M.stage(name) end
   return found
end

--- The code that one room has for a purpose.
---@param room tidemill.Room
---@param purpose string
---@return any code nil if it has none
function M.code_in(room, purpose)
   local code = room.code and room.code[purpose]
   return code and load_code(room, code)
end

--- The code that rooms have for a purpose, in the order of their paths.
---@param purpose string
---@return any[]
function M.code(purpose)
   local found = {}
   for _, room in ipairs(M.ALL) do found[#found + 1] = M.code_in(room, purpose) end
   return found
end

return M
