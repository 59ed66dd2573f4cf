--- mill.sha256 and mill.hmac (engine/pipeline/format/text/digests.c). Both give hexadecimal digits.
local abi = require "tidemill.abi"
local calls = require "tidemill.api.text.calls"
local options = require "tidemill.api.options"
local secrets = require "tidemill.api.secrets"
local ffi, C = abi.ffi, abi.C

local type, refuse = type, calls.refuse

local M = {}

local DIGITS = 64
local digits = ffi.new("char[?]", DIGITS) -- read right after the call that fills it
local is_loaded = false

local function load_library(name)
   is_loaded = C.mill_digests_load(calls.buffer)
   if not is_loaded then options.fail("%s: %s", name, calls.result(name)) end
end

function M.sha256(s)
   if type(s) ~= "string" then refuse("mill.sha256", "the text", s) end
   if not is_loaded then load_library("mill.sha256") end
   C.mill_sha256(s, #s, digits)
   return (ffi.string(digits, DIGITS))
end

local keys = setmetatable({}, { __mode = "k" })

--- @return function? nil if a secret has no value
local function make_signer(key, has_secrets)
   if not is_loaded then load_library("mill.hmac") end
   local hmac = C.mill_hmac_create(key, #key, has_secrets, calls.buffer)
   if hmac == nil then return nil end
   hmac = ffi.gc(hmac, C.mill_hmac_destroy)
   local function sign(s)
      if type(s) ~= "string" then refuse("mill.hmac", "the text", s) end
      C.mill_hmac_sign(hmac, s, #s, digits)
      return (ffi.string(digits, DIGITS))
   end
   keys[sign] = key
   return sign
end

--- The key that a function of mill.hmac was made with; of a secret, only its name.
---@param f function
---@return string?
function M.key_of(f) return keys[f] end

local signer_of_text = calls.cached(make_signer)

--- Without the value of its secret a script still loads, since lint and explain do not need it.
--- Commands that run the script refuse it if spec.missing_secret is set.
local function signer_of_secret(spec, key)
   if spec.is_running then -- a record must not be able to name a secret
      options.fail("mill.hmac: give it the secret once, above the operator: "
         .. "local sign = mill.hmac(secret)")
   elseif key:find("%z") then
      options.fail("mill.hmac: a key with a secret cannot contain a NUL byte")
   end
   spec.signing_secret = spec.signing_secret or key:match("%${secret:([%w_]+)}")
   local signer = make_signer(key, true)
   if signer then return signer end
   if spec.is_tested or spec.is_offline then return make_signer(key, false) end
   local reason = calls.result("mill.hmac")
   spec.missing_secret = spec.missing_secret or options.where() .. reason
   return function() options.fail("%s", reason) end
end

--- mill.hmac: a function that gives the HMAC-SHA-256 of a text.
---@param spec table of the script: compile/script.lua
---@param key string|userdata a text or a secret
function M.hmac(spec, key, more)
   if more ~= nil then
      options.fail("mill.hmac: takes only the key, and gives a function: "
         .. "local sign = mill.hmac(key), then sign(text)")
   end
   if type(key) == "string" then return (signer_of_text(key, false)) end
   if not secrets.text(key) then
      options.fail("mill.hmac: the key must be a mill.secret or a string, not %s", type(key))
   end
   return (signer_of_secret(spec, secrets.text(key)))
end

return M
