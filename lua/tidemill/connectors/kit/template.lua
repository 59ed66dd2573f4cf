--- The rock that `tidemill new --connector NAME` makes.
local options = require "tidemill.api.options"

local M = {
   flag = "connector",
   help = "Make a connector package for LuaRocks instead: a source and an output in Lua, "
      .. "with tests.",
}

local FILES = {}

FILES["@NAME@.lua"] = [[
-- A source and an output for a web API. Change the two requests to fit your server.
local mill = require "tidemill.v2"

return mill.connector {
   name = "@NAME@",
   options = {
      url = { type = "url", required = true, help = "The address of the API." },
      token = { type = "secret", help = "The bearer token for the API." },
   },

   -- Reads one page. The engine calls it again with the last position, also after a crash.
   read = function(o, position, net, give)
      local answer = net.http {
         url = o.url .. "/items", query = { after = position or 0 }, token = o.token,
      }
      local items = mill.json.decode(answer.body).items
      if #items == 0 then return net.sleep("10s") end
      give(items, items[#items].id)
   end,

   -- Each row is a JSON string. A retry after an error or a crash has the same rows and batch.id.
   send = function(o, rows, batch, net)
      net.http {
         method = "POST", url = o.url .. "/results", token = o.token,
         headers = { ["Content-Type"] = "application/json", ["Idempotency-Key"] = batch.id },
         body = "[" .. table.concat(rows, ",") .. "]",
      }
   end,
}
]]

FILES["@NAME@_test.lua"] = [[
-- Tests the connector by injecting an error and a crash at each network call.
-- The servers here are fakes: make them behave like your real server.
local mill = require "tidemill.v2"
local connector = require "@NAME@"

local job = mill.job("test", { allow = { "net" } })
local options = { url = "http://127.0.0.1:8080" }
job:from(connector, options):to(connector, options)

local items = { { id = 7 }, { id = 9 }, { id = 10 }, { id = 12 }, { id = 99 } }

job:test("reads each item once", function(t)
   t:connector { reads = items, server = function()
      return {
         http = function(request)
            local page = {}
            for _, item in ipairs(items) do
               if item.id > tonumber(request.query.after) and #page < 2 then
                  table.insert(page, item)
               end
            end
            return { json = { items = page } }
         end,
      }
   end }
end)

job:test("sends each row once, if the server knows Idempotency-Key", function(t)
   t:connector { sends = items, guarantee = "exactly once", server = function()
      local rows, seen = {}, {}
      return {
         http = function(request)
            local key = request.headers["idempotency-key"]
            if seen[key] then return end
            seen[key] = true
            for _, row in ipairs(mill.json.decode(request.body)) do table.insert(rows, row) end
         end,
         stored = function() return rows end,
      }
   end }
end)

return job
]]

FILES["@NAME@_job.lua"] = [[
-- Prints the items from a server. Pass its address with --set url=URL.
local mill = require "tidemill.v2"
local connector = require "@NAME@"

local job = mill.job("@NAME@", { allow = { "net" } })

job:from(connector, { url = mill.arg("url", "http://127.0.0.1:8080") }):to_stdout()

return job
]]

FILES["@NAME@-dev-1.rockspec"] = [[
rockspec_format = "3.0"
package = "@NAME@"
version = "dev-1"
source = { url = "." } -- to publish the rock, write the URL of its repository
description = { summary = "A connector for tidemill", labels = { "tidemill" } }
dependencies = { "lua == 5.1" }
build = { type = "builtin", modules = { ["@NAME@"] = "@NAME@.lua" } }
test = { type = "command", command = "tidemill test @NAME@_test.lua" }
]]

local COMMANDS = [[
    tidemill test @NAME@_test.lua
    tidemill run --once --set url=URL @NAME@_job.lua
    luarocks --lua-version=5.1 make
]]

FILES["README.md"] = [[
# @NAME@

A source and an output for tidemill. To test, try and install it:

]] .. COMMANDS .. [[

Or copy `@NAME@.lua` beside your script. The job needs `allow = { "net" }`.

| | request | guarantee |
|---|---|---|
| `job:from(require "@NAME@", options)` | `GET URL/items?after=ID` | exactly once |
| `stream:to(require "@NAME@", options)` | `POST URL/results` | at least once |

The output is exactly once if the server ignores requests that repeat an `Idempotency-Key`.

| option | meaning |
|---|---|
| `url` | the address of the API |
| `token` | a bearer token, such as `mill.secret("TOKEN")` |
]]

local NEXT = "@NAME@/@NAME@.lua is the connector. To test, try and install it:\n\n    cd @NAME@\n"
   .. COMMANDS

local TAKEN = { tidemill = true, ffi = true, lua = true }

---@param name string
---@return table<string, string>? files texts by path
---@return string text what to do next, or why there are no files
function M.make(name)
   if TAKEN[name] then return nil, ("the name %s is taken; choose another"):format(name) end
   if not (options.is_name(name) and name:find("^[a-z][a-z0-9_]*$")) then
      return nil, ("%s is not allowed; a connector's name must be 1 to 64 of a-z 0-9 _, beginning "
         .. "with a letter"):format(options.show(name))
   end
   local files = {}
   for path, text in pairs(FILES) do
      files[name .. "/" .. path:gsub("@NAME@", name)] = text:gsub("@NAME@", name)
   end
   return files, (NEXT:gsub("@NAME@", name))
end

return M
