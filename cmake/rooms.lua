-- Makes what the core knows of the rooms, from their declarations (lua/tidemill/api/rooms.lua).
--   luajit cmake/rooms.lua ROOT FOLDER DECLARATION...
-- It writes FOLDER/kinds.c (engine/base/kinds.h), and the module FOLDER/tidemill/declarations.lua,
-- which lists the modules of the declarations.
local root, folder = arg[1] .. "/", arg[2] .. "/"

---@param path string
---@return string? text
local function read(path)
   local file = io.open(path, "rb")
   if not file then return nil end
   local text = file:read("*a")
   file:close()
   return text
end

--- An unchanged file keeps its time, so nothing is compiled again.
---@param name string
---@param lines string[]
local function write(name, lines)
   local text = table.concat(lines, "\n") .. "\n"
   if read(folder .. name) == text then return end
   local file = assert(io.open(folder .. name, "wb"))
   assert(file:write(text))
   assert(file:close())
end

--- Iterate in the order of the keys, so that each build writes the same files. The same function
--- in tools/declared.lua cannot be loaded yet: that module needs the list that this script writes.
---@param map table<string, any>?
local function sorted(map)
   local names, i = {}, 0
   for name in pairs(map or {}) do names[#names + 1] = name end
   table.sort(names)
   return function()
      i = i + 1
      return names[i], map and map[names[i]]
   end
end

---@param path string of a declaration
---@return string
local function module_of(path)
   return (path:match(".*/(tidemill/.*)%.lua$"):gsub("/init$", ""):gsub("/", "."))
end

local declarations = {} -- by module
for i = 3, #arg do declarations[module_of(arg[i])] = dofile(arg[i]) end

local function check_needs()
   for module, room in sorted(declarations) do
      for _, path in ipairs(room.needs or {}) do
         if not declarations["tidemill." .. path:gsub("/", ".")] then
            io.stderr:write(("%s needs the room %s; bring that back, or remove both\n")
               :format(module:gsub("^tidemill%.", ""):gsub("%.", "/"), path))
            os.exit(1)
         end
      end
   end
end

---@return table<string, string[]> names  of the kinds, by their table
local function find_kinds()
   local tables = {}
   local function add(which, name)
      tables[which] = tables[which] or {}
      tables[which][#tables[which] + 1] = name
   end
   for _, room in sorted(declarations) do
      for which, names in pairs(room.kinds or {}) do
         add(which, nil) -- a table without kinds exists too
         for _, name in ipairs(names) do add(which, name) end
      end
      for name in sorted(room.stages) do add("stage", name) end
   end
   return tables
end

---@param lines string[]
local function add_tables(lines)
   for which, names in sorted(find_kinds()) do
      lines[#lines + 1] = ("\nstruct %s_ops;"):format(which)
      for _, name in ipairs(names) do
         lines[#lines + 1] = ("extern const struct %s_ops %s_%s;"):format(which, which, name)
      end
      lines[#lines + 1] = ("const struct %s_ops *const %s_kinds[] = {"):format(which, which)
      for _, name in ipairs(names) do lines[#lines + 1] = ("    &%s_%s,"):format(which, name) end
      lines[#lines + 1] = "    0,\n};"
   end
end

---@param lines string[]
local function add_capabilities(lines)
   local header = assert(read(root .. "engine/base/kinds.h"))
   lines[#lines + 1] = "\nconst struct kind_capability kind_capabilities[] = {"
   for _, room in sorted(declarations) do
      for _, kind in ipairs(room.derived or {}) do
         lines[#lines + 1] = ('    {"%s", CAPABILITY_IS_DERIVED},'):format(kind)
      end
      for _, methods in sorted(room.methods) do
         for name, method in sorted(methods) do
            for capability, value in sorted(method.can) do
               local constant = "CAPABILITY_" .. capability:upper()
               if value == true and header:find(constant .. ",", 1, true) then
                  lines[#lines + 1] = ('    {"%s", %s},'):format(method.kind or name, constant)
               end
            end
         end
      end
   end
   lines[#lines + 1] = "    {0, 0},\n};"
end

check_needs()
local c = { '/* Made by cmake/rooms.lua. */\n#include "base/kinds.h"' }
add_tables(c)
add_capabilities(c)
write("kinds.c", c)

local list = { "-- Made by cmake/rooms.lua.", "return {" }
for module in sorted(declarations) do list[#list + 1] = ("   %q,"):format(module) end
list[#list + 1] = "}"
write("tidemill/declarations.lua", list)
