--- The options of `tidemill run` that begin with --http, for engine/observe/web/web.h.
local secrets = require "tidemill.api.secrets"
local tls = require "tidemill.api.tls"
local url = require "tidemill.api.url"

local M = {}

--- Read "127.0.0.1:8080", "[::1]:8080" or "8080". @return table? {address=, port=}, string? err
function M.address(text)
   local bare = text:gsub("^https?://(.-)/?$", "%1"):gsub("^:?(%d+)$", "localhost:%1")
   local split = url.split("http://" .. bare)
   local address, port = url.endpoint(split)
   if not address or split.path or port > 65535 then
      return nil, ("--http %s: write an IP address and a port, such as 127.0.0.1:8080")
         :format(url.without_password(text))
   end
   return { address = address, port = port, needs_tls = text:find("^https:") and true }
end

--- @return string? name, string? err
function M.host(text)
   if text:find("^[%w._-]+$") then return text end
   return nil, ("--http-host %s: write only the name, without http:// or a port")
      :format(url.without_password(text))
end

M.TLS_OPTIONS = {
   { "--http-certificate", "With --http: serve TLS with this certificate and its chain (PEM)." },
   { "--http-key", "The certificate's private key; secret:NAME reads it as mill.secret does." },
   { "--http-ca", "With TLS: clients need a certificate signed by one of these authorities." },
}

--- Read a path, or "secret:NAME".
---@return string? file as engine/pipeline/client/tls takes it, string? err
function M.file(text)
   local name = text:match("^secret:(.*)$")
   if name then text = secrets.text(secrets.new(name) or "") or "" end
   if tls.is_file(text) then return text end
   return nil, "the files of --http are given as a path, or as secret:NAME with a name of "
      .. "A-Z a-z 0-9 _"
end

local function what_needs_tls(options)
   return options.http_key and "--http-key" or options.http_ca and "--http-ca"
      or options.http and options.http.needs_tls and "--http https://"
end

--- Return a message if the --http options contradict each other. @return string?
function M.contradiction(options)
   if not options.http and options.http_host[1] then return "--http-host needs --http" end
   if options.http_certificate then
      return not options.http and "--http-certificate needs --http" or nil
   end
   local needs = what_needs_tls(options)
   return needs and needs .. " needs --http-certificate" or nil
end

--- What the engine needs to serve. @param options table of the command line
function M.settings(options)
   return {
      address = options.http.address, port = options.http.port,
      hosts = options.http_host[1] and table.concat(options.http_host, ","),
      certificate = options.http_certificate, key = options.http_key, ca = options.http_ca,
      page = require "tidemill.page",
   }
end

return M
