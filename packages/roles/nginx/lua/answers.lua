--- Reads what nginx knows about the last attempt of a request.

local M = {}

local var = ngx.var

--- UNKNOWN, INTERNAL, UNAVAILABLE and DATA_LOSS: a gRPC server sends them with status 200.
local GRPC_FAILURES = { ['2'] = true, ['13'] = true, ['14'] = true, ['15'] = true }

--- The last of the numbers that nginx has for the attempts of a request; nil for none.
local function last(numbers)
  return tonumber(numbers:match('([%d.]+)$'))
end

--- Milliseconds of the metric `total` in the headers `Server-Timing` of the instance; nil for none.
-- @param first the first of them, which is known also when clients do not get it
local function reported_ms(first)
  local headers = ngx.header['Server-Timing'] or ''
  if type(headers) == 'table' then headers = table.concat(headers, ',') end
  return tonumber((',' .. first .. ',' .. headers):lower():match(',%s*total%s*;[^,]-dur%s*=%s*"?(%d+%.?%d*)'))
end

--- Values of `$hive_answer` that were read before; most are one of a few.
local known, count = {}, 0
local KNOWN_MAX = 1000

local function parse(text)
  local statuses, times, timing = text:match('^([^|]*)|([^|]*)|(.*)$')
  local seconds = last(times)
  local answer = { status = last(statuses), ms = seconds and seconds * 1000 }
  if timing ~= '' then
    answer.handling_ms = reported_ms(timing)
    return answer
  end
  if count == KNOWN_MAX then known, count = {}, 0 end
  known[text], count = answer, count + 1
  return answer
end

--- At the end of a request.
--
-- @return the status, which is 502 or 504 without an answer, and nil if the client has left before;
-- the milliseconds until the head of the answer, as the body of a stream has no end, and a slow client takes long for any;
-- and the part of them without the wait, if the instance reports it
function M.final(is_grpc)
  local text = var.hive_answer
  local answer = known[text] or parse(text)
  local has_failed = is_grpc and GRPC_FAILURES[var.upstream_trailer_grpc_status or var.upstream_http_grpc_status or '']
  return has_failed and 500 or answer.status, answer.ms, answer.handling_ms
end

--- While the next attempt begins: whether the instance before has sent the head of an answer.
function M.had_answer()
  return (var.upstream_header_time or ''):find('%d : $') ~= nil
end

--- On a route with a cache, the buffer for the head begins with the header of the cache file, and its key.
local CACHE_HEADER_BYTES = 512

--- Why nginx has found no head in the bytes of the last instance; nil if that has sent none.
-- The frames of gRPC count as bytes too, so they tell nothing.
local function flaw_of_head(plan)
  local bytes = last(var.upstream_bytes_received or '') or 0
  if bytes == 0 or not plan or plan.grpc then return nil end
  local reserved = var.upstream_cache_status and CACHE_HEADER_BYTES + #(var.hive_cache_file or '') or 0
  return bytes + reserved >= plan.head and 'oversized' or 'malformed'
end

--- At the end of a failed request. @param plan that of its route, if it has instances
--
-- @return `own` if nginx has failed by itself; `unconnected` if it got no connection to any instance, which includes the
-- TLS handshake; `oversized` if an instance has filled the buffer without a valid head, and `malformed` if it has sent
-- less. Nil if an instance has answered, or has taken the request in silence.
function M.origin_of_error(status, plan)
  local last_status, ms = M.final()
  if ms then return nil end
  if status == ngx.HTTP_INTERNAL_SERVER_ERROR then return 'own' end
  local times = var.upstream_connect_time
  if times and not times:find('%d') then return 'unconnected' end
  return last_status == ngx.HTTP_BAD_GATEWAY and flaw_of_head(plan) or nil
end

return M
