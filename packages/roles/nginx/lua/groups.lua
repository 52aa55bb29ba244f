--- Divides the requests of a route between groups of instances by their weights, and counts how each group answers.
--
-- The pool of such a route has only the instances that get requests, each with its `group` and the `weight` of that.
-- A group is a list of instances like a pool, so costs and failures are compared within it: a group that fails as a
-- whole keeps its share, and its counts show how bad it is.

local cells = require 'cells'
local sticky = require 'sticky'
local waits = require 'waits'

local M = {}

local shared = ngx.shared.hive_groups
--- Counts that the role does not take expire.
local KEPT_SECONDS = 60

--- By `ROUTE|GROUP`, and by `errors` or the class of the time.
local counts = cells.kept(function(key)
  return cells.lazy(function(what) return cells.cell(shared, key .. '|' .. what, KEPT_SECONDS) end)
end)

--- The groups of a pool. They are kept in its list, which is replaced when it changes; each instance has its `peers`.
function M.of(route, instances)
  if instances.groups then return instances.groups end
  local groups, by_name = {}, {}
  for _, instance in ipairs(instances) do
    local name = instance.group
    if not by_name[name] then
      -- `place` tells it from the other groups, and does not change with each release as its name may.
      by_name[name] = { name = name, weight = instance.weight, key = route .. '|' .. name, place = route .. '#' .. #groups }
      groups[#groups + 1] = by_name[name]
    end
    table.insert(by_name[name], instance)
    instance.peers = by_name[name]
  end
  instances.groups = groups
  return groups
end

--- Between 0 and 1, and always the same for a client and a group.
local function chance_of(client, group)
  return (tonumber(ngx.md5(client .. ' ' .. group.name):sub(1, 8), 16) + 1) / 2 ^ 32
end

local function has_any(group, instances)
  for _, instance in ipairs(instances) do
    if instance.peers == group then return true end
  end
  return false
end

--- Weighted rendezvous hashing (Schindelhauer and Schomaker 2005): when a weight grows, clients move only to its group.
--
-- @param reachable the instances that have not just failed
-- @param client the address of one that must keep its group; nil for any group
function M.draw(route, instances, reachable, client)
  local groups = M.of(route, instances)
  if #groups < 2 then return groups[1] or instances end
  local best, highest
  for _, group in ipairs(groups) do
    local score = math.log(client and chance_of(client, group) or 1 - math.random()) / group.weight
    if (not best or score > highest) and (reachable == instances or has_any(group, reachable)) then
      best, highest = group, score
    end
  end
  return best
end

--- The instances of which one gets the first attempt of a request. A client with a cookie keeps its instance.
function M.choose(request, instances, reachable)
  local kind = request.plan.sticky
  local group = M.draw(request.route, instances, reachable, kind == 'address' and ngx.var.remote_addr or nil)
  local bound = kind == 'cookie' and sticky.instance(request, reachable)
  return bound and bound.peers or group
end

--- Counts an attempt. @param ms until the head of the answer
function M.count(group, status, ms, now)
  cells.add(counts[group.key][status >= 500 and 'errors' or waits.class_of(ms or 0)], 1, now)
end

--- Answers as `waits.take`, with counts by `ROUTE|GROUP|CLASS` and `ROUTE|GROUP|errors`.
function M.take()
  waits.take(shared)
end

return M
