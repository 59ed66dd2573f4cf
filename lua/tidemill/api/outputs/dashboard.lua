--- to_dashboard: the rows become a live chart (engine/web/chart.h).
local options = require "tidemill.api.options"

local OPTIONS = {
   kind = { type = "choice", default = "table", "line", "bar", "table", "number" },
   key = { type = "string" },
   value = { type = "string" },
   time = { type = "string" },
   unit = { type = "string" },
   keep = { type = "choice", "newest", "each" },
   rows = { type = "integer", min = 1, max = 1000 },
   points = { type = "integer", default = 120, min = 2, max = 2000 },
}

local ROWS = { line = 8, bar = 10, table = 20, number = 6 }
local TITLE_BYTES_MAX = 100

--- Whether a batch or window has the whole result (top), or only what has changed (running).
local function gives_whole_results(node)
   while node.input and not node.stage do node = node.input end
   if node.inputs and not node.stage then return gives_whole_results(node.inputs[1]) end
   if node.stage == "update" then return node.emit == "all" end
   local gives_news = node.kind:find("^running_") or node.stage == "sessions"
      or node.stage == "with_state" or node.stage == "joins"
   return node.stage ~= nil and not gives_news
end

return function(title, given)
   if type(title) ~= "string" or title == "" or #title > TITLE_BYTES_MAX or title:find("%c") then
      options.fail('to_dashboard: needs a title of 1 to %d bytes, such as "views", not %s',
         TITLE_BYTES_MAX, options.show(title))
   end
   local settings = options.check("to_dashboard", OPTIONS, given)
   settings.title = title
   settings.rows = settings.rows or ROWS[settings.kind]
   local target = "dashboard:" .. title
   return {
      target = target, owns = target, format = "rows", settings = settings,
      if_shared = "draw one chart, %q; give each its own title",
      follow = function(input)
         local from = input.nulls_from
         settings.withdraws = from and true
         if from and (settings.key or settings.time) then
            options.fail("to_dashboard: %s at %s withdraws a result by a null, which has no "
               .. "fields; leave out the options key and time", from.kind, from.line)
         end
         settings.keep = settings.keep or gives_whole_results(input) and "newest" or "each"
      end,
   }
end
