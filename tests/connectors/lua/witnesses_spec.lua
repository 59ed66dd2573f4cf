-- Goal: other data is named only when that is sure. Method: records, and what becomes of them.
local witnesses = require "tidemill.connectors.lua.witnesses"

local function make(text) return witnesses.make(text, text:match("%d+"), { id = true }) end

local function verdict(before, is_same_server, texts, later)
   local list = {}
   witnesses.note(list, before, make)
   local t = witnesses.hear(list, texts, function() return later or texts end)
   return (witnesses.judge(t, is_same_server, true))
end

local function judge(is_same_server, text, later)
   local before = { '{"id":1,"a":1,"created":1714557600}' }
   return verdict(before, is_same_server, { text }, { later or text })
end

--- @param formats one letter for each record: its shop
local function shops(formats, more)
   local texts = {}
   for n, shop in formats:gmatch("()(.)") do
      texts[n] = ('{"id":%d,"shop":"%s"%s}'):format(n, shop, more and ',"name":' .. n or "")
   end
   return texts
end

it("keeps the first and the last records", function()
   local list, places = {}, {}
   witnesses.note(list, shops("aaaaaaaa"), make)
   witnesses.note(list, shops("aaaaaaaaa"), make)
   for i, witness in ipairs(list) do places[i] = witness.place end
   assert.equal("1 2 3 7 8 9", table.concat(places, " "))
end)

it("an unchanged record proves the data, with other and with restless fields", function()
   assert.is_true(judge(false, '{"id":1,"a":1,"b":2}'))
   assert.is_true(judge(false, '{"a":2,"created":1714557600}', '{"a":3,"created":1714557600}'))
end)

it("one changed or missing record counts only on another server", function()
   assert.is_nil(judge(true, '{"id":1,"a":2}'))
   assert.is_nil(judge(true))
   assert.is_false(judge(false, '{"id":1,"a":2}'))
   assert.is_false(judge(false))
   assert.is_false(judge(true, '{"id":1,"a":1,"created":1714557601}'))
end)

it("one equal record does not outweigh the others, but a field that names them does", function()
   assert.equal("suspect", verdict(shops("aaaaaa"), true, shops("bbbbba")))
   assert.is_false(verdict(shops("aaaaaa"), false, shops("bbbbba")))
   assert.is_true(verdict(shops("aaaaaa"), false, shops("aaabba")))
   assert.is_nil(verdict(shops("aaaaaa"), true, shops("aaabbb")))
   assert.is_nil(verdict(shops("aaaaaa", true), true, shops("bbbbbb", true)))
end)
