--- Finds modules that were written for tidemill and installed by LuaRocks, such as connectors. They
--- run in the script's sandbox and are stored with it, so they need no `allow`.
---
--- Such a module is known by requiring an edition. What it requires is found in the same way.
local beside = require "tidemill.api.beside"
local editions = require "tidemill.api.editions"

local M = {}

--- The working directory is left out: a job must not depend on where it is started.
---@param script string its path
---@return string[] templates as in package.path
local function templates(script)
   local list, home = {}, os.getenv("HOME")
   local function add_tree(tree)
      list[#list + 1] = tree .. "/share/lua/5.1/?.lua"
      list[#list + 1] = tree .. "/share/lua/5.1/?/init.lua"
   end
   add_tree(beside.script_folder(script) .. "lua_modules")
   for template in (os.getenv("LUA_PATH") or ""):gmatch("[^;]+") do
      list[#list + 1] = template:match("^/.*")
   end
   if home then add_tree(home .. "/.luarocks") end
   add_tree("/usr/local")
   add_tree("/usr")
   return list
end

---@param text string
---@return boolean
local function requires_edition(text)
   for name in text:gmatch("require%s*%(?%s*[\"']([%w.]+)[\"']") do
      if editions.NUMBERS[name] then return true end
   end
   return false
end

--- Find a module, and add it to those of the script.
---@param spec table see compile/script.lua
---@param name string
---@param is_for_rock boolean such a module requires it
---@return string? text, string? path
function M.find(spec, name, is_for_rock)
   if not spec.read_file or not name:find("^[%w_][%w_.]*$") then return nil end
   for _, template in ipairs(templates(spec.path)) do
      local path = template:gsub("%?", (name:gsub("%.", "/")))
      local text = spec.read_file(path)
      if text then
         local is_ours = requires_edition(text)
         -- Another library may need more than the sandbox has, if the job allows that.
         is_ours = is_ours and (not spec.allowed.require or text:find("%.connector%s*[({]")
            or text:find("%.format%s*%(?%s*{"))
         local is_part = not spec.allowed.require or spec.modules[name:match("^[^.]+")]
         if not (is_ours or is_for_rock and is_part) then return nil end
         spec.modules[name] = { text = text, path = path }
         return text, path
      end
   end
   return nil
end

return M
