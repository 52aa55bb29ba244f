--- Lets requests wait while the instances of their route are being replaced.
--
-- A request waits only while its pool is empty, and the route has `hold`. One that finds no place, or has waited for too
-- long, goes on to the balancer, which answers as for any route without instances.

local time = require 'resty.core.time'
local instances = require 'instances'

local M = {}

local var, clock = ngx.var, time.monotonic_time

--- For each worker, which must keep most of its connections for other routes.
local OF_ROUTE_MAX, TOTAL_MAX = 1000, 2000
local POLL_SECONDS = 0.05
--- Between two requests that go on. All at once would overflow the listen queue of a program that has just started.
local PACE_SECONDS = 0.002

local by_route, total = {}, 0

local function must_wait(pool)
  return #instances.of(pool) == 0 and instances.is_held(pool)
end

--- Gives the place of a request back. Its end also calls this, because nginx may end it while it sleeps.
function M.leave(request)
  local route = request.held_at
  if not route then return end
  request.held_at, total = false, total - 1
  by_route[route] = by_route[route] > 1 and by_route[route] - 1 or nil
end

local function wait(request, seconds)
  local route, pool = request.route, request.pool
  local ahead, deadline = by_route[route] or 0, clock() + seconds
  if ahead >= OF_ROUTE_MAX or total >= TOTAL_MAX then return end
  request.held_at, by_route[route], total = route, ahead + 1, total + 1
  repeat ngx.sleep(POLL_SECONDS) until not must_wait(pool) or clock() >= deadline
  if ahead > 0 and #instances.of(pool) > 0 then ngx.sleep(ahead * PACE_SECONDS) end
  M.leave(request)
end

--- access_by_lua: the request has passed limits, networks and passwords.
-- @param seconds its longest wait @param is_buffered whether nginx reads a body before it chooses an instance
function M.admit(request, seconds, is_buffered)
  if request.status then return end
  -- The instances may go during an upload. Some versions of the module refuse a body of HTTP/2 that has no length.
  if is_buffered and (var.http_content_length or var.http_transfer_encoding) then ngx.req.read_body() end
  local available = instances.of(request.pool)
  -- Another worker may empty the pool before the balancer runs. These instances stop only a while after that.
  request.last_instances = #available > 0 and available
  if not request.last_instances and must_wait(request.pool) then wait(request, seconds) end
end

return M
