--- Sends requests to other clusters: when they would be answered sooner there, or when no instance here can be reached.
--
-- The role asks the balancers of those clusters, the peers, and PUTs those that take requests. `plan.clusters` has the
-- named locations of a route: `to` each cluster, and `here` for a request that comes back. A request that has left has
-- a `journey`.

local cjson = require 'cjson.safe'
local ngx_balancer = require 'ngx.balancer'
local time = require 'resty.core.time'
local answers = require 'answers'
local cells = require 'cells'
local connections = require 'connections'
local instances = require 'instances'
local marks = require 'marks'
local overload = require 'overload'
local proxy = require 'proxy'
local repeats = require 'repeats'
local statistics = require 'statistics'
local visitors = require 'visitors'
local waits = require 'waits'

local M = {}

local var, clock = ngx.var, time.monotonic_time
local shared = ngx.shared.hive_clusters

--- nginx allows a request ten internal redirects, and each peer takes two.
local PEERS_TRIED_MAX = 2
--- A request leaves if it would take so many times as long here.
local SOONER_FACTOR = 1.25
--- Peers whose times differ by less share the requests.
local SPREAD = 0.2
local FAILED_SECONDS, MEASURED_SECONDS, SENDING_SECONDS = 2, 5, 15
local LAST_RESORT_MS = 1e9
local MISDIRECTED, LOOP_DETECTED = 421, 508
--- As nginx has it.

--- What this balancer has seen of the peers of each route, and the peers themselves with their text.
local routes = cells.kept(function(route)
  local function by_peer(what, seconds)
    return cells.lazy(function(id) return cells.cell(shared, what .. '|' .. route .. '|' .. id, seconds) end)
  end
  return {
    text = cells.cell(shared, 'peers|' .. route), sending = cells.cell(shared, 'sending|' .. route, SENDING_SECONDS),
    failed = by_peer('failed', FAILED_SECONDS), measured = by_peer('ms', MEASURED_SECONDS)
  }
end)

--- A list of `{ id, cluster, address, port, wayMs, ms, isBusy }`. `ms` is 0 if the peer has had no request yet.
local function peers_of(known, now)
  local text = cells.get(known.text, now) or '[]'
  if text ~= known.decoded then known.peers, known.decoded = cjson.decode(text), text end
  return known.peers
end

--- What the peer says, with the way there and back, unless requests that were sent there took longer.
local function time_at(peer, request, known)
  local now = request.now
  if peer.isBusy or cells.get(known.failed[peer.id], now) then return LAST_RESORT_MS end
  local said = peer.wayMs + (peer.ms > 0 and peer.ms or overload.usual_ms(request) or 0)
  return math.max(1, said, cells.get(known.measured[peer.id], now) or 0)
end

--- @return the peer that answers soonest; nil if none is sooner than `journey.here_ms`, which is nil in an outage
local function best_peer(request, journey)
  local known, best, lowest = routes[request.route], nil, math.huge
  for _, peer in ipairs(peers_of(known, request.now)) do
    -- The role may know a cluster that this configuration does not.
    if request.plan.clusters.to[peer.cluster] and not journey.tried[peer.id] then
      local ms = time_at(peer, request, known)
      local cost = ms * (1 + SPREAD * math.random())
      if cost < lowest and ms * SOONER_FACTOR < (journey.here_ms or math.huge) then best, lowest = peer, cost end
    end
  end
  return best
end

local function send(request, journey, peer)
  request.journey, journey.peer, journey.tried[peer.id], journey.count = journey, peer, true, journey.count + 1
  var.hive_mark = marks.make(journey.here_ms and 'overload' or 'outage')
  return ngx.exec(request.plan.clusters.to[peer.cluster])
end

local function new_journey(here_ms)
  return { here_ms = here_ms, tried = {}, count = 0 }
end

--- access_by_lua: the request has passed limits, networks and passwords.
function M.choose()
  local request, visit = proxy.request(), var.hive_visit
  local plan = request.plan.clusters
  local moves = not plan.stays and not request.is_websocket
  if visit ~= '' then
    ngx.req.clear_header(marks.HEADER)
    if visit ~= 'again' then statistics.note(request.route, 'received', request.now) end
  elseif not request.status then
    local is_out = #instances.of(request.pool) == 0
    local here_ms = not is_out and moves and overload.excess_ms(request) or nil
    local journey = (is_out or here_ms) and new_journey(here_ms)
    local peer = journey and best_peer(request, journey)
    if peer and (not plan.cached or require('cache').let_go()) then return send(request, journey, peer) end
  end
  if moves and not (plan.cached and require('cache').has_answer()) then overload.began(request) end
