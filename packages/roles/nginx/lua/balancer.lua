--- Chooses the instance for each request: the one that is expected to answer soonest.
--
-- That is the time that the instance needs for requests of this route, and the wait until it begins. Both are learned
-- from answers.
--
-- A request is a table that lives as long as the request: `route` and `pool` are their names, `slots` is how many
-- requests each instance handles at once, if the route says so, `tried` has the ids of instances that have failed,
-- `is_doubtful` says whether any has failed other requests lately, `slow_ms` is the time of its path if that is slow,
-- and `now` is the present time in seconds.

local cells = require 'cells'
local health = require 'health'
local workload = require 'workload'

local M = {}

--- nginx counts whole milliseconds. No time is 0, as others are a part of it.
local SHORTEST_MS = 0.5
--- For routes without any answer yet.
local UNKNOWN_MS = 20
--- Part of the way from the known time to that of one answer.
local WEIGHT = 0.05
--- An instance that was slow gets no requests that could show that it no longer is. So its time is forgotten.
local FORGET_SECONDS = 15
--- A request that waits also delays those after it.
local WAIT_FACTOR = 3
--- What a request adds to the time of others when all slots are busy.
local BUSY_FACTOR = 0.5
--- Instances that are compared for a request. More would take nginx longer, and be hardly better.
local COMPARED_MAX = 8

--- Milliseconds by route: `all` for all instances, and `of` each one by its id.
local times = cells.kept(function(route)
  local shared = ngx.shared.hive_times
  return {
    all = cells.cell(shared, route),
    of = cells.lazy(function(id) return cells.cell(shared, route .. '|' .. id, FORGET_SECONDS) end)
  }
end)

--- Called when a worker starts.
function M.start_worker()
  math.randomseed(ngx.worker.pid())
  cells.start_worker()
  workload.start_worker()
end

--- Milliseconds that an instance needs for a request. One without answers is expected to be like the others.
local function expected_time(route, id, now)
  local known = times[route]
  return cells.get(known.of[id], now) or cells.get(known.all, now) or UNKNOWN_MS
end

--- Milliseconds until an instance begins with a new request: until one of its slots is free.
local function expected_wait(open, work, slots)
  return work / open * (open - slots + 1) / slots
end

--- The cost of sending the request to an instance; the lowest wins. @return also the time and the wait
function M.cost(request, instance)
  local id = instance.id
  local usual, open, work = expected_time(request.route, id, request.now), workload.load(id)
  local time, cost = request.slow_ms or usual, usual
  -- Slow paths have one time for all instances. The other requests show which of them are slower.
  if request.slow_ms then cost = time * usual / (cells.get(times[request.route].all, request.now) or usual) end
  if open == 0 then return cost, time, 0 end
  local slots = request.slots or workload.slots(id, request.now)
  if open < slots then return cost * (1 + BUSY_FACTOR * open / slots), time, 0 end
  local wait = expected_wait(open, work, slots)
  return cost + WAIT_FACTOR * wait, time, wait
end

--- @param most instances to compare; by default a few @return the instance, or nil when all have been tried
function M.pick(request, instances, most)
  local best, lowest
  local left = most or COMPARED_MAX
  -- Begins anywhere, so that equal instances get equally many requests.
  local first = math.random(0, math.max(0, #instances - 1))
  for at = 1, #instances do
    local instance = instances[(first + at) % #instances + 1]
    if not request.tried[instance.id] then
      local cost, time, wait = M.cost(request, instance)
      if request.is_doubtful then cost = cost * health.penalty(request.route, instance.id, request.now) end
      if not best or cost < lowest then best, lowest, request.time, request.wait = instance, cost, time, wait end
      left = left - 1
      if left == 0 then break end
    end
  end
  request.picked = best or false
  return best
end

--- The request is sent to an instance.
function M.started(request, instance)
  if request.picked ~= instance then request.time, request.wait = select(2, M.cost(request, instance)) end
  request.picked = false
  request.entry = workload.add(instance.id, math.ceil(request.time), request.entry)
end

--- @param known the time until now; false for none
local function learn(cell, ms, known, now)
  cells.set(cell, known and known + WEIGHT * (ms - known) or ms, now)
end

--- The instance has answered, or failed.
--
-- @param ms until a good answer came; nil or false for none
-- @param handling the part of that without the wait, if the instance reports it
function M.ended(request, instance, ms, handling)
  workload.remove(instance.id, request.entry, ms and request.now)
  if not ms or request.slow_ms then return end
  -- Otherwise the wait has the same part of the time as was expected.
  local time = handling and math.min(handling, ms) or ms * request.time / (request.time + request.wait)
  time = math.max(SHORTEST_MS, time)
  local known, now = times[request.route], request.now
  local own, all = known.of[instance.id], cells.get(known.all, now)
  learn(own, time, cells.get(own, now) or all, now)
  learn(known.all, time, all, now)
end

return M
