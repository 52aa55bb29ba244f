--- Limits the rate of requests, for all balancers of the cluster together.
--
-- Each balancer has the whole bucket of a client (token bucket), and takes out what the others have admitted as soon as
-- they report it. A bucket can owe, so what several admit at the same moment is made up for. In the long run the
-- cluster admits exactly the limit, however clients choose their balancer.
--
-- The content of a bucket is the time when it is full again. That is one number, and reports are in seconds too, so
-- others need not know the limit of a route.
--
-- Another balancer may lie. So a bucket owes at most what all balancers together can admit at once, and the nodes that
-- have taken from it are named when its client is refused.

local cjson = require 'cjson.safe'
local time = require 'resty.core.time'
local error_page = require 'error_page'
local statistics = require 'statistics'

local M = {}

--- When the bucket is full again, by client: seconds since the machine has started.
local full_at = ngx.shared.hive_limits
--- Seconds of the buckets that were taken out here since the last report, by client.
local admitted = ngx.shared.hive_admitted

--- Others need not hear of a client that takes less than this within the time. That is a part of 1/40 of its limit.
local REPORTED_SECONDS = 0.05
local REPORTED_WITHIN_SECONDS = 2
--- Clients in a report, which fits into a broadcast.
local REPORTED_MAX = 400
--- Between two lines in the log about a route, and the length of the names in one.
local LOG_SECONDS = 60
local REPORTERS_MAX = 200
--- Against errors of rounding.
local NEARLY_ZERO = 1e-6

--- What shares a bucket. IPv6 gives each client the addresses of a whole network, of 64 bits.
local function client_of(variable, address)
  if not variable then return '' end
  local value = variable ~= 'remote_addr' and ngx.var[variable]
  if value and value ~= '' then return '=' .. value end
  address = address or ngx.var.binary_remote_addr
  return #address == 16 and address:sub(1, 8) or address
end

--- Takes seconds out of a bucket.
local function take(key, seconds, now)
  -- Two workers may do this at the same moment. Then an idle client has one request more.
  if (full_at:get(key) or 0) < now then full_at:set(key, now + seconds) else full_at:incr(key, seconds) end
end

--- Ends a request over the limit. @param wait seconds until it may be repeated
local function refuse(route, key, wait)
  local reporters = full_at:get('by|' .. key)
  statistics.limited(route, reporters)
  if reporters and full_at:add('logged|' .. route, true, LOG_SECONDS) then
    ngx.log(ngx.WARN, 'route ', route, ' limits a client, also for requests that these nodes report: ', reporters)
  end
  return error_page.limited(math.ceil(wait))
end

--- Answers with 429 when the client has used up its limit.
--
-- @param variable of nginx that names the client; nil if all share a bucket
-- @param seconds in which the limit admits one request
-- @param burst requests at once
-- @param lifted_until Unix time until which nothing is limited
-- @param address of the client, if another cluster has sent the request
function M.check(variable, seconds, burst, lifted_until, address)
  if ngx.time() < lifted_until or ngx.var.hive_internal == '1' then return end
  local route, now = ngx.var.hive_route, time.monotonic_time()
  local key = ngx.md5(route .. '|' .. client_of(variable, address)):sub(1, 16)
  local wait = (full_at:get(key) or 0) - now - (burst - 1) * seconds
  if wait > NEARLY_ZERO then
    local longest = ((full_at:get('balancers') or 2) - 1) * burst * seconds + seconds
    if wait > longest then full_at:incr(key, longest - wait) end
    return refuse(route, key, math.min(wait, longest))
  end
  take(key, seconds, now)
  admitted:incr(key, seconds, 0, REPORTED_WITHIN_SECONDS)
end

--- Answers with what was admitted since the last call: seconds by client, those who took most.
function M.report()
  local clients, report = {}, {}
  for _, key in ipairs(admitted:get_keys(0)) do
    local seconds = admitted:get(key)
    if seconds and seconds >= REPORTED_SECONDS then clients[#clients + 1] = { key = key, seconds = seconds } end
  end
  table.sort(clients, function(one, other) return one.seconds > other.seconds end)
  for at = 1, math.min(#clients, REPORTED_MAX) do
    local client = clients[at]
    admitted:delete(client.key)
    report[client.key] = math.floor(client.seconds * 1e5 + 0.5) / 1e5
  end
  ngx.say(cjson.encode(report))
end

--- Remembers that a node has taken from a bucket, until that is full again.
local function note_reporter(key, node, now)
  local known = full_at:get('by|' .. key)
  local is_new = known and #known < REPORTERS_MAX and not (',' .. known .. ','):find(',' .. node .. ',', 1, true)
  full_at:set('by|' .. key, is_new and known .. ',' .. node or known or node, (full_at:get(key) or now) - now + 1)
end

--- Answers the PUT of what another balancer has admitted, with `?node=NAME&balancers=NUMBER`.
function M.put()
  ngx.req.read_body()
  local now = time.monotonic_time()
  local arguments = ngx.req.get_uri_args()
  full_at:set('balancers', tonumber(arguments.balancers))
  for key, seconds in pairs(cjson.decode(ngx.req.get_body_data() or '') or {}) do
    take(key, seconds, now)
    if arguments.node then note_reporter(key, arguments.node, now) end
  end
  ngx.say('stored')
end

return M
