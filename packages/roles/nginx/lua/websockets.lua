--- Spreads the websockets of a route over its instances: a new one goes to the instance with the fewest, and each
-- second a few are closed at instances that have too many or have left the pool. Their clients connect again.
-- None is closed shortly after an instance has failed, nor are those that were opened before the route had `--spread`.

local ffi = require 'ffi'
local base = require 'resty.core.base'
local time = require 'resty.core.time'
local health = require 'health'
local instances = require 'instances'
local workload = require 'workload'

local M = {}

--- Lua has no call that ends another request. These are the beginnings of `ngx_http_request_t` and `ngx_connection_t`.
ffi.cdef [[
  typedef struct { void *data, *read, *write; int fd; } hive_connection_t;
  typedef struct { uint32_t signature; hive_connection_t *connection; } hive_request_t;
  int hive_shutdown(int fd, int how) __asm__("shutdown");
]]
local SHUT_RDWR = 2

--- One worker closes websockets of a route at a time.
local turns = ngx.shared.hive_failed
local PAUSE_SECONDS = 1
--- The part of the websockets of a route that is closed in a turn; one at least.
local CLOSED_PART = 0.02
--- An instance has too many beyond so many times the mean.
local TOLERANCE = 1.1

--- The requests of this worker by route: `{ pool, sockets }`, where `sockets` has the descriptor of each request.
local routes = {}
local is_spreading = false

local function key_of(route, instance)
  return route .. '|' .. instance.id
end

--- The instance with the fewest websockets of the route, unless it has just failed; nil when all have been tried.
function M.pick(request, available)
  local best, fewest
  local first = math.random(0, #available)
  for at = 1, #available do
    local instance = available[(first + at) % #available + 1]
    local open = workload.open(key_of(request.route, instance))
    if request.is_doubtful and health.penalty(request.route, instance.id, request.now) > 1 then open = math.huge end
    if not request.tried[instance.id] and (not best or open < fewest) then best, fewest = instance, open end
  end
  return best
end

--- Weights apply to new websockets, so instances are compared within their group.
-- @return by how many websockets each instance is over its part, by id; and how many all have
local function excess_of(route, available)
  local excess, total, sums, sizes = {}, 0, {}, {}
  for _, instance in ipairs(available) do
    local group, open = instance.group or '', workload.open(key_of(route, instance))
    excess[instance.id], total = open, total + open
    sums[group], sizes[group] = (sums[group] or 0) + open, (sizes[group] or 0) + 1
  end
  for _, instance in ipairs(available) do
    local group = instance.group or ''
    excess[instance.id] = excess[instance.id] - math.ceil(sums[group] / sizes[group] * TOLERANCE)
  end
  return excess, total
end

local function close_some(route, own)
  local now = time.monotonic_time()
  local available = health.admitted(route, instances.of(own.pool), now)
  if #available == 0 then return end
  -- One that refuses websockets has the fewest, and must not get the clients of the others.
  for _, instance in ipairs(available) do
    if health.has_failed_lately(route, instance.id, now) then return end
  end
  local excess, total = excess_of(route, available)
  local left, has_turn = math.max(1, math.floor(total * CLOSED_PART)), false
  for request, fd in pairs(own.sockets) do
    local id = request.instance.id
    if (excess[id] or 1) > 0 then
      has_turn = has_turn or turns:add('spread|' .. route, true, PAUSE_SECONDS * 0.9)
      if not has_turn or left == 0 then return end
      ffi.C.hive_shutdown(fd, SHUT_RDWR)
      own.sockets[request] = nil
      excess[id], left = excess[id] and excess[id] - 1, left - 1
    end
  end
end

--- It sleeps, since a worker of an earlier configuration starts no timers, and has the oldest websockets.
local function spread()
  while next(routes) do
    ngx.sleep(PAUSE_SECONDS)
    for route, own in pairs(routes) do
      if next(own.sockets) then close_some(route, own) else routes[route] = nil end
    end
  end
  is_spreading = false
end

--- The present request is sent to `request.instance`.
function M.opened(request)
  local own = routes[request.route] or { pool = request.pool, sockets = {} }
  routes[request.route] = own
  own.sockets[request] = ffi.cast('hive_request_t *', base.get_request()).connection.fd
  request.websocket = workload.add(key_of(request.route, request.instance), 0)
  is_spreading = is_spreading or ngx.timer.at(0, spread) ~= nil
end

function M.closed(request)
  local own = routes[request.route]
  if own then own.sockets[request] = nil end
  workload.remove(key_of(request.route, request.instance), request.websocket)
  request.websocket = nil
end

return M
