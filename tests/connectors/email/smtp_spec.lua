-- Goal: replies that a good server never gives. Method: lists of lines.
local half = require "half"
local smtp = require "tidemill.connectors.email.smtp"

local function failure(lines)
   local socket = { write = function() end, line = function() return table.remove(lines, 1) end }
   return half.failure(smtp.connect, { hello = "h", user = "u", password = "sesame" },
      { tcp = function() return socket end, fail = function(text) error("final: " .. text, 0) end })
end

it("only 4xx is worth waiting for", function()
   assert.matches("^the server does not take .*421 a b%?", failure { "421-a", "421 b\27" })
   assert.matches("^final: .*554", failure { "554" })
   assert.matches("^final: .*not speak SMTP", failure { "* OK IMAP" })
end)

it("a login that the server quotes is hidden", function()
   assert.matches("535 bad %*%*%*$",
      failure { "220", "250-h", "250 auth plain", "535 bad AHUAc2VzYW1l" })
end)
