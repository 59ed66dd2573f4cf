--- The core includes no room and names none. A room uses only the rooms that it declares.
local places = require "places"
local tree_of = require "tree"

local function is_source(path)
   return tree_of.is_engine(path) or path:find("^lua/tidemill/.*%.lua$") ~= nil
end

local function is_of_core(path) return is_source(path) and not places.room_of(path) end

local function may_use(tree, room, other)
   if room == other then return true end
   for _, needed in ipairs(room and (places.rooms(tree)[room] or {}).needs or {}) do
      if may_use(tree, needed, other) then return true end
   end
   return false
end

local function find_uses(tree, add)
   for path, text in tree:each(is_source) do
      local function use(name)
         local other = places.room_of(name)
         if other and not may_use(tree, places.room_of(path), other) then
            add(path, "uses " .. other)
         end
      end
      for name in text:gmatch('#include "([^"]+)"') do use(name) end
      for name in text:gmatch('require%s*%(?%s*"tidemill%.([%w_.]+)"') do
         use((name:gsub("%.", "/")))
      end
   end
end

--- The compiler may know these: they are the core's.
local OF_THE_CORE = {
   emitted = true, filter = true, flat_map = true, flat_map_to_pair = true, flat_map_values = true,
   key_by = true, map = true, map_to_pair = true, map_values = true, queue = true, union = true,
}

local COMPARISONS = {
   { "^engine/", 'strcmp%([^,]*kind, "([%w_]+)"' }, { "^engine/", 'same%([^,]*kind, "([%w_]+)"' },
   { "^engine/", "[=!]= (RECORDS_%u+)" }, { "^engine/", "case (RECORDS_%u+)" },
   { "^lua/tidemill/[ct]", 'node%.kind [=~]= "([%w_]+)"' },
   { "^lua/tidemill/[ct]", 'node%.stage [=~]= "([%w_]+)"' },
   { "^lua/tidemill/[ct]", 'node%.source [=~]= "([%w_]+)"' },
}

local function find_comparisons(tree, add)
   for path, text in tree:each(is_of_core) do
      for _, rule in ipairs(path:find("^engine/runtime/backup/") and {} or COMPARISONS) do
         for name in (path:find(rule[1]) and text or ""):gmatch(rule[2]) do
            if not OF_THE_CORE[name] then add(path, "asks for " .. name) end
         end
      end
   end
end

local function names_of_connectors(tree)
   local names = {}
   for path, room in pairs(places.rooms(tree)) do
      for _, methods in pairs(path:find("^connectors/") and room.methods or {}) do
         for name, method in pairs(methods) do names[method.kind or name] = true end
      end
      for _, name in ipairs((room.kinds or {}).source or {}) do names[name] = true end
   end
   return names
end

--- The names of connectors are no usual words, so any comparison with one counts.
local function find_connectors(tree, add)
   local names = names_of_connectors(tree)
   for path, text in tree:each(is_of_core) do
      for field, name in text:gmatch('%.(%l+) [=~]= "([%w_]+)"') do
         if names[name] and (field == "kind" or field == "source") then
            add(path, "asks for " .. name)
         end
      end
   end
end

local function names_of_formats(tree)
   local names = {}
   for path, room in pairs(places.rooms(tree)) do
      if path:find("^formats/") then names[path:match("[^/]+$")] = true end
      for name in pairs(room.formats or {}) do names[name] = true end
      for name in pairs(room.table_formats or {}) do names[name] = true end
   end
   names.lua = nil -- the room of mill.format; no format has this name
   return names
end

--- Comparisons with the name of a format that stay, each with its reason.
local STAYING = {
   ["lua/tidemill/tools/saving.lua"] = { ['kind == "stream"'] = "a stream of the prompt" },
   ["lua/tidemill/tools/tester/steps.lua"] = {
      ['node.messages.key == "json"'] = "the form of a message's key, which needs no format's room",
   },
}

--- The Lua core asks api/format_kinds.lua what a format can do.
local function find_formats(tree, add)
   local names = names_of_formats(tree)
   for path, text in tree:each(function(p) return is_of_core(p) and p:find("^lua/") end) do
      local staying, is_found = STAYING[path] or {}, {}
      for comparison, name in text:gmatch('(%f[%w_.][%w_.]*[%])]* [=~]= "([%w_]+)")') do
         is_found[comparison] = true
         if names[name] and not staying[comparison] then add(path, "asks for " .. name) end
      end
      for comparison in pairs(staying) do
         if not is_found[comparison] then add(path, "needs no reason for " .. comparison) end
      end
   end
end

--- Words that mean one room, and nothing else.
local OWN_WORDS = { mqtt = "connectors/mqtt" }

local function find_words(tree, add)
   for path, text in tree:each(is_source) do
      for word, room in pairs(OWN_WORDS) do
         if places.room_of(path) ~= room and text:lower():find(word, 1, true) then
            add(path, "names " .. word)
         end
      end
   end
end

local function find_ties(tree)
   local found = {}
   local function add(path, what) found[#found + 1] = path .. " " .. what end
   find_uses(tree, add)
   find_comparisons(tree, add)
   find_connectors(tree, add)
   find_formats(tree, add)
   find_words(tree, add)
   return found
end

local function find_undeclared(tree)
   local found, is_told = {}, {}
   for path in tree:each(places.room_of) do
      local room = places.room_of(path)
      if not places.rooms(tree)[room] and not is_told[room] then
         is_told[room] = true
         found[#found + 1] = ("%s: there is no lua/tidemill/%s/init.lua"):format(path, room)
      end
   end
   return found
end

local A, B = "lua/tidemill/formats/a/init.lua", "lua/tidemill/formats/b/init.lua"
local CORE, USES_B = "engine/base/x.c", '#include "formats/b/b.h"\n'

return {
   {
      name = "rooms: the core uses and names none, and a room uses only those that it needs",
      find = find_ties,
      breaks = {
         { [CORE] = USES_B },
         { ["lua/tidemill/api/x.lua"] = 'require "tidemill.formats.b"' },
         { ["engine/formats/a/a.c"] = USES_B, [A] = "return {}" },
         { [CORE] = 'strcmp(o->kind, "to_b")' },
         { ["lua/tidemill/compile/x.lua"] = 'node.stage == "b"' },
         { [CORE] = "/* of MQTT */" },
         { ["lua/tidemill/api/x.lua"] = 'first.source == "b"',
            ["lua/tidemill/connectors/b/init.lua"] = 'return { kinds = { source = { "b" } } }' },
         { ["lua/tidemill/tools/x.lua"] = '(given.format or format) == "b"', [B] = "return {}" },
         { ["lua/tidemill/api/x.lua"] = 'format ~= "c"', [B] = "return { formats = { c = {} } }" },
         { [next(STAYING)] = "" },
      },
      keeps = {
         { ["engine/formats/a/a.c"] = USES_B, [A] = 'return { needs = { "formats/b" } }' },
         { ["engine/formats/b/b.c"] = USES_B .. 'strcmp(o->kind, "to_b")' },
         { ["lua/tidemill/compile/x.lua"] = 'node.kind == "map"' },
         { ["lua/tidemill/api/x.lua"] = 'format == "text"', [B] = "return {}" },
         { ["lua/tidemill/formats/b/x.lua"] = 'format == "b"', [B] = "return {}" },
      },
   },
   {
      name = "rooms: each has a declaration",
      find = find_undeclared,
      breaks = { { ["tests/formats/b/a.case"] = "" }, { ["docs/reference/formats/b.md"] = "" } },
      keeps = { { ["engine/formats/b/b.c"] = "", [B] = "return {}" } },
   },
}
