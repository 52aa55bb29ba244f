--- Decides whether the slow requests of a route are kept to some of its instances, and to which. Pure.
--
-- It is size-interval task assignment (Harchol-Balter, Crovella and Murta 1999) with two sizes, where a request may
-- still go to the other side rather than wait very long.

local M = {}

local INSTANCES_MIN = 3
--- Slow requests get no further instance for less than this part of one.
local ROUNDED_DOWN = 0.3
--- The other requests keep at least this part of the instances that their share of the work amounts to.
local OTHERS_KEEP = 0.8

--- A slow request waits up to so many times its own time.
local SLOW_PATIENCE = 2
--- Another one risks to meet a slow request of another balancer. So it waits up to this part of the time of that, but
--- not longer than so many times its own.
local OTHERS_PART, OTHERS_PATIENCE = 1 / 6, 10

--- @param route `{ is_sticky, is_side_by_side, is_given_up, holds_up, share }`; `share` of the work is slow
-- @return why all requests are treated alike; nil if they are not
function M.obstacle(route)
  if route.is_sticky then return 'sticky' end
  if route.is_side_by_side then return 'side-by-side' end
  if route.is_given_up then return 'given-up' end
  if not route.holds_up then return 'no-waits' end
end

--- @return how many of so many instances get the slow requests, and no others; if 0, also why
function M.decide(route, instances)
  local obstacle = M.obstacle(route)
  if obstacle then return 0, obstacle end
  local needed = math.max(1, math.ceil(instances * route.share - ROUNDED_DOWN))
  local spare = instances - math.max(1, math.ceil(instances * (1 - route.share) * OTHERS_KEEP))
  if instances < INSTANCES_MIN or spare < 1 then return 0, 'too-few' end
  return math.min(needed, spare)
end

--- Divides instances by a hash of their ids. So all balancers and routes choose the same ones, as far as their numbers
--- are equal, and an instance that comes or goes moves at most one other.
--
-- @return those for slow requests, and the others
function M.divide(instances, count)
  local sorted, hashes = {}, {}
  for at, instance in ipairs(instances) do sorted[at], hashes[instance] = instance, ngx.md5(instance.id) end
  table.sort(sorted, function(one, other) return hashes[one] < hashes[other] end)
  local slow, others = { side = 'slow' }, { side = 'others' }
  for at, instance in ipairs(sorted) do table.insert(at <= count and slow or others, instance) end
  return slow, others
end

--- How many milliseconds longer a slow request waits on its own side. That must not make it time out.
--
-- @param share of the work that is slow. If that is nearly all, as with pages among small files, the other side is
-- mostly idle, and slow requests cannot do without it.
function M.slow_patience(own_ms, timeout_ms, share)
  local factor = SLOW_PATIENCE * math.min(1, 2 * (1 - share))
  return math.max(0, math.min(factor * own_ms, timeout_ms / 2 - own_ms))
end

--- The same for another request. @param slow_ms the mean time of the slow ones
function M.others_patience(own_ms, slow_ms)
  return math.min(OTHERS_PART * slow_ms, OTHERS_PATIENCE * own_ms)
end

return M
