--- Connects nginx to the balancer: each attempt of a request, and its end.

local cjson = require 'cjson.safe'
local ffi = require 'ffi'
local ngx_balancer = require 'ngx.balancer'
local base = require 'resty.core.base'
local answers = require 'answers'
local balancer = require 'balancer'
local health = require 'health'
local instances = require 'instances'
local retry_budget = require 'retry_budget'
local statistics = require 'statistics'
local sticky = require 'sticky'
local waits = require 'waits'
local websockets = require 'websockets'

local M = {}

local var = ngx.var

--- Instances that a request is tried on, if nginx may repeat it.
local ATTEMPTS_MAX = 3
local SAFE_METHODS = { GET = true, HEAD = true }
local NOTHING_TRIED = {}

--- An instance that cannot be reached gets no new requests of any route for so long, if there are others.
local FAILED_SECONDS = 1
local failed = ngx.shared.hive_failed

--- A client that leaves has met a timeout if it has waited so long, and so many times as long as was expected.
local ABANDONED_MS, ABANDONED_FACTOR = 1000, 10

--- What nginx knows as "no live upstreams" (NGX_BUSY). Then it may answer with what is in its cache.
local NO_INSTANCE = -3

--- How routes are balanced, by the text of `$hive_plan`, which `nginx/upstreams.ts` writes.
local plans = {}

local function plan_of(text)
  local plan = plans[text] or cjson.decode(text)
  plans[text] = plan
  return plan
end

--- Requests by their address in memory. `ngx.ctx` is lost when nginx shows an error page.
local requests = {}
local address_type = ffi.typeof('uintptr_t')

local function request_key()
  return tonumber(ffi.cast(address_type, base.get_request()))
end

--- The present request; nil when it was not sent to an instance.
function M.request()
  return requests[request_key()]
end

local function new_request(plan)
  return {
    route = plan.route, pool = plan.pool, slots = plan.slots, plan = plan, tried = NOTHING_TRIED, attempts = 0,
    -- So that the table is made once, in its full size.
    instance = false, started_at = 0, is_doubtful = false, time = 0, wait = 0, entry = false
  }
end

--- Tells `health` how an attempt has ended. @param status nil if that is unknown
local function judge(request, id, status, now)
  -- Clients that ask for what is not there could eject the instance that they stay at.
  local has_failed = status and (status >= 500 or (status == 404 and not request.plan.sticky))
  if request.is_probe then
    request.is_probe = false
    health.probed(request.route, id, has_failed and status, now)
  elseif has_failed then
    health.failed(request.route, id, status, instances.of(request.pool), now)
  elseif status and request.is_doubtful then
    health.answered(request.route, id, now)
  end
  if has_failed and request.owes_retry then retry_budget.spend(request.route, now) end
  request.owes_retry = nil
end

--- @param status nil if the client has left @param ms until the head of the answer; nil for none
local function finish_attempt(request, status, ms)
  local instance, now = request.instance, ngx.now()
  if not instance then return end
  if request.websocket then websockets.closed(request) end
  request.instance = false
  local is_answered = ms and status and status < 500
  -- A refusal takes no time, and would make its instance look fast.
  local teaches = is_answered and status < 400
  balancer.ended(request, instance, teaches and ms, teaches and answers.reported_ms())
  if is_answered then waits.count(request.route, ms) end
  if not status and (now - request.started_at) * 1000 > math.max(ABANDONED_MS, ABANDONED_FACTOR * request.time) then
    status = ngx.HTTP_GATEWAY_TIMEOUT
  end
  judge(request, instance.id, status, now)
end

