--- Simulated requests of one route, of which one in 200 takes 60 times as long, through one or more balancers.
--
-- It needs no time, as it jumps from one event to the next. Balancers know the instances by different keys in shared
-- memory, and so nothing of each other's requests.

local balancer = require 'balancer'
local slow_paths = require 'slow_paths'

local FAST_MS, SLOW_FACTOR = 10, 60
local FAST, SLOW = 'GET /items/*', 'GET /reports/*'
--- The instance with the number `lagging` needs so many times as long for everything.
local LAG = 10
local WARM_MS = 30000
local runs = 0

local function exponential(mean)
  return -mean * math.log(1 - math.random())
end

local function arrivals(case)
  local mean = FAST_MS * (1 + case.slow_part * (SLOW_FACTOR - 1))
  local requests, now = {}, 0
  while now < WARM_MS + case.seconds * 1000 do
    now = now + exponential(mean / case.instances / case.slots / case.load)
    local is_slow = math.random() < case.slow_part
    requests[#requests + 1] = {
      at = now, name = is_slow and SLOW or FAST, via = math.random(case.balancers),
      ms = FAST_MS * (is_slow and SLOW_FACTOR or 1) * (0.5 + exponential(0.5))
    }
  end
  return requests
end

--- Handles a request in the slot that is free first. @return when it is done
local function handle(slots, arrival)
  local slot = 1
  for other = 2, #slots do if slots[other] < slots[slot] then slot = other end end
  slots[slot] = math.max(arrival.at, slots[slot]) + arrival.ms * (slots.lag or 1)
  return slots[slot]
end

--- The instances as each balancer knows them. Only their ids in shared memory differ, so they are hashed without that.
local function balancers_of(case, learns)
  runs = runs + 1
  local all, servers = {}, {}
  for via = 1, case.balancers do
    local name = runs .. '-' .. via
    all[via] = { plan = { route = name, learns = learns and 60 or nil }, instances = {} }
    for at = 1, case.instances do
      servers[at] = servers[at] or { lag = at == case.lagging and LAG or nil }
      for slot = 1, case.slots do servers[at][slot] = 0 end
      all[via].instances[at] = { id = name .. '|' .. at, slots = servers[at], number = at }
    end
  end
  return all
end

local function start(arrival, via)
  local request = { arrival = arrival, plan = via.plan, route = via.plan.route, tried = {}, now = arrival.at / 1000 }
  if via.plan.learns then slow_paths.classify(request, arrival.name) end
  request.instance = (request.situation and slow_paths or balancer).pick(request, via.instances)
  balancer.started(request, request.instance)
  request.started_at, request.done = request.now, handle(request.instance.slots, arrival)
  return request
end

local function finish(request)
  local ms = request.done - request.arrival.at
  request.now = request.done / 1000
  balancer.ended(request, request.instance, ms)
  if request.plan.learns then slow_paths.answered(request, request.instance, ms, nil, request.arrival.name) end
end

local function quantile(times, part)
  table.sort(times)
  return times[math.ceil(#times * part)]
end

local function run(case, requests, learns)
  local balancers, open, merge_at = balancers_of(case, learns), {}, 0
  local times, slow_at, named = { [FAST] = {}, [SLOW] = {} }, {}, {}
  for at = 1, case.instances do slow_at[at] = 0 end
  for _, arrival in ipairs(requests) do
    while open[1] and open[1].done <= arrival.at do finish(table.remove(open, 1)) end
    if arrival.at >= merge_at then
      merge_at = arrival.at + 1000
      slow_paths.merge_all(arrival.at / 1000)
    end
    local request, place = start(arrival, balancers[arrival.via]), #open + 1
    while place > 1 and open[place - 1].done > request.done do place = place - 1 end
    table.insert(open, place, request)
    if request.slow_ms then named[arrival.name] = true end
    if arrival.at >= WARM_MS then
      table.insert(times[arrival.name], request.done - arrival.at)
      if arrival.name == SLOW then slow_at[request.instance.number] = slow_at[request.instance.number] + 1 end
    end
  end
  table.sort(slow_at, function(one, other) return one > other end)
  return {
    p50 = quantile(times[FAST], 0.5), p99 = quantile(times[FAST], 0.99), slowP50 = quantile(times[SLOW], 0.5),
    slowP99 = quantile(times[SLOW], 0.99), slowAt = slow_at, named = named
  }
end

local DEFAULTS = { instances = 4, slots = 1, load = 0.7, balancers = 1, slow_part = 1 / 200, seconds = 200, seed = 1 }

--- @return `{ apart, off }`: times in milliseconds, the slow requests of each instance, and the names that were slow
return function(case)
  setmetatable(case, { __index = DEFAULTS })
  math.randomseed(case.seed)
  local md5, requests = ngx.md5, arrivals(case)
  ngx.md5 = function(id) return md5(id:match('%d+$')) end
  local result = { apart = run(case, requests, true), off = run(case, requests, false) }
  ngx.md5 = md5
  return result
end