end

--- balancer_by_lua. nginx calls it again when the peer has closed an idle connection.
function M.balance()
  local request = proxy.request()
  if not repeats.is_harmless() then return ngx.exit(proxy.NO_INSTANCE) end
  assert(connections.direct(request.journey.peer))
  if request.is_websocket and request.plan.idle then ngx_balancer.set_timeouts(nil, nil, request.plan.idle) end
end

--- A body that is passed on as it comes is gone.
local function has_whole_body(plan)
  return not plan.unbuffered or
    (repeats.is_safe() and not var.http_content_length and not var.http_transfer_encoding)
end

--- Judges the error of a request. @return whether it may be sent again
local function may_repeat(request, peer)
  local _, answered_ms = answers.final()
  local status = request.status or ngx.status
  local is_lost = not answered_ms and status == ngx.HTTP_BAD_GATEWAY
  local is_unsent = repeats.has_sent_nothing()
  if peer and (is_lost or is_unsent) then cells.set(routes[request.route].failed[peer.id], 1, request.now) end
  return has_whole_body(request.plan.clusters) and
    (is_unsent or (peer and status == MISDIRECTED) or (is_lost and repeats.is_safe()))
end

--- The request gets another peer, or comes back. This returns only if neither is possible.
local function go_on(request, journey)
  local peer = journey.count < PEERS_TRIED_MAX and best_peer(request, journey)
  local comes_back = not journey.was_here and #instances.of(request.pool) > 0
  if not peer and not comes_back then return end
  proxy.end_attempt(request)
  -- A shadow must not take the next answer for that of the instance which has failed.
  if request.tapped and request.tapped.path then request.tapped.is_redirected = true end
  ngx.status, request.status = ngx.HTTP_OK, false -- nginx would put the error in place of the next status.
  if peer then return send(request, journey, peer) end
  journey.peer, journey.is_back = nil, true
  return ngx.exec(request.plan.clusters.here)
end

--- Called before the page of an error. It returns if the client is to get that.
function M.recover()
  local request, visit = proxy.request(), var.hive_visit
  if not request or not request.plan.clusters or ngx.status == ngx.HTTP_INTERNAL_SERVER_ERROR then return end
  local journey = request.journey or new_journey()
  local peer = journey.peer
  if visit == 'again' or journey.is_back or request.status == LOOP_DETECTED then return end
  request.now = clock()
  if visit ~= '' then
    if not repeats.has_sent_nothing() then return end
    proxy.end_attempt(request)
    return visitors.refuse('outage')
  end
  journey.was_here = journey.was_here or not peer
  -- The mark has expired during a long upload.
  if peer and var.upstream_http_x_hivemind_refused == 'clock' then journey.tried[peer.id] = nil end
  if may_repeat(request, peer) then go_on(request, journey) end
  if ngx.status == MISDIRECTED then ngx.status = ngx.HTTP_SERVICE_UNAVAILABLE end
end

--- log_by_lua, for a request that a peer has answered. It is load of this cluster, and no answer of its instances.
function M.log()
  local request, now = proxy.request(), clock()
  local known = routes[request.route]
  statistics.note(request.route, 'away', now)
  waits.count(request.route .. '#away', 0, now)
  cells.set(known.sending, 1, now)
  local status, ms = answers.final()
  local cell = known.measured[request.journey.peer.id]
  if ms and status and status < 400 then
    overload.learn(cell, cells.get(cell, now) or math.max(1, request.journey.peer.wayMs), ms, now)
  elseif status and status >= 500 and request.journey.here_ms then
    -- Errors are quick, and must not attract requests that would only have to wait here.
    overload.learn(cell, cells.get(cell, now) or request.journey.here_ms, 10 * request.journey.here_ms, now)
  end
end

--- Answers the PUT of `{ cluster, keys, peers }`, with peers by route, with the routes that have sent requests lately.
function M.put()
  ngx.req.read_body()
  local update, sending = assert(cjson.decode(ngx.req.get_body_data() or '')), {}
  shared:set('cluster', update.cluster)
  shared:set('keys', table.concat(update.keys, '\n'))
  for _, key in ipairs(shared:get_keys(0)) do
    local route = key:match('^peers|(.*)$')
    if route and not update.peers[route] then shared:delete(key) end
  end
  for route, peers in pairs(update.peers) do
    shared:set('peers|' .. route, cjson.encode(peers))
    sending[route] = shared:get('sending|' .. route)
  end
  ngx.say(cjson.encode(sending))
end

return M
