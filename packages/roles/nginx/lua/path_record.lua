--- What is known about the paths of a route: which are slow, their share of the work, and whether they hold up others.
--
-- Each worker counts answers in a tally, and merges that into the record of the route once a second. An answer is
-- `long` if the instance has worked long on it, `behind` if it has only waited for a long one, and otherwise `short`.
-- Moments are seconds since the machine has started. Pure.
-- A path with less than about one request in three minutes is forgotten before it counts as slow.

local M = {}

--- Of a record, and new ones of a tally.
local PATHS_MAX = 32
--- A path is slow when more than so many of its answers were long, and most of them.
local LONG_MIN = 4
--- When everything has stalled for a moment, the short answers come after the long ones.
local OBSERVED_SECONDS = 2
--- Only about so many of the latest answers of a path count, and as many signs of how instances work.
local LATEST = 20
local EVIDENCE_HALF_LIFE_SECONDS, WORK_HALF_LIFE_SECONDS = 600, 60
local FORGOTTEN_BELOW = 0.1

--- Seconds with requests that were held up, beyond which slow ones are kept apart.
local SIGNS_MIN = 2.5
--- A long answer of a fast path may have waited for a request of another balancer, or have any other cause.
local UNEXPLAINED_SIGN = 1 / 3
--- While they are apart nothing shows whether that is still needed. So it ends, and begins again if it is.
local APART_SECONDS = 600
--- The share follows only larger changes, so that no instance changes sides all the time.
local SHARE_TOLERANCE = 0.15
--- Sides hide that an instance is slow as a whole, and may be too small after a burst. So the separation is given up
-- when the median of the route, or the time of a slow path, has grown so many times, and by so many milliseconds.
local USUAL_GROWTH_MAX, SLOW_GROWTH_MAX, GROWTH_MS_MIN = 2, 3, 5
--- By which the median of a record moves in a second. That of the latest answers jumps with every queue.
local USUAL_STEP = 1.05

--- A word of a path may be somebody's name or secret. So a path is shown only when so many clients have had long
-- answers, or fewer have had so many.
local PUBLIC_CLIENTS, PUBLIC_ANSWERS = 3, 30

--- `timed` of the `requests` were short and had an instance for themselves, and took `ms` together. `was_passed` says
--- whether later requests were answered during a long one.
function M.tally()
  return { paths = {}, size = 0, requests = 0, timed = 0, ms = 0, was_passed = false }
end

function M.new(now)
  return {
    at = now, paths = {}, requests = 0, timed = 0, ms = 0, share = 0, held = 0, passed = 0, sign_at = 0,
    apart_until = 0, given_up_until = 0
  }
end

local function add_client(clients, client)
  for _, known in ipairs(clients) do
    if known == client then return end
  end
  if #clients < PUBLIC_CLIENTS then clients[#clients + 1] = client end
end

--- Counts answers. Short ones matter only for paths that have had others, so that most paths take no memory.
-- @param record nil for none @param kind `long`, `behind` or `short` @param ms of a long one
-- @param client a number for who has had the long one
function M.count(tally, record, name, kind, answers, ms, client)
  local path = tally.paths[name]
  if not path then
    if not (record and record.paths[name]) and (kind == 'short' or tally.size >= PATHS_MAX) then return end
    path = { long = 0, behind = 0, short = 0, ms = 0, clients = {} }
    tally.paths[name], tally.size = path, tally.size + 1
  end
  path[kind] = path[kind] + answers
  if kind ~= 'long' then return end
  path.ms = path.ms + ms
  add_client(path.clients, client)
end

local function fade(record, now)
  local seconds = math.max(0, now - record.at)
  local evidence, work = 0.5 ^ (seconds / EVIDENCE_HALF_LIFE_SECONDS), 0.5 ^ (seconds / WORK_HALF_LIFE_SECONDS)
  for _, path in pairs(record.paths) do
    local part = evidence * math.min(1, LATEST / (path.long + path.short))
    path.long, path.short, path.requests = path.long * part, path.short * part, path.requests * work
  end
  local part = evidence * math.min(1, LATEST / (record.held + record.passed))
  record.held, record.passed = record.held * part, record.passed * part
  record.requests, record.timed, record.ms = record.requests * work, record.timed * work, record.ms * work
  record.at = now
end

