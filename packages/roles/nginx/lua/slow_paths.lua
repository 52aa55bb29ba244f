--- Finds the slow paths of each route, and keeps their requests apart while they hold up the others.
--
-- `path_record.lua` judges the answers, and `separation.lua` decides. Most requests are only counted: a path is read
-- for long answers, for a sample of the others, and for all requests of a route whose slow ones hold up others.
-- Retries go to either side.

local cjson = require 'cjson.safe'
local time = require 'resty.core.time'
local balancer = require 'balancer'
local cells = require 'cells'
local groups = require 'groups'
local health = require 'health'
local instances = require 'instances'
local path_names = require 'path_names'
local path_record = require 'path_record'
local separation = require 'separation'

local M = {}

--- Records by `ROUTE`, medians by `ROUTE|usual`, and by `ID|long` when an instance has sent its last long answer.
local shared = ngx.shared.hive_slow_paths
local KEPT_SECONDS = 3600
local MERGE_SECONDS = 1

--- An answer is long from so many times the median of its route, and so many milliseconds.
local LONG_FACTOR, LONG_MS_MIN = 8, 50
--- By which one answer moves the median.
local MEDIAN_STEP = 1.05
local SHORTEST_MS = 0.5
--- A worker samples all short answers of a route up to so many in a second, and of more at least one in so many.
local SAMPLES, STRIDE_MAX = 100, 16
--- So many later requests must be answered during a long one. A single one may only have been read sooner.
local PASSING_MIN = 2

local function long_ms_of(usual_ms)
  return math.max(LONG_MS_MIN, LONG_FACTOR * (usual_ms or math.huge))
end

local function read(name)
  local text = shared:get(name)
  return text and cjson.decode(text) or false
end

--- What `separation` decides by, with the `slow` paths and their mean time; false for a route without any.
local function situation_of(plan, record, long_ms, now)
  if not record then return false end
  local slow, requests, work = path_record.slow(record, long_ms)
  return next(slow) ~= nil and {
    slow = slow, slow_ms = requests > 0 and work / requests or long_ms, share = record.share,
    is_sticky = plan.sticky ~= nil, holds_up = path_record.holds_up(record, now),
    is_given_up = path_record.is_given_up(record, now),
    is_side_by_side = (plan.slots or 1) > 1 or path_record.is_side_by_side(record)
  }
end

--- What this worker knows about the routes that have had requests lately, by name.
local routes = {}

local function adopt(route, record, now)
  route.record, route.long_ms = record, long_ms_of(cells.get(route.usual, now))
  local situation = situation_of(route.plan, record, route.long_ms, now)
  route.situation = situation and not separation.obstacle(situation) and situation
end

local function add_route(plan, now)
  local usual = cells.cell(shared, plan.route .. '|usual', KEPT_SECONDS)
  local route = { plan = plan, usual = usual, tally = path_record.tally(), stride = 1, until_sample = 1 }
  adopt(route, read(plan.route), now)
  routes[plan.route] = route
  return route
end

--- A route without long answers has no record. If another worker is merging, the tally waits for the next turn.
local function merge(name, route, now)
  local tally, lock = route.tally, name .. '|lock'
  if not shared:add(lock, true, MERGE_SECONDS) then return end
  local record = read(name) or (tally.size > 0 and path_record.new(now))
  if record then
    path_record.merge(record, tally, cells.get(route.usual, now) or SHORTEST_MS, route.long_ms, now)
    if next(record.paths) then shared:set(name, cjson.encode(record), KEPT_SECONDS) else shared:delete(name) end
  end
  shared:delete(lock)
  route.tally, route.stride = path_record.tally(), math.min(STRIDE_MAX, math.ceil(tally.requests / SAMPLES))
  adopt(route, record, now)
end

function M.merge_all(now)
  for name, route in pairs(routes) do
    if route.tally.requests > 0 then merge(name, route, now) else routes[name] = nil end
  end
end

function M.start_worker()
  ngx.timer.every(MERGE_SECONDS, function() M.merge_all(time.monotonic_time()) end)
end

local function present_name()
  return path_names.of(ngx.req.get_method(), ngx.var.request_uri or '/')
end

