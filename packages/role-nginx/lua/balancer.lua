--- Chooses the instance for each request: the one that is expected to answer soonest.
--
-- That is the time that the instance needs for requests of this route, and the wait until it begins. Both are learned
-- from answers.
--
-- A request is a table that lives as long as the request: `route` and `pool` are their names, `slots` is how many
-- requests each instance handles at once, if the route says so, `tried` has the ids of instances that have failed,
-- and `is_doubtful` says whether any has failed other requests lately.

local health = require 'health'
local workload = require 'workload'

local M = {}

--- Milliseconds by `ROUTE|ID`, and by `ROUTE` for all instances.
local times = ngx.shared.hive_times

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

--- The keys in `times` that this worker has used lately, by route and id.
local keys = {}

local function key_of(route, id)
  local known = keys[route] or {}
  local key = known[id]
  if key then return key end
  key = route .. '|' .. id
  keys[route], known[id] = known, key
  return key
end

--- Called when a worker starts.
function M.start_worker()
  math.randomseed(ngx.worker.pid())
  workload.start_worker()
  ngx.timer.every(FORGET_SECONDS, function() keys = {} end)
end

--- Milliseconds that an instance needs for a request. One without answers is expected to be like the others.
local function expected_time(route, id)
  return times:get(key_of(route, id)) or times:get(route) or UNKNOWN_MS
end

--- Milliseconds until an instance begins with a new request: until one of its slots is free.
local function expected_wait(open, work, slots)
  return work / open * (open - slots + 1) / slots
end

--- The cost of sending the request to an instance; the lowest wins. @return also the time and the wait
function M.cost(request, instance)
  local id = instance.id
  local time, open, work = expected_time(request.route, id), workload.load(id)
  if open == 0 then return time, time, 0 end
  local slots = request.slots or workload.slots(id)
  if open < slots then return time * (1 + BUSY_FACTOR * open / slots), time, 0 end
  local wait = expected_wait(open, work, slots)
  return time + WAIT_FACTOR * wait, time, wait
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
      local cost = M.cost(request, instance)
      if request.is_doubtful then cost = cost * health.penalty(request.route, instance.id, ngx.now()) end
      if not best or cost < lowest then best, lowest = instance, cost end
      left = left - 1
      if left == 0 then break end
    end
  end
  return best
end

--- The request is sent to an instance.
function M.started(request, instance)
  local _, time, wait = M.cost(request, instance)
  request.time, request.wait = time, wait
  request.entry = workload.add(instance.id, math.ceil(time))
end

--- @param known the time until now; nil for none
local function learn(key, ms, known, seconds)
  times:set(key, known and known + WEIGHT * (ms - known) or ms, seconds)
end

--- The instance has answered, or failed.
--
-- @param ms until a good answer came; nil or false for none
-- @param handling the part of that without the wait, if the instance reports it
function M.ended(request, instance, ms, handling)
  workload.remove(instance.id, request.entry, ms)
  if not ms then return end
  -- Otherwise the wait has the same part of the time as was expected.
  local time = handling and math.min(handling, ms) or ms * request.time / (request.time + request.wait)
  time = math.max(SHORTEST_MS, time)
  local route, key = request.route, key_of(request.route, instance.id)
  local all = times:get(route)
  learn(key, time, times:get(key) or all, FORGET_SECONDS)
  learn(route, time, all, 0)
end

return M
