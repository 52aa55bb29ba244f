--- Checks the headers of a request: removes those by which a proxy describes it to an application, since a client can
-- make them up, and notices a request that has been here before.

local ffi = require 'ffi'
local base = require 'resty.core.base'
local taps = require 'taps'

local M = {}

local function set_of(names)
  local set = {}
  for name in names:gmatch('%S+') do set[name] = true end
  return set
end

--- nginx replaces these itself, and directives of a route may use what the client has sent.
local REPLACED = set_of('x-forwarded-for x-forwarded-host x-forwarded-proto x-real-ip')
--- What frameworks take for the client, host, scheme or path of a request. CGI takes `Proxy` for `HTTP_PROXY`.
local FORWARDING = [[forwarded|^x-original-|^x-real-|(client|connecting|remote)-?(ip|ipv6|addr)$|]] ..
  [[^(x-(host|http-host-override|originating-ip|rewrite-url|scheme|url-scheme)|front-end-https|cf-visitor|proxy)$]]
--- Others that nginx writes.
local WRITTEN = set_of('cdn-loop content-length content-type transfer-encoding x-request-id')
--- Each is a kind of its own.
local EXAMINED = set_of('cdn-loop upgrade x-hivemind-cluster x-hivemind-shadow')
--- Any other header of ours is removed, so that a new one cannot come from a client. Load tests are clients, and their
--- mark means nothing to a balancer.
local OWN, REPLAY = '^x%-hivemind%-', 'x-hivemind-replay'

local function kind_of(name)
  if EXAMINED[name] then return name end
  local hyphenated = name:gsub('_', '-')
  if hyphenated:find(OWN) and name ~= REPLAY then return 'disguised' end
  local is_forwarding = ngx.re.find(hyphenated, FORWARDING, 'jo')
  if hyphenated == name then return is_forwarding and not REPLACED[name] and 'forwarding' or 'plain' end
  return (is_forwarding or WRITTEN[hyphenated]) and 'disguised' or 'underscore'
end

--- Kinds by name, since clients mostly send the same few.
local kinds, count = {}, 0
local KINDS_MAX = 1000

local function learn_kind(name)
  if count == KINDS_MAX then kinds, count = {}, 0 end
  kinds[name], count = kind_of(name:lower()), count + 1
  return kinds[name]
end

--- How this balancer names itself in `CDN-Loop` (RFC 8586).
local own_name

function M.start(name)
  own_name = name
end

--- CGI and WSGI give an application `X_User` as they give it `X-User`. So it must not stand beside or for that one.
local function is_twin(name, headers, written)
  local hyphenated = name:gsub('_', '-')
  return rawget(headers, hyphenated) ~= nil or (written ~= nil and written[hyphenated])
end

local HEADERS_MAX = 128
local raw_headers, is_truncated = ffi.new('ngx_http_lua_ffi_table_elt_t[?]', HEADERS_MAX), ffi.new('int[1]')

--- Most requests have nothing to check. This calls what `ngx.req.get_headers` does, but copies no values.
local function has_only_plain_headers()
  local request = base.get_request()
  local length = ffi.C.ngx_http_lua_ffi_req_get_headers_count(request, 0, is_truncated)
  if length <= 0 or length > HEADERS_MAX then return false end
  if ffi.C.ngx_http_lua_ffi_req_get_headers(request, raw_headers, length, 1) ~= 0 then return false end
  for at = 0, length - 1 do
    local name = ffi.string(raw_headers[at].key.data, raw_headers[at].key.len)
    if (kinds[name] or learn_kind(name)) ~= 'plain' then return false end
  end
  return true
end

--- Called before each request, with sets of names in lower case, or nil for none.
--
-- @param kept forwarding headers that the route reads @param written headers that it sets
-- @return whether the request has been here before, whether it asks for a websocket, and whether another cluster has
-- marked it
function M.check(kept, written)
  if has_only_plain_headers() then return false, false end
  local headers, has_looped = ngx.req.get_headers(0), false
  for name, value in pairs(headers) do
    local kind = kinds[name] or learn_kind(name)
    if kind == 'cdn-loop' then
      has_looped = has_looped or
        (type(value) == 'table' and table.concat(value, ',') or value):find(own_name, 1, true) ~= nil
    elseif kind == 'x-hivemind-shadow' then
      has_looped = taps.check_copy(value) or has_looped
    elseif kind == 'disguised' or (kind == 'forwarding' and not (kept and kept[name])) or
      (kind == 'underscore' and is_twin(name, headers, written)) then
      ngx.req.clear_header(name)
    end
  end
  return has_looped, ngx.var.hive_upgrade:lower() == 'websocket', rawget(headers, 'x-hivemind-cluster') ~= nil
end

return M