local function without_failed(available)
  if not failed:get('any') then return available end
  local others = {}
  for _, instance in ipairs(available) do
    if not failed:get(instance.id) then others[#others + 1] = instance end
  end
  return #others > 0 and others or available
end

local function choose(request, available)
  if request.is_spread then return websockets.pick(request, available) end
  return request.plan.sticky and sticky.instance(request, available) or balancer.pick(request, available)
end

local function first_instance(request, available, now)
  local admitted, is_doubtful = health.admitted(request.route, available, now)
  request.is_doubtful = is_doubtful
  local probed = is_doubtful and health.probe(request.route, available, SAFE_METHODS[ngx.req.get_method()], now)
  if not probed then return choose(request, without_failed(admitted)) end
  request.is_probe = true
  return probed
end

--- An attempt has failed. @return the instance for the next one; nil when the budget has none
local function next_instance(request, available, status, now)
  local previous, route = request.instance, request.route
  if request.tried == NOTHING_TRIED then request.tried = {} end
  request.tried[previous.id] = true
  if status ~= ngx.HTTP_SERVICE_UNAVAILABLE then -- Otherwise it has answered, and may do so for other routes.
    failed:set(previous.id, true, FAILED_SECONDS)
    failed:set('any', true, FAILED_SECONDS)
  end
  finish_attempt(request, status)
  if not retry_budget.has_retry(route, now) then return nil end
  -- An instance that ends takes all its open requests with it. Their retries cost only if they fail as well.
  request.owes_retry = status == ngx.HTTP_BAD_GATEWAY and not answers.had_answer()
  if not request.owes_retry then retry_budget.spend(route, now) end
  local admitted
  admitted, request.is_doubtful = health.admitted(route, available, now)
  -- nginx tries once more than it was told when the instance has closed an idle connection.
  return choose(request, without_failed(admitted)) or choose(request, available) or previous
end

local function begin(key)
  -- A custom error page may have sent the request to another route.
  if requests[key] then finish_attempt(requests[key], answers.status_before_page()) end
  local plan = plan_of(var.hive_plan)
  local request = new_request(plan)
  requests[key] = request
  if var.hive_connection == 'upgrade' then
    request.is_spread = plan.spread
    if plan.idle then ngx_balancer.set_timeouts(nil, nil, plan.idle) end
  end
  return request
end

--- balancer_by_lua: called for each attempt.
function M.balance()
  local key, now = request_key(), ngx.now()
  local request = requests[key]
  local failure, status
  if request then failure, status = ngx_balancer.get_last_failure() end
  if not failure then request = begin(key) end
  local available = instances.of(request.pool)
  local instance, may_retry
  if failure then
    instance, may_retry = next_instance(request, available, status, now), retry_budget.has_retry(request.route, now)
  else
    instance, may_retry = first_instance(request, available, now), retry_budget.earn(request.route, now)
  end
  if not instance then
    request.status = status or ngx.HTTP_SERVICE_UNAVAILABLE
    return ngx.exit(NO_INSTANCE)
  end
  request.attempts = request.attempts + 1
  if may_retry and request.attempts < math.min(ATTEMPTS_MAX, #available) then ngx_balancer.set_more_tries(1) end
  local ok, problem = ngx_balancer.set_current_peer(instance.address, instance.port)
  if not ok then
    ngx.log(ngx.ERR, 'instance ', instance.id, ': ', problem)
    return ngx.exit(ngx.ERROR)
  end
  request.instance, request.started_at = instance, now
  balancer.started(request, instance)
  if request.is_spread then websockets.opened(request) end
end

--- The status of a request that got no instance, or no further one; nil for others. nginx reports all as 502.
function M.status_without_instance()
  local request = M.request()
  return request and request.status
end

--- log_by_lua: called at the end of each request.
function M.log()
  local key, status = request_key(), ngx.status
  local request, route = requests[key]
  if request then
    requests[key], route = nil, request.route
    finish_attempt(request, answers.final(request.plan.grpc))
  else
    route = var.hive_route
    if status == 429 or route == '' or route == '-' then return end -- The rate limit counts for itself.
  end
  statistics.count(route, status, (ngx.now() - ngx.req.start_time()) * 1000)
end

--- Answers which instance a request of `?route=...&pool=...&slots=...` would get now, and what each would cost.
function M.explain()
  local arguments, now = ngx.req.get_uri_args(), ngx.now()
  local slots = tonumber(arguments.slots)
  local request = new_request({ route = arguments.route, pool = arguments.pool, slots = slots ~= 0 and slots or nil })
  local available = instances.of(request.pool)
  local costs, ejected = {}, {}
  for _, one in ipairs(health.ejected(request.route, available, now)) do ejected[one.instance.id] = true end
  for at, instance in ipairs(available) do
    local id = instance.id
    costs[at] = { id = id, node = instance.node, cost = balancer.cost(request, instance), ejected = ejected[id] }
  end
  local chosen = balancer.pick(request, without_failed((health.admitted(request.route, available, now))), #available)
  ngx.say(cjson.encode({ chosen = chosen and chosen.id or cjson.null, instances = costs }))
end

--- Answers the PUT of pools by route with `{ ROUTE: { ID: { status, ejections } } }` for the ejected instances.
function M.ejections()
  ngx.req.read_body()
  local routes = {}
  for route, pool in pairs(cjson.decode(ngx.req.get_body_data() or '') or {}) do
    for _, one in ipairs(health.ejected(route, instances.of(pool), ngx.now())) do
      routes[route] = routes[route] or {}
      routes[route][one.instance.id] = { status = one.record.status, ejections = one.record.ejections }
    end
  end
  ngx.say(cjson.encode(routes))
end

return M
