--- Checks the headers of a request: removes those by which a proxy describes it to an application, since a client can
-- make them up, and refuses a request that has been here before.

local error_page = require 'error_page'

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

local function kind_of(name)
  if name == 'cdn-loop' then return 'loop' end
  local hyphenated = name:gsub('_', '-')
  local is_forwarding = ngx.re.find(hyphenated, FORWARDING, 'jo')
  if hyphenated == name then return is_forwarding and not REPLACED[name] and 'forwarding' or 'plain' end
  return (is_forwarding or WRITTEN[hyphenated]) and 'disguised' or 'underscore'
end

--- Kinds by name, since clients mostly send the same few.
local kinds, count = {}, 0
local KINDS_MAX = 1000

local function learn_kind(name)
  if count == KINDS_MAX then kinds, count = {}, 0 end
  kinds[name], count = kind_of(name), count + 1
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

--- Called before each request, with sets of names in lower case, or nil for none.
-- @param kept forwarding headers that the route reads @param written headers that it sets
function M.check(kept, written)
  local headers = ngx.req.get_headers(0)
  for name, value in pairs(headers) do
    local kind = kinds[name] or learn_kind(name)
    if kind == 'loop' then
      local names = type(value) == 'table' and table.concat(value, ',') or value
      if names:find(own_name, 1, true) then return error_page.looped() end
    elseif kind == 'disguised' or (kind == 'forwarding' and not (kept and kept[name])) or
      (kind == 'underscore' and is_twin(name, headers, written)) then
      ngx.req.clear_header(name)
    end
  end
end

return M
