--- The operators that need all records of a batch: stages. Each is of a kind, and the engine has a
--- kind of the same name (api/rooms.lua). A kind is a table:
---
---     methods    the stream's methods that make such a stage, by name. function(stream, ...)
---                checks the arguments and returns the new node's fields, and the stream that it
---                reads, if that is another one. The fields may name another kind, in `stage`
---     describe   function(node, plan): what the engine must know of the stage: fields of struct
---                graph_stage (engine/pipeline/flow/graph.h), and `settings` that only its C half
---                reads. With state, `bound` says what limits it: a tidemill.Bound
---                (compile/bounds.lua). By default that is its window, or else its input's states
---     gather     function(w, node, stage, input): writes what the loop does with a record that
---                comes to the stage by one of its inputs, from 0 (compile/writer.lua). Without it,
---                the engine gets all pairs by key. Watches write first (M.add_watch)
---     takes_bytes  function(node): whether `gather` does nothing with the key and the value but to
---                give them to values.key and values.pack (compile/bytes.lua); "keys": that holds
---                only of the key
---     parsed     if its loops get records with their parsed fields (compile/parsed.lua): "reads",
---                or "passes" if the records go on to later operators. The field that its node
---                names in `sets_field` comes first
---     kept_fields  function(node, readers): the fields that it must keep of the changing rows of
---                each input (compile/kept_fields.lua)
---     seen_fields  function(node, readers): the fields that later steps can see of its rows
---     keeps_value  with kept_fields, function(step): whether a step before it changes no value
---     make_call  function(linker, node): makes the function that C calls with a whole batch
---                (script/whole_batch.h)
---     is_native  function(node, input): whether C does that without a loop, for all records of a
---                source that come as "lines", "words" or "records"
---     has_calls  whether the loop gets one call for each record or timer, with its time
---     gives_changes  whether a batch gives only what has changed, not the whole result; or a
---                function(node) that returns this. Charts and metrics then keep older rows
---     passes_records  whether the stage gives its input's records again, so that `gives_changes`
---                of the stage before applies
---     passes_keys  whether a row leaves it with the key that it came with, so that equal keys
---                need not be made the same (compile/key_types.lua)
---     takes_states  whether a test can give the stage its states, by t:state
---     join_in_time  of the stage that joins in event time; join_latest uses its head
---     head       function(node): how the loops after the stage begin
---     migration  function(linker, node, f): what brings the stage's states into their present
---                form, if that is not f itself, the script's function (api/migration.lua)
---     lineage    function(t, node, row...): tells the tracer t (compile/lineage.lua) what the
---                stage keeps of a row of each input, and returns the rows that it gives. Without
---                it, both depend on all of the row
---
--- Some `settings` of a stage with state are for the core, which rebuilds it from the past:
---
---     memory_ms       its state depends only on so much of the latest input. Without this, on its
---                     open windows, or on all input
---     may_begin_late  a part of the input is enough, if there is no more
---     follows_input   it keeps nothing between batches but what its input has
---     outlives_rows   it reads changing rows, and keeps what they gave when they are settled
---     precedes_owner  it is derived for the stage that reads it, and begins again with that one
---     reports_rows    it makes events of a refresh, so later states are not built meanwhile
---     asks_to_rebuild  it remembers what the job has reported, so only --rebuild rebuilds it
---     expires_late    a ttl before it withdraws rows from its final windows, for the warning
---     rows_wait       what its rows wait for besides the watermark, for `tidemill why`
---     more_detail     is added to the options that its state depends on (flow/identity.h)
---     is_symmetric    its two inputs may change places. Its head then gets `is_mirrored`
---
--- A head is a table. Its loop goes through groups: each group g is a key with its values.
---
---     write       function(w, node): writes the code that makes the result v of a group
---     next_group  function(w, node): writes the code that has C make g, if C cannot make all
---                 groups beforehand
---     needs_key   whether that code needs the key, k. If the stage gives pairs, it has k anyway
---     drops_key   function(after): whether nothing reads k, so that it is left nil
---     reads_group whether that code asks C for the group and reads it: it gets no g or k
---     begin_list  function(w, node): if v is the list of the group's values, writes all but that
---     calls       whether it calls a function of the script. Then there is one such loop, even if
---                 the results have several readers
---     may_repeat  whether C may go back to an earlier group. Then the results wait until the loop
---                 is through
---     keep        the head of another loop, which runs first. It gives no results, but leaves in
---                 each group what the engine keeps of the key. With `ignores_key`, it has no k
local rooms = require "tidemill.api.rooms"

local M = {}

--- Adds a node after a stream, and returns the node's stream. api/stream.lua sets it.
---@type function
M.add_node = nil

--- The step that M.compose is building, which is the title of each new node.
---@type string?
M.composed = nil

--- M.KINDS has all kinds by name. Its first use loads them, so prefer M.of.
setmetatable(M, {
   __index = function(_, name)
      if name == "KINDS" then M.KINDS = rooms.stages() end
      return rawget(M, name)
   end,
})

--- The kind of a node's stage. A node may bring a `variant` of it, for the same kind in C. That may
--- hand the kind's own code an `inner` node with other fields, which has the same stage.
function M.of(node)
   return node.variant or rooms.stage(node.stage)
end

--- Add a stage after a stream, with the fields that a method gives. If its function emits, add the
--- operator `emitted` too, which passes the elements on one by one.
---@param kind string of KINDS
---@param name string of the operator
function M.add(stream, kind, name, method, ...)
   local node, before = method(stream, ...)
   node.kind, node.stage = name, node.stage or kind
   local after = M.add_node(before or stream, node)
   if not node.emits then return after end
   return M.add_node(after, {
      kind = "emitted", keyed = node.gives_pairs, windowed = node.windowed, stands_for = node,
   })
end

--- Build one step of the script from several operators. Messages call them all by its name, and
--- `named` applies to its last stage.
---@param name string of the method
---@param job table
---@param build fun(): table returns the stream of the last operator
---@return table stream
function M.compose(name, job, build)
   local is_old, last_stage = {}, nil
   for _, node in ipairs(job.nodes) do is_old[node] = true end -- a stage may be put among them
   local outer = M.composed
   M.composed = outer or name
   local ok, stream = pcall(build)
   M.composed = outer
   if not ok then error(stream, 0) end
   for _, node in ipairs(job.nodes) do
      if not is_old[node] and not node.derived_name then
         node.is_optional, node.is_inner = node ~= stream.node, true
         last_stage = node.stage and node or last_stage
      end
   end
   stream.node.gives_for, assert(last_stage).is_inner = last_stage, nil
   return stream
end

--- Give streams the methods of a room's stages.
---@param methods table gets them by name
---@param room tidemill.Room
function M.install(methods, room)
   for kind in pairs(room.stages or {}) do
      for name, method in pairs(rooms.stage(kind).methods or {}) do
         methods[name] = function(self, ...) return M.add(self, kind, name, method, ...) end
      end
   end
end

--- Let a later step look at the records that come to a stage.
---@param node table of the stage
---@param write fun(w: table, node: table, input: integer) for each input, from 1. Its code may use
---   a record's time, but not key or value
function M.add_watch(node, write)
   node.watches = node.watches or {}
   table.insert(node.watches, write)
end

return M
