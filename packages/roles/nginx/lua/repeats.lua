--- Decides whether a request may be sent again.
--
-- nginx repeats all methods except POST, PATCH and LOCK. But a slow PUT or DELETE would then run on two instances at
-- once, and few applications expect that.

local M = {}

local SAFE_METHODS = { GET = true, HEAD = true }

--- Whether the present request only reads.
function M.is_safe()
  return SAFE_METHODS[ngx.req.get_method()] or false
end

--- Whether the last location has sent no byte to anybody. nginx separates locations by colons, and also ends the list
-- with one while the next attempt begins.
function M.has_sent_nothing()
  return not (ngx.var.upstream_bytes_sent or ''):match('([^:]-)[ :]*$'):find('[1-9]')
end

--- Whether another attempt cannot do the work of the present request twice.
function M.is_harmless()
  return M.is_safe() or M.has_sent_nothing()
end

return M
