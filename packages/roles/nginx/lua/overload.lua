--- Whether a route is overloaded here. Only then do its requests go to other clusters, and theirs are refused.
--
-- A route is slow for some seconds after its answers were measured to be. While it is, each request is judged by the
-- time that it would take: so the instances stay busy, only the excess leaves, and nothing has to be switched back.
-- Means are geometric, since a few long answers say nothing about the others.
-- The other clusters are probed every second. A request that one refuses tries one more balancer, and then waits here.

local balancer = require 'balancer'
local cells = require 'cells'
local groups = require 'groups'
local health = require 'health'
local instances = require 'instances'
local workload = require 'workload'

local M = {}

--- Times of the usual time: answers that are slow, and a request that is too much. Both get `MARGIN_MS` more.
local SLOW_FACTOR, LIMIT_FACTOR = 2, 3
local MARGIN_MS = 5
local SLOW_SECONDS = 10
--- Instances that answer nothing for so much longer than the limit are slow as well.
local SILENT_MS = 1000
local UNKNOWN_MS = 20
--- Part of the way from a mean to one answer. Slow answers hardly count as usual: other balancers may be their cause.
local WEIGHT, SLOW_WEIGHT = 0.1, 0.002

--- By route. `recent` is the time of all answers, and `usual` of those without a queue. `silent_since` is when the
-- first request after the last answer began, or 0.
local routes = cells.kept(function(route)
  local function cell(what, seconds) return cells.cell(ngx.shared.hive_times, route .. '#' .. what, seconds) end
  return {
    usual = cell('usual'), recent = cell('recent', SLOW_SECONDS), is_slow = cell('slow', SLOW_SECONDS),
    silent_since = cell('silent', SLOW_SECONDS)
  }
end)

--- Moves the mean in a cell towards an answer. @param known the mean until now; false for none
function M.learn(cell, known, ms, now, weight)
  local mean = known and known * (math.max(1, ms) / known) ^ (weight or WEIGHT) or math.max(1, ms)
  cells.set(cell, mean, now)
  return mean
end

--- A request is about to get an instance here.
function M.began(request)
  local cell, now = routes[request.route].silent_since, request.now
  if (cells.get(cell, now) or 0) == 0 then cells.set(cell, now, now) end
end

--- An attempt has ended. @param ms until a good answer came; false for none
function M.ended(request, ms)
  local known, now = routes[request.route], request.now
  cells.set(known.silent_since, 0, now)
  if not ms then return end
  local usual, recent = cells.get(known.usual, now), cells.get(known.recent, now)
  if not usual or request.entry.ahead == 0 or (recent and recent < usual) then
    local is_doubted = usual and recent and recent > usual and cells.get(known.is_slow, now)
    usual = M.learn(known.usual, usual, ms, now, is_doubted and SLOW_WEIGHT or WEIGHT / 2)
  end
  recent = M.learn(known.recent, recent or usual, ms, now)
  if recent > SLOW_FACTOR * usual + MARGIN_MS then cells.set(known.is_slow, 1, now) end
end

--- Milliseconds that an answer takes without a queue; false while there was none.
function M.usual_ms(request)
  return cells.get(routes[request.route].usual, request.now)
end

local function is_slow(known, limit_ms, now)
  local since = cells.get(known.silent_since, now) or 0
  if since > 0 and (now - since) * 1000 > limit_ms + SILENT_MS then
    cells.set(known.is_slow, 1, now)
    cells.set(known.silent_since, 0, now)
  end
  return cells.get(known.is_slow, now)
end

--- @return the milliseconds that a request would take, if that is over the limit; and the limit
function M.excess_ms(request)
  local route, now = request.route, request.now
  local limit_ms = LIMIT_FACTOR * (M.usual_ms(request) or UNKNOWN_MS) + MARGIN_MS
  if not is_slow(routes[route], limit_ms, now) then return nil end
  local available = instances.of(request.pool)
  if request.plan.grouped then available = groups.draw(route, available, available) end
  local best = balancer.pick(request, (health.admitted(route, available, now)))
  -- An idle instance gets the request whatever is known about it, and so shows when it is fast again.
  if not best or workload.open(best.id) == 0 then return nil end
  local ms = request.time + request.wait
  return ms > limit_ms and ms or nil, limit_ms
end

return M
