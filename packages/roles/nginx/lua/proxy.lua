--- Connects nginx to the balancer: the start of a request, each attempt, and its end.

local cjson = require 'cjson.safe'
local ffi = require 'ffi'
local ngx_balancer = require 'ngx.balancer'
local base = require 'resty.core.base'
local time = require 'resty.core.time'
local answers = require 'answers'
local balancer = require 'balancer'
local cells = require 'cells'
local connections = require 'connections'
local forwarding = require 'forwarding'
local groups = require 'groups'
local health = require 'health'
local hold = require 'hold'
local instances = require 'instances'
local interim = require 'interim'
local overload = require 'overload'
local path_names = require 'path_names'
local redirect_loop = require 'redirect_loop'
local reload = require 'reload'
local repeats = require 'repeats'
local request_id = require 'request_id'
local retry_budget = require 'retry_budget'
local slow_paths = require 'slow_paths'
local statistics = require 'statistics'
local sticky = require 'sticky'
local taps = require 'taps'
local waits = require 'waits'
local websockets = require 'websockets'

local M = {}

local var, clock = ngx.var, time.monotonic_time

--- Instances that a request is tried on, if nginx may repeat it.
local ATTEMPTS_MAX = 3
local NOTHING_TRIED = {}

--- An instance that cannot be reached gets no new requests of any route for so long, if there are others.
local FAILED_SECONDS = 1
local failed = ngx.shared.hive_failed
local any_failed = cells.cell(failed, 'any', FAILED_SECONDS)

--- A client that leaves has met a timeout if it has waited so long, and so many times as long as was expected.
local ABANDONED_MS, ABANDONED_FACTOR = 1000, 10

--- What nginx knows as "no live upstreams" (NGX_BUSY). Then it may answer with what is in its cache.
local NO_INSTANCE = -3
M.NO_INSTANCE = NO_INSTANCE
local MISDIRECTED, LOOP_DETECTED = 421, 508

--- How routes are balanced, by the text that `nginx/upstreams.ts` writes.
local plans = {}

local function plan_of(text)
  local plan = plans[text] or cjson.decode(text)
  plans[text] = plan
  return plan
end

--- Requests by their address in memory, as `ngx.ctx` is lost when nginx shows an error page. nginx uses addresses
--- again, and so a table is kept for its next request: making one for each takes longer than all the rest.
local requests, ended = {}, 0
local ENDED_MAX = 1000
local address_type = ffi.typeof('uintptr_t')

local function request_key()
  local key = tonumber(ffi.cast(address_type, base.get_request()))
  return key
end

--- The present request; nil unless its route has instances. Its `instance` is false between attempts.
function M.request()
  local request = requests[request_key()]
  return request and request.plan and request or nil
end

local function reset(request, plan, now)
  request.plan, request.route, request.pool, request.slots = plan, plan.route, plan.pool, plan.slots or false
  request.tried, request.attempts, request.instance, request.status, request.now = NOTHING_TRIED, 0, false, false, now
  request.is_doubtful, request.is_websocket, request.situation, request.slow_ms = false, false, false, false
  request.last_instances, request.fallback, request.unanswered_ms = false, false, false
  return request
end

--- Tells `health` how an attempt has ended. @param status nil if that is unknown
local function judge(request, instance, status, now)
  local id = instance.id
  -- Clients that ask for what is not there could eject the instance that they stay at.
  local has_failed = status and (status >= 500 or (status == 404 and not request.plan.sticky))
  if request.is_probe then
    request.is_probe = false
    health.probed(request.route, id, has_failed and status, now)
  elseif has_failed then
    local is_bound = request.plan.sticky and status ~= ngx.HTTP_BAD_GATEWAY
    local client = is_bound and ngx.crc32_short(var.binary_remote_addr) or nil
    health.failed(request.route, id, status, instance.peers or instances.of(request.pool), now, client)
  elseif status and request.is_doubtful then
    health.answered(request.route, id, now)
  end
  if has_failed and request.owes_retry then retry_budget.spend(request.route, now) end
  if request.owes_retry then request.owes_retry = false end
end

--- Takes what `answers.final` gives.
local function finish_attempt(request, status, ms, handling_ms)
  local instance, now = request.instance, request.now
  if not instance then return end
  if request.websocket then websockets.closed(request) end
  request.instance = false
  local is_answered = ms and status and status < 500
  -- A refusal takes no time, and would make its instance look fast.
  local good_ms = is_answered and status < 400 and ms
  balancer.ended(request, instance, good_ms, handling_ms)
  if good_ms and request.plan.learns and not request.is_websocket then
    slow_paths.answered(request, instance, ms, handling_ms)
  end
  if request.plan.clusters then overload.ended(request, good_ms) end
  if is_answered then waits.count(request.route, ms, now) end
  local waited_ms = (now - request.started_at) * 1000
  local has_waited_in_vain = not ms and (not status or status == ngx.HTTP_GATEWAY_TIMEOUT)
  request.unanswered_ms = has_waited_in_vain and (request.unanswered_ms or 0) + waited_ms
  if not status and waited_ms > math.max(ABANDONED_MS, ABANDONED_FACTOR * request.time) then
    status = ngx.HTTP_GATEWAY_TIMEOUT
  end
  if status and instance.peers then groups.count(instance.peers, status, ms, now) end
  judge(request, instance, status, now)
