--- Interim answers of instances, such as `103 Early Hints` (RFC 9110 15.2).
--
-- nginx takes one for the final answer, and the real one for its body; only from 1.29 on does it know 103. So once a
-- route has had an interim answer, its requests pass a relay within nginx, which drops them. Other routes never pay for
-- that second hop.

local time = require 'resty.core.time'
local cells = require 'cells'
local connections = require 'connections'

local M = {}

local var, clock = ngx.var, time.monotonic_time

local RELAYED_SECONDS = 86400
--- The timeout of the route ends a silent request, by closing the connection to the relay.
local CONNECT_MS, SEND_MS, READ_MS = 3000, 3600 * 1000, 2 ^ 31 - 1
local PART_BYTES, HEAD_BYTES_MAX = 65536, 1048576
local SAFE_METHODS = { GET = true, HEAD = true }

local relayed = cells.kept(function(route)
  return cells.cell(ngx.shared.hive_failed, 'interim|' .. route, RELAYED_SECONDS)
end)

local function is_interim(status)
  return status < 200 and status ~= ngx.HTTP_SWITCHING_PROTOCOLS
end

local function can_relay(request)
  return not request.plan.direct and var.hive_upgrade == ''
end

--- balancer_by_lua. @return whether the request reaches its instances through the relay
function M.is_relayed(request)
  if request.attempts == 1 then
    request.is_relayed = cells.get(relayed[request.route], request.now) and can_relay(request)
  end
  return request.is_relayed
end

local function replace_answer(status, location)
  ngx.status, ngx.header['Location'] = status, location
  ngx.header['Content-Length'], ngx.header['Cache-Control'] = 0, 'no-store'
  ngx.req.set_method(ngx.HTTP_HEAD) -- So that nginx sends no body.
end

--- header_filter_by_lua, for a status below 200. The final answer is out of reach by now, so a client that may repeat
-- its request is asked to. Others of HTTP/1.1 find the final answer in what nginx takes for the body.
function M.notice(request)
  if not request or not request.instance or not is_interim(ngx.status) then return end
  cells.set(relayed[request.route], 1, clock())
  if SAFE_METHODS[ngx.req.get_method()] and can_relay(request) then
    replace_answer(ngx.HTTP_TEMPORARY_REDIRECT, '//' .. var.host .. var.hive_port .. var.request_uri)
  elseif ngx.req.http_version() ~= 1.1 then
    replace_answer(ngx.HTTP_BAD_GATEWAY)
  end
end

--- Each connection carries one request, so the relay need not know where a body ends.
local function closing(head)
  return (head:gsub('\n', '\nConnection: close\r\n', 1))
end

--- An instance may answer without reading the whole body, so this goes on after it has stopped reading.
local function pass_request(balancer, instance, part)
  local is_read = true
  while part do
    is_read = is_read and instance:send(part)
    part = balancer:receiveany(PART_BYTES)
  end
end

--- @return the head of the final answer, and what has come of its body; nil if the instance sends none
local function skip_interim(instance, route)
  local text = ''
  while #text < HEAD_BYTES_MAX do
    local _, head_end = text:find('\n\r?\n')
    if not head_end then
      local part = instance:receiveany(PART_BYTES)
      if not part then return nil end
      text = text .. part
    elseif is_interim(tonumber(text:match('^HTTP/1%.%d (%d%d%d)')) or ngx.HTTP_OK) then
      cells.set(relayed[route], 1, clock())
      text = text:sub(head_end + 1)
    else
      return closing(text)
    end
  end
end

local function pass_answer(instance, balancer, route)
  local part = skip_interim(instance, route)
  while part and balancer:send(part) do part = instance:receiveany(PART_BYTES) end
end

--- content_by_lua of the relay. It passes on a failure as the instance has shown it, by closing the connection.
function M.relay()
  local instance, route, head = connections.redeem(CONNECT_MS)
  if not instance then return ngx.exit(ngx.HTTP_CLOSE) end
  instance:settimeouts(CONNECT_MS, SEND_MS, READ_MS)
  local balancer = assert(ngx.req.socket(true))
  balancer:settimeouts(CONNECT_MS, SEND_MS, READ_MS)
  local sending = ngx.thread.spawn(pass_request, balancer, instance, closing(head))
  ngx.thread.wait(sending, ngx.thread.spawn(pass_answer, instance, balancer, route))
  return ngx.exit(ngx.HTTP_CLOSE)
end

return M
