-- Goal: states share a snapshot until it is released, and a failure leaves no folder.
-- Method: an engine that counts what is open.
local half = require "half"
local engine = require "fake_engine"
local reader = require "tidemill.tools.attached.reader"

local snapshots, folders, written
before_each(function()
   snapshots, folders, written = 0, 0, { { rows = 1, wrapped = 0, only_held = 0, failed = 0 } }
end)

function engine.snapshot()
   snapshots = snapshots + 1
   return {
      find = function(_, name) return name, true end,
      write_keys = function() return written[1], written[2] end,
      close = function() snapshots = snapshots - 1 end,
   }, 7
end

function engine.names() return {} end

function engine.rows_folder()
   folders = folders + 1
   return { close = function() folders = folders - 1 end }, "rows"
end

it("takes one snapshot for several states", function()
   local r = reader.new { data = "d", is_instance = false }
   assert.equal("pairs", half.capture(r.state, r, "a").shape)
   assert.equal("records", half.capture(r.state, r, "b", true).shape)
   assert.same({ 1, 2 }, { snapshots, folders })
   r:release()
   assert.same({ 0, 2 }, { snapshots, folders })
end)

it("removes the folder if the disk is full", function()
   local r = reader.new { data = "d", is_instance = false }
   written = { nil, "No space left on device" }
   assert.matches("free some space", half.failure(r.state, r, "a"))
   assert.equal(0, folders)
end)

it("reads no part of a cluster", function()
   local r = reader.new { data = "d", is_instance = true }
   assert.matches("scan%(", half.failure(r.state, r, "a"))
   assert.matches('mill.file%("d/late"%)', half.failure(r.rejected, r, "late"))
end)