end

--- The request leaves its location after an error.
function M.end_attempt(request)
  finish_attempt(request, answers.final(request.plan.grpc))
end

--- The request has failed, and is answered in another location without a further attempt.
function M.give_up(request)
  request.now = clock()
  M.end_attempt(request)
  -- A shadow must not take that answer for one of the instance.
  if request.tapped and request.tapped.path then request.tapped.is_redirected = true end
  request.status = request.status or ngx.status
  ngx.status = ngx.HTTP_OK -- nginx would put the error in place of the next status.
end

--- Shared memory expires by the system clock, which may be set back. So the mark of a failure also has its end.
local function is_avoided(id, now)
  local mark = failed:get(id)
  return mark == true or (mark ~= nil and now < mark)
end

local function without_failed(available, now)
  if not cells.get(any_failed, now) then return available end
  local others = {}
  for _, instance in ipairs(available) do
    if not is_avoided(instance.id, now) then others[#others + 1] = instance end
  end
  return #others > 0 and others or available
end

local function choose(request, available)
  if request.is_websocket and request.plan.spread then return websockets.pick(request, available) end
  if request.situation and request.attempts == 0 then return (slow_paths.pick(request, available)) end
  return request.plan.sticky and sticky.instance(request, available) or (balancer.pick(request, available))
end

local function probed_instance(request, available, now)
  local is_safe = repeats.is_safe() and not request.is_websocket
  return health.probe(request.route, available, is_safe, now, sticky.instance(request, available))
end

local function first_instance(request, available, now)
  if request.plan.learns and not request.is_websocket then slow_paths.classify(request) end
  if request.plan.grouped then available = groups.choose(request, available, without_failed(available, now)) end
  local admitted, is_doubtful = health.admitted(request.route, available, now)
  request.is_doubtful = is_doubtful
  local probed = is_doubtful and probed_instance(request, available, now)
  if not probed then return (choose(request, without_failed(admitted, now))) end
  request.is_probe = true
  return probed
end

--- An attempt has failed. @return the instance for the next one, of any group; nil if there is to be none
local function next_instance(request, available, status, now)
  local previous, route = request.instance, request.route
  if request.plan.grouped then groups.of(route, available) end -- The pool may be new.
  if request.tried == NOTHING_TRIED then request.tried = {} end
  request.tried[previous.id] = true
  if status ~= ngx.HTTP_SERVICE_UNAVAILABLE then -- Otherwise it has answered, and may do so for other routes.
    failed:set(previous.id, now + FAILED_SECONDS, FAILED_SECONDS)
    cells.set(any_failed, 1, now)
  end
  finish_attempt(request, status)
  if not request.plan.repeats and not repeats.is_harmless() then return nil end
  -- nginx does not count an attempt that has failed on a reused connection.
  if request.attempts >= ATTEMPTS_MAX or not retry_budget.has_retry(route, now) then return nil end
  -- An instance that ends takes all its open requests with it. Their retries cost only if they fail as well.
  request.owes_retry = status == ngx.HTTP_BAD_GATEWAY and not answers.had_answer()
  if not request.owes_retry then retry_budget.spend(route, now) end
  local admitted
  admitted, request.is_doubtful = health.admitted(route, available, now)
  -- nginx tries once more than it was told when the instance has closed an idle connection.
  return choose(request, without_failed(admitted, now)) or choose(request, available) or previous
end

--- set_by_lua: called when a request has found its route. @return its id
function M.enter(plan_text)
  local key, plan, now = request_key(), plan_of(plan_text), clock()
  local request = requests[key]
  local id = request and request.plan and var.hive_id or request_id.next()
  if not request then
    request = {}
    requests[key] = request
  elseif request.plan then -- A custom error page has sent it to another route.
    request.now = now
    M.end_attempt(request)
  else
    ended = ended - 1
  end
  reset(request, plan, now)
  local has_looped, is_websocket, is_marked = forwarding.check(plan.kept, plan.written)
  if is_marked and not plan.clusters then request.status = MISDIRECTED end
  if has_looped then request.status = LOOP_DETECTED end
  request.is_websocket = is_websocket
  if not is_websocket then reload.warn_client(now) end
  request.tapped = not is_websocket and taps.begin(plan.route, request.tapped, now)
  return id
end

--- balancer_by_lua: called for each attempt.
function M.balance()
  local request, now = requests[request_key()], clock()
  if request.status then return ngx.exit(NO_INSTANCE) end
  request.now = now
  local _, status
  if request.attempts > 0 then _, status = ngx_balancer.get_last_failure() end
  local available = instances.of(request.pool)
  local instance, may_retry
  if request.attempts > 0 then
    instance, may_retry = next_instance(request, available, status, now), retry_budget.has_retry(request.route, now)
  else
    if #available == 0 then available = request.last_instances or available end
    instance, may_retry = first_instance(request, available, now), retry_budget.earn(request.route, now)
  end
  if not instance then
    request.status = status or ngx.HTTP_SERVICE_UNAVAILABLE
    return ngx.exit(NO_INSTANCE)
  end
  request.attempts = request.attempts + 1
  if may_retry and request.attempts < math.min(ATTEMPTS_MAX, #available) then ngx_balancer.set_more_tries(1) end
  local connect = interim.is_relayed(request) and connections.relayed or connections.direct
  local ok, problem = connect(instance, request.route)
  if not ok then
    ngx.log(ngx.ERR, 'instance ', instance.id, ': ', problem)
    return ngx.exit(ngx.ERROR)
  end
  request.instance, request.started_at = instance, now
  balancer.started(request, instance)
  if request.tapped then taps.sent(request.tapped, instance) end
  if not request.is_websocket then return end
  if request.plan.idle then ngx_balancer.set_timeouts(nil, nil, request.plan.idle) end
  if request.plan.spread then websockets.opened(request) end
end

--- header_filter_by_lua, for routes whose answers last: a good one counts for its instance as soon as it begins.
function M.note_head()
  local request = M.request()
  if request and request.instance and ngx.status < 400 then judge(request, request.instance, ngx.status, clock()) end
end

--- The status of a request that got no instance, or no further one; nil for others. nginx reports all as 502.
function M.status_without_instance()
  local request = M.request()
  return request and request.status or nil
end

--- log_by_lua: called at the end of each request.
function M.log()
  local key, status, now = request_key(), ngx.status, clock()
  local request = requests[key]
  local plan, route, was_limited = request and request.plan, nil, nil
  if plan then
    route, was_limited, request.now = request.route, status == 429 and request.attempts == 0, now
    if request.instance then finish_attempt(request, answers.final(request.plan.grpc)) end
    if request.unanswered_ms then waits.count(route .. '#abandoned', request.unanswered_ms, now) end
    hold.leave(request)
    if request.tapped then taps.finish(request.tapped, answers.final()) end
    request.plan, request.tapped, request.journey = false, false, false
    if ended < ENDED_MAX then ended = ended + 1 else requests[key] = nil end
  else
    route, was_limited = var.hive_route, status == 429
  end
  if status > 300 and status <= 308 and status ~= 304 then redirect_loop.count() end
  if was_limited or route == '' or route == '-' then return end
  if status >= 500 then
    waits.count(route .. '#failed', 0, now)
    statistics.blame(route, answers.origin_of_error(status, plan), plan, now)
  end
  statistics.count(route, status, math.floor((ngx.now() - ngx.req.start_time()) * 1000 + 0.5), now)
end

--- Answers which instance a request of `?route=...&pool=...&slots=...` would get now, and what each would cost.
-- With the `plan` of a route that learns its slow paths, it is a GET of `path`.
function M.explain()
  local arguments, now = ngx.req.get_uri_args(), clock()
  local slots = tonumber(arguments.slots)
  local request = reset({}, { route = arguments.route, pool = arguments.pool, slots = slots ~= 0 and slots }, now)
  if arguments.plan then
    request.plan = plan_of(arguments.plan)
    slow_paths.classify(request, path_names.of('GET', arguments.path))
  end
  local available = instances.of(request.pool)
  local costs, ejected = {}, {}
  for _, one in ipairs(health.ejected(request.route, available, now)) do ejected[one.instance.id] = true end
  for at, instance in ipairs(available) do
    local id = instance.id
    local cost = balancer.cost(request, instance)
    costs[at] = { id = id, node = instance.node, group = instance.group, cost = cost, ejected = ejected[id] }
  end
  local drawn = arguments.grouped and groups.draw(request.route, available, without_failed(available, now)) or available
  local admitted = health.admitted(request.route, drawn, now)
  local pick = request.situation and slow_paths.pick or balancer.pick
  local chosen, among = pick(request, without_failed(admitted, now), #available)
  ngx.say(cjson.encode({ chosen = chosen and chosen.id or cjson.null, side = among and among.side, instances = costs }))
end

return M