--- @return how sure it is that requests of the path were held up, where 1 is sure
local function add_path(record, name, counted)
  local path = record.paths[name] or { long = 0, short = 0, requests = 0, ms = 0, since = record.at, seen = 0,
    clients = {} }
  record.paths[name], path.seen = path, path.seen + counted.long
  for _, client in ipairs(counted.clients) do add_client(path.clients, client) end
  if counted.long > 0 then path.ms = (path.ms * path.long + counted.ms) / (path.long + counted.long) end
  path.long, path.short = path.long + counted.long, path.short + counted.short
  path.requests = path.requests + counted.long + counted.behind + counted.short
  return path.long > path.short and 0 or counted.behind + counted.long * UNEXPLAINED_SIGN
end

--- Keeps the paths that are most likely slow.
local function trim(paths)
  local names, scores = {}, {}
  for name, path in pairs(paths) do
    if path.long < FORGOTTEN_BELOW then
      paths[name] = nil
    else
      names[#names + 1], scores[name] = name, path.long ^ 2 / (path.long + path.short)
    end
  end
  table.sort(names, function(one, other) return scores[one] > scores[other] end)
  for at = PATHS_MAX + 1, #names do paths[names[at]] = nil end
end

--- Notes the times that those during the separation are compared with.
local function begin_apart(record, slow)
  record.apart_until, record.held, record.passed = record.at + APART_SECONDS, 0, 0
  record.before = { usual_ms = record.usual_ms, slow = slow }
end

local function has_got_worse(record)
  if record.usual_ms > USUAL_GROWTH_MAX * record.before.usual_ms + GROWTH_MS_MIN then return true end
  for name, ms in pairs(record.before.slow) do
    if record.paths[name] and record.paths[name].ms > SLOW_GROWTH_MAX * ms then return true end
  end
  return false
end

local function weigh_signs(record, held, was_passed, slow)
  local now = record.at
  if was_passed then
    record.passed = record.passed + 1
  elseif held > 0 and now >= record.sign_at then
    record.held, record.sign_at = record.held + math.min(1, held), now + math.min(1, held) * 0.9
  end
  if M.is_side_by_side(record) then
    record.apart_until = 0
  elseif M.holds_up(record, now) then
    if has_got_worse(record) then record.apart_until, record.given_up_until = 0, now + APART_SECONDS end
  elseif next(slow) and not M.is_given_up(record, now) and record.held > math.max(SIGNS_MIN, 2 * record.passed) then
    begin_apart(record, slow)
  end
end

--- @param long_ms from which an answer is long
-- @return the milliseconds of the slow paths by name, how many requests they have had, and the time of all those
function M.slow(record, long_ms)
  local slow, requests, work = {}, 0, 0
  for name, path in pairs(record.paths) do
    local is_known = path.long > LONG_MIN and record.at - path.since >= OBSERVED_SECONDS
    if is_known and path.long > path.short and path.ms >= long_ms then
      slow[name], requests, work = path.ms, requests + path.requests, work + path.requests * path.ms
    end
  end
  return slow, requests, work
end

--- Changes the record. @param usual_ms the median of the route
function M.merge(record, tally, usual_ms, long_ms, now)
  local step, known = USUAL_STEP ^ math.min(1, math.max(0, now - record.at)), record.usual_ms or usual_ms
  record.usual_ms = math.max(known / step, math.min(known * step, usual_ms))
  fade(record, now)
  local held = 0
  for name, counted in pairs(tally.paths) do held = held + add_path(record, name, counted) end
  trim(record.paths)
  for _, field in ipairs({ 'requests', 'timed', 'ms' }) do record[field] = record[field] + tally[field] end
  local slow, requests, work = M.slow(record, long_ms)
  local others = math.max(0, record.requests - requests) * (record.timed >= 1 and record.ms / record.timed or usual_ms)
  local share = work > 0 and work / (work + others) or 0
  if math.abs(share - record.share) > SHARE_TOLERANCE * record.share then record.share = share end
  weigh_signs(record, held, tally.was_passed, slow)
end

--- Whether instances answer other requests during a long one.
function M.is_side_by_side(record)
  return record.passed > math.max(SIGNS_MIN, record.held)
end

--- Whether other requests wait for slow ones, unless those are kept apart.
function M.holds_up(record, now)
  return now < record.apart_until
end

function M.is_given_up(record, now)
  return now < record.given_up_until
end

--- Slow paths as everybody may see them. Of those that few have asked for, only the method is shown.
-- @param slow as `slow` gives them
function M.published(record, slow)
  local shown = {}
  for name, ms in pairs(slow) do
    local path = record.paths[name]
    local is_public = #path.clients >= PUBLIC_CLIENTS or path.seen >= PUBLIC_ANSWERS
    local text = is_public and name or name:match('^%u+') .. ' [rare path]'
    shown[text] = math.max(shown[text] or 0, ms)
  end
  return shown
end

return M
