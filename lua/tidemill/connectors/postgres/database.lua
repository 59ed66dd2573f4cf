--- How an output, a lookup and a mill.table reach PostgreSQL.
local databases = require "tidemill.api.databases"
local editions = require "tidemill.api.editions"
local secrets = require "tidemill.api.secrets"
local url = require "tidemill.api.url"

local M = {}

---@type tidemill.DatabaseUrls
local URLS = {
   example = "postgres://USER@HOST/DATABASE", schemes = { postgres = true, postgresql = true },
}

---@param what string
---@param checked table the options
---@return table settings
function M.connection(what, checked) return databases.connection(what, URLS, checked) end

--- Like M.connection, for what reads rows. Only the server knows whether the editions differ for
--- them, so the job warns when it has asked.
---@param what string
---@param checked table
---@return table settings
function M.reader(what, checked)
   local settings = M.connection(what, checked)
   settings.keeps_values = editions.follows_in_data("database_values")
   return settings
end

---@type tidemill.LookupServer
M.lookup = {
   name = "postgres", group = "lookup_postgres", form = "a url of PostgreSQL with a query",
   rank = 2, address = "url", schemes = URLS.schemes, known_by = { "query" },
   meaning = { "server", "", "url", "", "query", "has_all_rows", "", "", "" },
   settings = function(what, checked)
      return databases.add_lookup_query(what, checked, M.reader(what, checked), "$1", "%$1")
   end,
}

---@type tidemill.QueryDatabase
M.query = {
   name = "postgres", form = "a URL of PostgreSQL",
   is_address = function(place)
      return secrets.text(place) ~= nil
         or type(place) == "string" and place:find("^postgres%a*://") ~= nil
   end,
   settings = function(what, place, checked)
      if not (secrets.text(place) or checked.password or url.split(place).scheme) then
         return nil
      end
      return M.reader(what, {
         url = secrets.text(place) or place, password = checked.password, timeout = checked.timeout,
      })
   end,
}

return M
