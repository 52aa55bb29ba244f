--- Answers of nginx itself: no instance has answered, or the route is in maintenance.
--
-- They have the time of a retry and the request id, as a page for browsers and as JSON for programs.

local cjson = require 'cjson.safe'
local proxy = require 'proxy'

local M = {}

local RETRY_SECONDS = 5
local MAINTENANCE_SECONDS = 60
local TEXTS = {
  [421] = 'This address takes no requests of other clusters.',
  [429] = 'There were too many requests.',
  [500] = 'The server could not handle the request.',
  [502] = 'The server behind this address did not answer correctly.',
  [503] = 'No server is available for this address at the moment.',
  [504] = 'The server behind this address did not answer in time.',
  [508] = 'The request has come back to a balancer that it has passed before.'
}

local ESCAPED = { ['&'] = '&amp;', ['<'] = '&lt;', ['>'] = '&gt;' }

local function answer(text)
  local status, id = ngx.status, ngx.var.hive_id
  ngx.header['Cache-Control'] = 'no-store'
  if (ngx.var.http_accept or ''):find('text/html', 1, true) then
    ngx.header['Content-Type'] = 'text/html; charset=utf-8'
    local title = text:gsub('[&<>]', ESCAPED)
    return ngx.say('<!doctype html><title>', status, '</title><h1>', title, '</h1><p>Request ', id, '</p>')
  end
  ngx.header['Content-Type'] = 'application/problem+json' -- RFC 9457
  ngx.say(cjson.encode({ status = status, title = text, requestId = id }))
end

--- Called for each error that nginx did not get from an instance.
function M.answer()
  if ngx.status == 502 then ngx.status = proxy.status_without_instance() or 502 end
  if ngx.status ~= 500 and ngx.status ~= 508 then ngx.header['Retry-After'] = RETRY_SECONDS end
  answer(TEXTS[ngx.status])
end

--- Ends a request that is over its limit. @param seconds until it may be repeated
function M.limited(seconds)
  ngx.status = 429
  ngx.header['Retry-After'] = seconds
  answer(TEXTS[429])
  return ngx.exit(ngx.HTTP_OK)
end

function M.maintenance()
  ngx.status = 503
  ngx.header['Retry-After'] = MAINTENANCE_SECONDS
  answer(ngx.decode_base64(ngx.var.hive_maintenance))
end

return M
