--- The only place where nginx is told where to connect for a request.
--
-- A target is an instance, or a balancer of another cluster, from a list that the role has sent. The role leaves out
-- what the target rule forbids (`src/routes/target-rule.ts`). Nothing in a request can name a target: on its way through
-- the relay of `interim.lua`, a request carries only a random ticket, which stands for the target in shared memory.

local ngx_balancer = require 'ngx.balancer'
local request_id = require 'request_id'

local M = {}

--- As `FILES.relay`. Only the workers reach that directory.
local RELAY = 'unix:temp/relay.sock'
local TICKET_HEADER = 'x-hivemind-relay'
--- The relay uses a ticket at once, so this only clears those whose request has ended before.
local TICKET_SECONDS = 60

--- `ADDRESS PORT ROUTE` by ticket.
local tickets = ngx.shared.hive_tickets

--- balancer_by_lua: sends this attempt to a target. @return true, or nil and why not
function M.direct(target)
  return ngx_balancer.set_current_peer(target.address, target.port)
end

--- The same through the relay.
function M.relayed(target, route)
  local ticket = request_id.next()
  local is_stored, problem = tickets:set(ticket, target.address .. ' ' .. target.port .. ' ' .. route, TICKET_SECONDS)
  if not is_stored then return nil, problem end
  ngx.req.set_header(TICKET_HEADER, ticket)
  assert(ngx_balancer.recreate_request())
  ngx.req.clear_header(TICKET_HEADER)
  return ngx_balancer.set_current_peer(RELAY, 0)
end

--- In the relay: uses up the ticket of the request, and connects to its target.
-- @return the socket, the route, and the head of the request without the ticket; nil without a ticket or a connection
function M.redeem(connect_ms)
  -- `$http_NAME`, and an index without `rawget`, would also match the name with underscores.
  local ticket = rawget(ngx.req.get_headers(0), TICKET_HEADER)
  local target = type(ticket) == 'string' and tickets:get(ticket)
  if not target then return nil end
  tickets:delete(ticket)
  local address, port, route = target:match('^(%S+) (%d+) (.+)$')
  local socket = ngx.socket.tcp()
  socket:settimeout(connect_ms)
  local is_connected
  if port == '0' then is_connected = socket:connect(address) -- A unix socket.
  else is_connected = socket:connect(address, tonumber(port)) end
  if not is_connected then return nil end
  return socket, route, (ngx.re.gsub(ngx.req.raw_header(), '^' .. TICKET_HEADER .. ':[^\\n]*\\n', '', 'ijmo'))
end

return M