--- The instances for slow requests, and the others; nil if they are not divided. They are kept in their list.
local function sides_of(situation, available)
  local count = separation.decide(situation, #available)
  if count == 0 then return nil end
  available.sides = available.sides or {}
  available.sides[count] = available.sides[count] or { separation.divide(available, count) }
  return available.sides[count][1], available.sides[count][2]
end

local function is_any_suspect(request, side)
  for _, instance in ipairs(side) do
    if health.has_failed_lately(request.route, instance.id, request.now) then return true end
  end
  return false
end

--- Before the first attempt of a request: notes in it the `situation` of its route, and its `slow_ms` if it is slow.
-- @param name of its path; by default that of the present request
function M.classify(request, name)
  local situation = (routes[request.route] or add_route(request.plan, request.now)).situation
  if situation then request.situation, request.slow_ms = situation, situation.slow[name or present_name()] or false end
end

--- As `balancer.pick`, for a request with a `situation`: on its own side, unless it would wait much longer there.
-- @return the instance, and its side if there are sides
function M.pick(request, available, most)
  local own, other = sides_of(request.situation, available)
  -- Only requests of all kinds show whether it is an instance that fails, or a slow path.
  if not own or (request.is_doubtful and is_any_suspect(request, own)) then
    return (balancer.pick(request, available, most))
  end
  if not request.slow_ms then own, other = other, own end
  local best, wait = balancer.pick(request, own, most), request.wait
  local slow_ms, situation = request.slow_ms, request.situation
  local patience = slow_ms and separation.slow_patience(slow_ms, request.plan.learns * 1000, situation.share) or
    separation.others_patience(request.time, situation.slow_ms)
  -- It may be the only one of its side, and is not ejected until others answer well.
  if request.is_doubtful and is_any_suspect(request, { best }) then return (balancer.pick(request, available, most)) end
  local second = wait > patience and balancer.pick(request, other, most)
  if second and wait - request.wait > patience then return second, other end
  return best, own
end

local function sample(route, request, ms, own_ms)
  local usual, tally = cells.get(route.usual, request.now), route.tally
  usual = math.max(SHORTEST_MS, usual and usual * MEDIAN_STEP ^ (own_ms > usual and 1 or -1) or own_ms)
  cells.set(route.usual, usual, request.now)
  -- At random, since clients may send their requests in a pattern.
  route.long_ms, route.until_sample = long_ms_of(usual), math.random(2 * route.stride - 1)
  if ms < route.long_ms and request.entry.ahead == 0 then tally.timed, tally.ms = tally.timed + 1, tally.ms + own_ms end
end

--- The part of a long answer that its instance has worked on it: in a queue, the time since the long one before.
local function without_wait(route, request, id, ms)
  local key, answered_at = id .. '|long', request.started_at + ms / 1000
  local before = shared:get(key) or 0
  shared:set(key, answered_at, KEPT_SECONDS)
  -- What is answered while a client still reads the body has passed nothing.
  local was_passed = request.entry.passed >= PASSING_MIN and (request.now - answered_at) * 1000 < ms / 4
  route.tally.was_passed = route.tally.was_passed or was_passed
  if was_passed or request.entry.ahead == 0 or (route.record and path_record.is_side_by_side(route.record)) then
    return ms
  end
  return math.min(ms, (answered_at - before) * 1000)
end

local function observe(route, request, id, ms, handling_ms, name)
  if route.until_sample == 0 then sample(route, request, ms, math.min(ms, handling_ms or ms)) end
  local tally, record = route.tally, route.record
  if ms >= route.long_ms then
    local estimate = without_wait(route, request, id, ms)
    local own_ms = handling_ms and math.min(ms, handling_ms) or estimate
    local kind = own_ms >= route.long_ms and 'long' or 'behind'
    local client = name and 0 or ngx.crc32_short(ngx.var.binary_remote_addr)
    path_record.count(tally, record, name or present_name(), kind, 1, own_ms, client)
  elseif record or tally.size > 0 then
    path_record.count(tally, record, name or present_name(), 'short', request.slow_ms and 1 or route.stride)
  end
end

--- A request has had a good answer, and `balancer.ended` knows it.
--
-- @param ms until the head of the answer, so that a download is not slow @param handling_ms if the instance reports it
-- @param name of its path; by default that of the present request
function M.answered(request, instance, ms, handling_ms, name)
  local route = routes[request.route] or add_route(request.plan, request.now)
  route.tally.requests, route.until_sample = route.tally.requests + 1, route.until_sample - 1
  if route.until_sample == 0 or ms >= route.long_ms or request.slow_ms then
    observe(route, request, instance.id, ms, handling_ms, name)
  end
end

local function report_of(plan, now)
  local record = read(plan.route)
  local situation = situation_of(plan, record, long_ms_of(shared:get(plan.route .. '|usual')), now)
  if not situation then return nil end
  local all, apart = instances.of(plan.pool), {}
  for _, group in ipairs(plan.grouped and groups.of(plan.route, all) or { all }) do
    local slow_side = sides_of(situation, (health.admitted(plan.route, group, now)))
    for _, instance in ipairs(slow_side or {}) do apart[#apart + 1] = instance.id end
  end
  local obstacle = #apart == 0 and (separation.obstacle(situation) or 'too-few') or nil
  local paths = path_record.published(record, situation.slow)
  return { paths = paths, share = situation.share, apart = apart, instances = #all, obstacle = obstacle }
end

--- Answers the PUT of plans with `{ paths, share, apart, instances, obstacle }` for each route that has slow paths.
function M.report()
  ngx.req.read_body()
  local reports, now = {}, time.monotonic_time()
  for _, plan in ipairs(cjson.decode(ngx.req.get_body_data() or '') or {}) do
    reports[plan.route] = report_of(plan, now)
  end
  ngx.say(cjson.encode(reports))
end

return M
