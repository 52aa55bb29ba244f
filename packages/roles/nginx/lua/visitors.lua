--- Requests that another cluster has sent here. Each is handled as one of its client, or refused before an instance
-- has seen it, with status 421: then the sender may repeat it whatever its method (RFC 9110 15.5.20).
--
-- `$hive_visit` is empty for the request of a client, `again` after an internal redirect, the kind of a valid mark, or
-- `!` and why a request is refused. Only requests with an empty one are ever sent on, so none goes in a circle.

local cjson = require 'cjson.safe'
local ffi = require 'ffi'
local instances = require 'instances'
local marks = require 'marks'
local overload = require 'overload'
local proxy = require 'proxy'

ffi.cdef 'int hive_inet_pton(int family, const char *text, void *address) __asm__("inet_pton");'

local M = {}

local var = ngx.var

local MISDIRECTED = 421
local AF_INET, AF_INET6 = 2, 10
local address = ffi.new('unsigned char[16]')
--- Visitors alone keep a route at its limit. At so many times of it, other clusters are told not to try.
local OVERLOADED_FACTOR = 2

local function is_refused(visit)
  return visit:sub(1, 1) == '!'
end

--- set_by_lua, before the redirect to HTTPS. It must not read `$remote_addr`, which nginx would keep.
-- @return `$hive_visit`
function M.check()
  if ngx.req.is_internal() then return is_refused(var.hive_visit or '') and var.hive_visit or 'again' end
  if not var.http_x_hivemind_cluster then return '' end
  var.hive_scheme = 'https' -- A refusal must not become a redirect.
  local mark = marks.of_request()
  local fault = type(mark) ~= 'string' and 'secret' or marks.fault(mark)
  if fault then return '!' .. fault end
  local fields = marks.fields(mark)
  -- nginx replaces the address only once, and has done so for a trusted proxy.
  if var.hive_is_trusted == '1' and var.remote_addr ~= fields.client then return '!proxy' end
  var.hive_scheme = fields.scheme
  return fields.kind
end

--- Ends the request without a trace in the figures of its route.
function M.refuse(reason)
  var.hive_visit = '!' .. reason
  return ngx.exec('@hive_visitor')
end

local function binary_of(text)
  local is_ipv6 = text:find(':', 1, true)
  ffi.C.hive_inet_pton(is_ipv6 and AF_INET6 or AF_INET, text, address)
  return (ffi.string(address, is_ipv6 and 16 or 4))
end

--- rewrite_by_lua, before limits and the cache. After that nginx takes the address from the mark, so no false one passes.
-- @return the address of a visitor's client as `$binary_remote_addr` will have it
function M.admit()
  local request, visit = proxy.request(), var.hive_visit
  request.journey = false
  if visit == '' or visit == 'again' then return nil end
  if visit == 'probe' or is_refused(visit) then return ngx.exec('@hive_visitor') end
  if #instances.of(request.pool) == 0 then return M.refuse('outage') end
  if visit == 'overload' and overload.excess_ms(request) then return M.refuse('overload') end
  local fields = marks.fields(marks.of_request())
  var.hive_id = fields.id
  return binary_of(fields.client)
end

--- Answers a probe with what a request would meet, or refuses a request.
function M.answer()
  local request, visit = proxy.request(), var.hive_visit
  local answer = { refused = visit:sub(2) }
  if visit == 'probe' then
    local ms, limit_ms = overload.excess_ms(request)
    answer = {
      cluster = ngx.shared.hive_clusters:get('cluster'), instances = #instances.of(request.pool),
      ms = ms or overload.usual_ms(request) or 0, isOverloaded = ms ~= nil and ms > OVERLOADED_FACTOR * limit_ms
    }
  end
  request.route = ''
  if request.tapped and not request.tapped.path then request.tapped = false end
  ngx.req.discard_body()
  local text = cjson.encode(answer)
  ngx.status = visit == 'probe' and ngx.HTTP_OK or MISDIRECTED
  ngx.header['Content-Type'], ngx.header['Content-Length'] = 'application/json', #text
  ngx.header['Cache-Control'], ngx.header['X-Hivemind-Refused'] = 'no-store', answer.refused
  ngx.print(text)
end

return M
