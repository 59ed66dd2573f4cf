--- Other ways to run a test, which a job meets without any fault. Pure.
local pages = require "tidemill.connectors.kit.pages"
local samples = require "tidemill.connectors.kit.samples"
local set_of = require("tidemill.values.collections").set_of

local M = {}

---@class tidemill.KitVariant
---@field says string for the story
---@field faults "all"|"pages"|"none" those that it is tried with
---@field rows_max integer? in a call of send
---@field is_one_batch boolean?
---@field piece_size (fun(bytes: string): integer)? how much of them a read from a socket gives
---@field recovery_ms number? after a failure or a kill
---@field has_sparse_ids boolean? in `reads`
---@field sends any[]? instead of the test's
---@field control tidemill.KitVariant? the variant counts only if all rows arrive once in this one
---@field is_remark boolean? the fake server may be at fault, so the test does not fail
---@field tie integer? this record of `reads` has the time of the one before it
---@field commits_late boolean? each call of send takes effect again after it has succeeded
---@field has_neighbour boolean? an output with another name has sent its first batch before
---@field fears table<string, true>? the verdicts that count: a fake need not expect this variant
---@field advice string? for a connector that gets that verdict

local LOSS, REPEAT, WRONG = set_of { "loses rows" }, set_of { "at least once" },
   set_of { "has wrong rows" }
local LOSS_OR_REPEAT = set_of { "loses rows", "at least once" }
local ANY_FAILURE = set_of { "loses rows", "at least once", "gets stuck" }
local TIES_MAX = 8
local MANY_ROWS = 1200 -- more than the usual limits of a request
local PIECE_BYTES = 7
local DAY_MS = 25 * 3600 * 1000 -- so that the date changes too

---@type tidemill.KitVariant
M.PLAIN = { says = "", faults = "all" }

--- Add the variants of an output.
---@param all tidemill.KitVariant[]
---@param test tidemill.KitTest
---@param use table
local function add_sending(all, test, use)
   if #test.sends > 1 and use.options.max_rows > 1 then
      all[#all + 1] = { says = "a batch comes in SEVERAL CALLS of send", faults = "all",
         rows_max = 1 }
   end
   if #test.batches > 1 then
      all[#all + 1] = { says = "all rows are in ONE BATCH", faults = "pages", is_one_batch = true }
   end
   if use.definition.read_mark then
      all[#all + 1] = { says = "each call of send TAKES EFFECT AGAIN, after its retry",
         faults = "none", commits_late = true, fears = REPEAT,
         advice = "compare the stored mark with batch.previous_mark in the same transaction" }
      all[#all + 1] = { says = "ANOTHER OUTPUT of the job stores its mark on this server",
         faults = "none", has_neighbour = true, fears = LOSS,
         advice = "store a mark for each name that put_mark, read_mark and batch.name give" }
   end
   local replaces = use.definition.key or use.definition.effect == "replaces"
   if not (replaces or test.stores or test.is_refused[1]) then
      local first, all_and_first = test.sends[1], { unpack(test.sends) }
      table.insert(all_and_first, first)
      for i, sends in ipairs { all_and_first, { first, first } } do
         all[#all + 1] = { says = "the first row comes TWICE", faults = "none", sends = sends,
            rows_max = i == 2 and 1 or nil, fears = LOSS, advice = "tell equal rows apart by "
               .. "batch:row_id(i), or give the connector a function key if they are one row to "
               .. "the target" }
      end
   end
end

--- Add the variants of an output that would take too long on a real server, or confuse its clock.
---@param all tidemill.KitVariant[]
---@param test tidemill.KitTest
local function add_faked(all, test)
   all[#all + 1] = { says = "the job goes on only A DAY LATER", faults = "all",
      recovery_ms = DAY_MS }
   if test.stores or next(test.is_refused) then return end
   local many, hard = samples.multiply(test.sends, MANY_ROWS), samples.harden(test.sends)
   if many then
      all[#all + 1] = { says = ("one batch has %d ROWS"):format(#many), faults = "none",
         is_one_batch = true, sends = many, fears = LOSS_OR_REPEAT,
         control = { says = "", faults = "none", sends = many, rows_max = 2 },
         advice = "check how the rows of a large call are split" }
   end
   if hard then
      all[#all + 1] = { says = "a text ends with" .. samples.HARD_TEXT, faults = "none",
         sends = hard, fears = WRONG, is_remark = true,
         advice = "check how the connector escapes it, and how the fake server reads it" }
   end
end

--- Add the variants of a source.
---@param all tidemill.KitVariant[]
---@param reads any[]
---@param first tidemill.KitTrial
local function add_reading(all, reads, first)
   if not first.is_real and samples.are_dense(reads) then
      all[#all + 1] = { says = "the ids have gaps, and pass from two digits to three",
         faults = "none", has_sparse_ids = true, fears = ANY_FAILURE, is_remark = true,
         advice = "check that neither the connector nor the fake server takes an id for a count or "
            .. "a text" }
   end
   local names = pages.times_of(reads)
   for i = 2, names[1] and math.min(#reads, TIES_MAX) or 0 do
      all[#all + 1] = { says = ("records %d and %d have THE SAME %s"):format(i - 1, i, names[1]),
         faults = "pages", tie = i }
   end
end

--- A read ends within the second line, or else within a few bytes.
---@param bytes string
---@return integer
local function size_across(bytes) return (bytes:find("\n.") or PIECE_BYTES - 1) + 1 end

--- Those that can differ from the first trial.
---@param test tidemill.KitTest
---@param first tidemill.KitTrial
---@param use table? of an output
---@return tidemill.KitVariant[]
function M.after(test, first, use)
   local all = {}
   if use then add_sending(all, test, use) end
   if use and not first.is_real then add_faked(all, test) end
   if first.has_received then
      all[#all + 1] = { says = "the server's bytes come ONE AT A TIME", faults = "none",
         piece_size = function() return 1 end }
      all[#all + 1] = { says = "the server's bytes come IN PIECES that end within a message",
         faults = "none", piece_size = size_across }
   end
   if test.reads then add_reading(all, test.reads, first) end
   return all
end

--- Whether a trial with a tie says nothing about the connector: the server has ignored the change
--- of the records, or the tie fills its whole page, so that no client could get past it.
---@param tie integer
---@param wanted string[] the records, with the tie
---@param untied string the text of the record before its change
---@param came table<string, boolean>
---@param page_max integer the most records that an answer has had
---@return boolean
function M.is_void(tie, wanted, untied, came, page_max)
   if came[untied] and untied ~= wanted[tie] then return true end
   if page_max > 2 or tie == #wanted or not (came[wanted[tie - 1]] and came[wanted[tie]]) then
      return false
   end
   for i = tie + 1, #wanted do
      if came[wanted[i]] then return false end
   end
   return true
end

return M
