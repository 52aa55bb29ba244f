--- Asks clients to close their connections just before a reload.
--
-- nginx closes idle connections of the earlier configuration at once. A busy client is idle between two requests, so
-- its next one would fail.

local cells = require 'cells'

local M = {}

local shared, KEY = ngx.shared.hive_failed, 'reload'
--- If nginx refuses the configuration, its workers stay.
local ANNOUNCED_SECONDS = 60
local announced = cells.cell(shared, KEY)
--- The announcement that has led to this configuration.
local own = shared:get(KEY)

--- Answers the PUT.
function M.announce()
  shared:set(KEY, ngx.now(), ANNOUNCED_SECONDS)
end

--- Called for each request that is no websocket. HTTP/2 has a message of its own for this, and forbids the header.
function M.warn_client(now)
  local at = cells.get(announced, now)
  -- Lua cannot keep nginx from adding "keep-alive", but "close" has precedence (RFC 9112 9.3).
  if at and at ~= own and (ngx.req.http_version() or 2) < 2 then ngx.header['Connection'] = 'close' end
end

return M
