--- Keeps clients away from an instance that is being calibrated.
--
-- It is marked as `proxy.lua` marks one that cannot be reached. So other requests pay nothing for this, it still gets
-- those that no other instance can take, and the mark ends by itself.

local cjson = require 'cjson.safe'
local statistics = require 'statistics'
local workload = require 'workload'

local M = {}

local failed = ngx.shared.hive_failed

--- Answers the PUT of `{ instance, seconds, routes }` with the requests that the instance has `open`, those that it has
-- `started`, and the counts of the routes. With 0 seconds, clients get it again; without any, they keep it.
function M.put()
  ngx.req.read_body()
  local asked = cjson.decode(ngx.req.get_body_data() or '')
  local id, routes = asked.instance, {}
  if asked.seconds == 0 then
    failed:delete(id)
  elseif asked.seconds then
    failed:set(id, true, asked.seconds)
    failed:set('any', 1, asked.seconds)
  end
  for _, route in ipairs(asked.routes) do routes[route] = statistics.of(route) end
  local open = workload.open(id)
  ngx.say(cjson.encode({ open = open, started = workload.ended(id) + open, routes = routes }))
end

return M
