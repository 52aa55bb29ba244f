--- Ejects an instance that fails far more than its peers, probes it with single requests, and brings it back slowly.
--
-- Each failure is evidence against its instance, the more the rarer failures are among the peers, and each answer takes
-- some away (CUSUM, Page 1954). So requests that fail everywhere eject nobody. Instances are judged for each route, in
-- memory that all workers share. If two of them write a record at once, one answer is not counted. Times are
-- seconds since the machine has started.
--
-- Errors are 5xx statuses, missing answers, and clients that give up after an unusually long wait. With `--sticky`,
-- 404s do not count, and one client's consecutive failures count once. An instance that returns regains its share
-- within 10 seconds.

local ffi = require 'ffi'

local M = {}

--- Records by `ROUTE|ID`. While a route has any, `ROUTE` has a number that changes when an instance is ejected or
-- returns, and `ROUTE|answers` counts the good answers.
local shared = ngx.shared.hive_health
local KEPT_SECONDS = 300

--- Evidence beyond that against the peers that ejects: three errors, or six times 404, if the peers have none.
local THRESHOLD = 14
local ANSWER_EVIDENCE = math.log(2)
local HALF_LIFE_SECONDS = 30
--- The part of the requests that peers are taken to fail at least. Status 404 is mostly the mistake of a client.
local ERROR_RATE_MIN, MISSING_RATE_MIN = 0.002, 0.05
--- Part of the way from the known rate of failures to that of one request.
local WEIGHT = 0.02
local PEERS_COMPARED = 8
--- For so long after a failure, the evidence multiplies the cost. A client that causes failures then spreads them.
local DOUBT_SECONDS = 1

--- Until the first probe; twice as long after each ejection.
local EJECTED_SECONDS, EJECTED_SECONDS_MAX = 5, 30
--- A probe that is due waits so long for a request that may be repeated, and then takes any.
local PATIENCE_SECONDS = 5
local PROBE_SECONDS = 30
--- An instance that has returned is considered for a tenth of the requests at first, and for all after this time.
local RETURN_SECONDS, RETURN_SHARE = 10, 0.1
--- It is ejected again by one more error.
local RETURN_EVIDENCE = THRESHOLD - 4
local LAST_RESORT = 1e9

--- `probe_at` is 0 unless it is ejected; `answers` are those of the route at its last failure, and `client` had that.
local Record = ffi.typeof([[struct {
  double evidence, rate, answers, noted_at, failed_at, probe_at, returned_at, client; int ejections, status;
}]])
local SIZE = ffi.sizeof(Record)

local function read(route, id, now)
  local bytes = shared:get(route .. '|' .. id)
  if not bytes then return nil end
  local record = Record()
  ffi.copy(record, bytes, SIZE)
  if record.probe_at == 0 and now > record.noted_at then
    record.evidence = record.evidence * 0.5 ^ ((now - record.noted_at) / HALF_LIFE_SECONDS)
  end
  record.noted_at = now
  return record
end

local function write(route, id, record)
  shared:set(route .. '|' .. id, ffi.string(record, SIZE), KEPT_SECONDS)
end

local function announce(route)
  shared:set(route, math.random(), KEPT_SECONDS)
end

