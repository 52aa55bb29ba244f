--- Sends a client to another address, with the rest of its path and its query.

local prefix = require 'prefix'

local M = {}

--- @param origin such as `https://example.com`
-- @param base replaces the first `segments` of the path; nil to keep it as the client has sent it
function M.answer(status, origin, base, segments)
  local target = ngx.var.request_uri
  if base then
    local _, rest, query = prefix.parts(segments)
    local is_whole = rest == '' or (segments == 0 and rest == '/')
    target = (is_whole and base or base:gsub('/$', '') .. rest) .. query
  end
  return ngx.redirect(origin .. target, status)
end

return M
