--- The text of a mail (RFC 5322, 2045 and 2047). It is ASCII in short lines, so each server takes
--- it, and no text of a row can add a header. Pure.
local mill = require("tidemill.connectors.lua.shipped").mill
local utf8 = require("tidemill.api.text").utf8

local M = {}

local WORD_BYTES = 39 -- with "Subject: ", an encoded word fits a line of 76 characters
local PLAIN_BYTES_MAX = 900
local LINE_BYTES = 75
local ADDRESS_BYTES_MAX = 254

--- The longest beginning of a text within a size that ends between characters.
---@param text string
---@param size integer
---@return string
local function head_of(text, size)
   local least = size - 3
   while size > least and text:find("^[\128-\191]", size + 1) do size = size - 1 end
   return text:sub(1, size)
end

--- Valid UTF-8 without control characters, but for tabs and line ends. "..." shows a cut.
---@param text string
---@param size integer the most bytes to keep
---@return string
function M.clean(text, size)
   if #text > size then text = head_of(text, size) .. "..." end
   local parts, at = {}, 1
   while true do
      local _, bad = utf8.len(text, at)
      parts[#parts + 1] = text:sub(at, bad and bad - 1)
      if not bad then break end
      at = bad + 1
   end
   return (table.concat(parts, "\u{FFFD}"):gsub("\r\n?", "\n")
      :gsub("[%z\1-\8\11-\31\127]", "\u{FFFD}"):gsub("\194[\128-\159]", "\u{FFFD}"))
end

---@param text string
---@return boolean
local function is_plain(text)
   return #text <= PLAIN_BYTES_MAX and not text:find("[^ -~]") and not text:find("=?", 1, true)
end

---@param text string
---@return string
local function encoded_words(text)
   local words = {}
   while text ~= "" do
      local head = head_of(text, WORD_BYTES)
      words[#words + 1] = "=?UTF-8?B?" .. mill.base64.encode(head) .. "?="
      text = text:sub(#head + 1)
   end
   return table.concat(words, "\r\n ")
end

---@class tidemill.Mailbox
---@field address string
---@field header string with the name

--- Read "ann@example.org" or "Ann <ann@example.org>".
---@param text any
---@return tidemill.Mailbox? mailbox nil if the text is neither
function M.mailbox(text)
   if type(text) ~= "string" or text:find("%c") or not utf8.len(text) then return nil end
   local name, address = text:match("^ *([^<>@]-) *<(.*)>$")
   address = address or text
   if #address > ADDRESS_BYTES_MAX or not address:find("^[%w.!#$%%&'*+/=?^_`{|}~-]+@[%w.-]+$") then
      return nil
   end
   if (name or "") == "" then return { address = address, header = address } end
   name = name:match('^"(.*)"$') or name
   name = is_plain(name) and '"' .. name:gsub('["\\]', "\\%0") .. '"' or encoded_words(name)
   return { address = address, header = ("%s <%s>"):format(name, address) }
end

---@param byte string
---@return string
local function escape(byte) return ("=%02X"):format(byte:byte()) end

--- Add a line of the body as quoted-printable.
---@param lines string[]
---@param line string
local function add_quoted(lines, line)
   line = line:gsub("[^ -<>-~]", escape):gsub(" $", escape)
   local at = 1
   while #line - at >= LINE_BYTES do
      local part = line:sub(at, at + LINE_BYTES - 1):gsub("=.?$", "")
      lines[#lines + 1], at = part .. "=", at + #part
   end
   lines[#lines + 1] = line:sub(at)
end

---@class tidemill.Mail
---@field from tidemill.Mailbox
---@field to tidemill.Mailbox[]
---@field id string the same in each attempt
---@field time_ms number
---@field subject string
---@field body string

---@param mail tidemill.Mail
---@return string text each line ends with CRLF
function M.write(mail)
   local to, subject = {}, mail.subject:gsub("%c+", " "):gsub("\226\128[\168\169]", " ")
   for i, mailbox in ipairs(mail.to) do to[i] = mailbox.header end
   local lines = {
      "Date: " .. mill.format_time(mail.time_ms, "%a, %d %b %Y %H:%M:%S +0000"),
      "From: " .. mail.from.header,
      "To: " .. table.concat(to, ",\r\n "),
      "Subject: " .. (is_plain(subject) and subject or encoded_words(subject)),
      ("Message-ID: <%s%s>"):format(mill.sha256(mail.id):sub(1, 32),
         mail.from.address:match("@.*")),
      "Auto-Submitted: auto-generated",
      "MIME-Version: 1.0",
      "Content-Type: text/plain; charset=utf-8",
      "Content-Transfer-Encoding: quoted-printable",
      "",
   }
   for line in (mail.body:gsub("\n$", "") .. "\n"):gmatch("([^\n]*)\n") do
      add_quoted(lines, line)
   end
   return table.concat(lines, "\r\n") .. "\r\n"
end

return M
