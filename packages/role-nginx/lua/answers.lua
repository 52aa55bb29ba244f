--- Reads what nginx knows about the last attempt of a request.

local M = {}

local var = ngx.var

--- UNKNOWN, INTERNAL, UNAVAILABLE and DATA_LOSS: a gRPC server sends them with status 200.
local GRPC_FAILURES = { ['2'] = true, ['13'] = true, ['14'] = true, ['15'] = true }

--- The last of the numbers that nginx has for the attempts of a request; nil for none.
local function last(numbers)
  return numbers and (tonumber(numbers) or tonumber(numbers:match('([%d.]+)$')))
end

--- Milliseconds of the metric `total` in the headers `Server-Timing` of the instance; nil for none.
function M.reported_ms()
  -- The variable has the first one, also when clients do not get it.
  local first = var.upstream_http_server_timing
  if not first then return nil end
  local headers = ngx.header['Server-Timing'] or ''
  if type(headers) == 'table' then headers = table.concat(headers, ',') end
  return tonumber((',' .. first .. ',' .. headers):lower():match(',%s*total%s*;[^,]-dur%s*=%s*"?(%d+%.?%d*)'))
end

--- At the end of a request.
--
-- @return the status, which is 502 or 504 without an answer, and nil if the client has left before; and the
-- milliseconds until the head of the answer, as the body of a stream has no end, and a slow client takes long for any
function M.final(is_grpc)
  local status, seconds = last(var.upstream_status), last(var.upstream_header_time)
  if is_grpc and GRPC_FAILURES[var.upstream_trailer_grpc_status or var.upstream_http_grpc_status or ''] then
    status = 500
  end
  return status, seconds and seconds * 1000
end

--- While the next attempt begins: whether the instance before has sent the head of an answer.
function M.had_answer()
  return (var.upstream_header_time or ''):find('%d, [^,]*$') ~= nil
end

--- While another route begins with a custom error page: the status that has led there.
function M.status_before_page()
  return tonumber((var.upstream_status or ''):match('(%d+) : [^:]*$'))
end

return M
