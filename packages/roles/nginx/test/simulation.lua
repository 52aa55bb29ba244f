--- Sends the same simulated requests through the balancer, and to the instance with the fewest open ones.
--
-- It needs no time, as it jumps from one event to the next.

local balancer = require 'balancer'

--- Mean milliseconds and part of the requests, by route.
local ROUTES = {
  { name = 'read', ms = 5, part = 0.6 }, { name = 'write', ms = 20, part = 0.395 },
  { name = 'report', ms = 300, part = 0.005 }
}
local SPEEDS = { 1.5, 1, 1, 0.5 }

--- What the balancer is compared with.
local function fewest_open()
  local open = {}
  return {
    pick = function(_, instances)
      local first, best = math.random(#instances), nil
      for at = 1, #instances do
        local instance = instances[(first + at) % #instances + 1]
        if not best or (open[instance.id] or 0) < (open[best.id] or 0) then best = instance end
      end
      return best
    end,
    started = function(_, instance) open[instance.id] = (open[instance.id] or 0) + 1 end,
    ended = function(_, instance) open[instance.id] = open[instance.id] - 1 end
  }
end

local function exponential(mean)
  return -mean * math.log(1 - math.random())
end

local function random_route()
  local random = math.random()
  for _, route in ipairs(ROUTES) do
    random = random - route.part
    if random < 0 then return route end
  end
  return ROUTES[1]
end

--- Requests in the order in which they come. @param load part of the time in which slots are busy
local function arrivals(count, slots, load)
  local mean, speed = 0, 0
  for _, route in ipairs(ROUTES) do mean = mean + route.part * route.ms end
  for _, one in ipairs(SPEEDS) do speed = speed + one end
  local requests, now = {}, 0
  for at = 1, count do
    now = now + exponential(mean / speed / slots / load)
    local route = random_route()
    requests[at] = { at = now, route = route.name, ms = route.ms * (0.5 + exponential(0.5)) }
  end
  return requests
end

--- Handles a request in the slot that is free first. @return when it is done
local function handle(instance, request)
  local slots, slot = instance.slots, 1
  for other = 2, #slots do if slots[other] < slots[slot] then slot = other end end
  slots[slot] = math.max(request.at, slots[slot]) + request.ms / instance.speed
  return slots[slot]
end

--- @return median and 99th percentile of the times until the answer
local function run(policy, requests, slots, name)
  local instances, open, times = {}, {}, {}
  for at, speed in ipairs(SPEEDS) do
    instances[at] = { id = name .. at, speed = speed, slots = {} }
    for slot = 1, slots do instances[at].slots[slot] = 0 end
  end
  for _, arrival in ipairs(requests) do
    while open[1] and open[1].done <= arrival.at do
      local ended = table.remove(open, 1)
      policy.ended(ended, ended.instance, ended.done - ended.at)
    end
    local request = { at = arrival.at, now = arrival.at / 1000, route = name .. arrival.route, tried = {} }
    request.instance = policy.pick(request, instances)
    policy.started(request, request.instance)
    request.done = handle(request.instance, arrival)
    local place = #open + 1
    while place > 1 and open[place - 1].done > request.done do place = place - 1 end
    table.insert(open, place, request)
    times[#times + 1] = request.done - request.at
  end
  table.sort(times)
  return { p50 = times[math.ceil(#times * 0.5)], p99 = times[math.ceil(#times * 0.99)] }
end

--- @return times with the balancer, as parts of those without it
return function(slots, load, seed)
  math.randomseed(seed)
  local requests = arrivals(15000, slots, load)
  local name = slots .. '-' .. load .. '-' .. seed .. '-'
  local ours, others = run(balancer, requests, slots, name), run(fewest_open(), requests, slots, name)
  return { p50 = ours.p50 / others.p50, p99 = ours.p99 / others.p99 }
end
