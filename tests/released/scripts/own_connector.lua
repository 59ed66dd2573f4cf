-- Since 0.4.0. The position of a source in Lua, and the mark and the waiting rows of an output.
local mill = require "tidemill"

local function run(net, sql, ...)
   return net.query { file = "own.db", write = true, sql = sql, params = { ... } }
end

local function put_mark(_, name, mark, net)
   run(net, "REPLACE INTO marks VALUES ($1, $2)", name, mark)
end

local own = mill.connector {
   name = "own", options = { file = "string" }, put_mark = put_mark,
   read = function(_, position, net, give)
      local rows = run(net, "SELECT rowid, id FROM given WHERE rowid > $1", position or 0)
      if #rows > 0 then give(rows, rows[#rows].rowid) end
   end,
   read_mark = function(_, name, net)
      return (run(net, "SELECT mark FROM marks WHERE name = $1", name)[1] or {}).mark
   end,
   key = function(_, e) return e.id end,
   encode = function(_, e) return { id = e.id } end,
   send = function(o, rows, batch, net)
      run(net, "BEGIN")
      for _, row in ipairs(rows) do run(net, "INSERT INTO sent VALUES ($1)", row.id) end
      put_mark(o, batch.name, batch.mark, net)
      run(net, "COMMIT")
   end,
}

local job = mill.job("job", { allow = { "net" } })
job:from(own, { file = "own.db" }):to(own, { file = "own.db" })
return job
