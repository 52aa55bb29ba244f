--- Sends simulated requests to instances of which some fail, as `proxy.lua` does. It needs no time.

local health = require 'health'

local function pick(route, admitted, now)
  local best, lowest
  for _, instance in ipairs(admitted) do
    local cost = instance.cost * (1 + math.random() / 10) * health.penalty(route, instance.id, now)
    if not best or cost < lowest then best, lowest = instance, cost end
  end
  return best
end

local runs = 0

--- @param status_of `(at, seconds)`: how the instance of a number answers @return counts, also for each instance
return function(count, per_second, seconds, status_of)
  runs = runs + 1
  math.randomseed(runs)
  local route, instances = 'route' .. runs, {}
  local result = { failed = 0, requests = per_second * seconds, most_ejected = 0, last_second = {} }
  for at = 1, count do
    instances[at] = { id = 'i' .. at, at = at, cost = at == 1 and 0.97 or 1 }
    result.last_second[at] = 0
  end
  for number = 1, result.requests do
    local now = 1000 + number / per_second
    local probed = health.probe(route, instances, true, now)
    local instance = probed or pick(route, health.admitted(route, instances, now), now)
    local status = status_of(instance.at, now - 1000)
    if status ~= 200 then result.failed = result.failed + 1 end
    if probed then
      health.probed(route, instance.id, status ~= 200 and status, now)
    elseif status ~= 200 then
      health.failed(route, instance.id, status, instances, now)
    else
      health.answered(route, instance.id, now)
    end
    result.most_ejected = math.max(result.most_ejected, #health.ejected(route, instances, now))
    if number > result.requests - per_second then result.last_second[instance.at] = result.last_second[instance.at] + 1 end
  end
  return result
end