--- Half of the instances stay, rounded down, and one at least.
local function ejected_max(instances)
  return math.min(math.ceil(#instances / 2), #instances - 1)
end

--- What this worker knows by route, or by the place of a group of it: `{ version, instances, read_at, admitted, ejected }`.
local standings = {}
local READ_AGAIN_SECONDS = 1

--- @return nil while the route has no failures; `ejected` is a list of `{ instance, record }`
local function standing_of(route, instances, now)
  local key = instances.place or route
  local version, known = shared:get(route), standings[key]
  if not version then
    if known then standings[key] = nil end
    return nil
  end
  if known and known.version == version and known.instances == instances and
    now - known.read_at < READ_AGAIN_SECONDS then return known end
  known = { version = version, instances = instances, read_at = now, admitted = {}, ejected = {} }
  for _, instance in ipairs(instances) do
    local record = read(route, instance.id, now)
    local is_ejected = record and record.probe_at > 0
    if is_ejected then table.insert(known.ejected, { instance = instance, record = record }) end
    -- Others may have left the pool since.
    if not is_ejected or #known.ejected > ejected_max(instances) then table.insert(known.admitted, instance) end
  end
  standings[key] = known
  return known
end

--- @return the instances that are not ejected, and whether any has failed lately
function M.admitted(route, instances, now)
  local standing = standing_of(route, instances, now)
  if standing then return standing.admitted, true end
  return instances, false
end

--- @return a list of `{ instance, record }`
function M.ejected(route, instances, now)
  local standing = standing_of(route, instances, now)
  return standing and standing.ejected or {}
end

--- The ejected instance that gets this request as its probe; nil for none.
-- @param is_safe whether it may be repeated @param bound the instance that its client stays at; nil for none
function M.probe(route, instances, is_safe, now, bound)
  for _, one in ipairs(M.ejected(route, instances, now)) do
    local instance = one.instance
    local is_due = now >= one.record.probe_at + (is_safe and 0 or PATIENCE_SECONDS) and (not bound or bound == instance)
    if is_due and shared:add(route .. '|' .. instance.id .. '|probe', true, PROBE_SECONDS) then return instance end
  end
end

function M.has_failed_lately(route, id, now)
  local record = read(route, id, now)
  return record ~= nil and (record.evidence > 1 or now - record.returned_at < RETURN_SECONDS)
end

--- By what the cost of an instance is multiplied.
function M.penalty(route, id, now)
  local record = read(route, id, now)
  if not record then return 1 end
  local share = RETURN_SHARE + (now - record.returned_at) / RETURN_SECONDS
  if share < 1 and math.random() > share then return LAST_RESORT end
  return now - record.failed_at < DOUBT_SECONDS and 1 + record.evidence or 1
end

--- @return the mean rate of failures of some other instances, and the mean evidence against them
local function peers_of(route, id, instances, now)
  local count, rate, evidence = 0, 0, 0
  local first = math.random(#instances)
  for at = 1, math.min(#instances, PEERS_COMPARED) do
    local peer = instances[(first + at) % #instances + 1].id
    if peer ~= id then
      local record = read(route, peer, now)
      count = count + 1
      if record then rate, evidence = rate + record.rate, evidence + record.evidence end
    end
  end
  return rate / count, evidence / count
end

local function eject(route, id, record, now)
  record.probe_at = now + math.min(EJECTED_SECONDS * 2 ^ record.ejections, EJECTED_SECONDS_MAX)
  record.ejections = record.ejections + 1
  record.evidence = THRESHOLD
  write(route, id, record)
  announce(route)
end

--- An instance has failed a request.
--
-- @param status of its answer, or 502 or 504 for none
-- @param client a number for one that stays at the instance, and so cannot spread its failures; nil for others
function M.failed(route, id, status, instances, now, client)
  if #instances < 2 then return end
  local record = read(route, id, now) or Record(0, 0, -1, now, now, 0, now - RETURN_SECONDS)
  if record.probe_at > 0 or record.client == client then return end
  local peer_rate, peer_evidence = peers_of(route, id, instances, now)
  local rate = math.max(peer_rate, status == 404 and MISSING_RATE_MIN or ERROR_RATE_MIN)
  local answers = shared:incr(route .. '|answers', 0, 0)
  -- While no instance answers well, this one is not worse than the others.
  if answers ~= record.answers then record.evidence = record.evidence + math.log((1 + rate) / (2 * rate)) end
  record.rate = record.rate + WEIGHT * (1 - record.rate)
  record.answers, record.failed_at, record.status, record.client = answers, now, status, client or 0
  if record.evidence - peer_evidence >= THRESHOLD and #M.ejected(route, instances, now) < ejected_max(instances) then
    ngx.log(ngx.WARN, 'route ', route, ' ejects instance ', id, ', which fails with status ', status)
    return eject(route, id, record, now)
  end
  write(route, id, record)
  if not shared:expire(route, KEPT_SECONDS) then announce(route) end
end

--- An instance has answered well. It needs no call while `admitted` says that none has failed.
function M.answered(route, id, now)
  shared:incr(route .. '|answers', 1, 0)
  local record = read(route, id, now)
  if not record or record.probe_at > 0 then return end
  record.evidence = math.max(0, record.evidence - ANSWER_EVIDENCE)
  record.rate = record.rate * (1 - WEIGHT)
  if record.evidence == 0 then record.ejections = 0 end
  local is_cleared = record.evidence == 0 and record.rate < ERROR_RATE_MIN and now - record.returned_at >= RETURN_SECONDS
  if is_cleared then shared:delete(route .. '|' .. id) else write(route, id, record) end
end

--- A probe has ended. @param status if it has failed, false if it has not, and nil if it shows nothing
function M.probed(route, id, status, now)
  local record = read(route, id, now)
  if not record or record.probe_at == 0 then return end -- A later probe has ended sooner.
  if status then
    record.status = status
    eject(route, id, record, now)
  elseif status == false then
    record.probe_at, record.returned_at, record.evidence = 0, now, RETURN_EVIDENCE
    write(route, id, record)
    announce(route)
    ngx.log(ngx.WARN, 'route ', route, ' takes back instance ', id)
  end
  shared:delete(route .. '|' .. id .. '|probe')
end

return M
