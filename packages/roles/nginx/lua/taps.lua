--- Taps put requests of a route, with their answers, into a queue from which the role takes them: for shadows and
--- recordings. That happens after the client has its answer, and a full queue drops them, so no client ever waits.
--- The `mirror` of nginx would hold the next request of a connection until the copy is answered.

local cjson = require 'cjson.safe'
local cells = require 'cells'
local path_names = require 'path_names'

local M = {}

local var = ngx.var
local shared, queue = ngx.shared.hive_taps, ngx.shared.hive_tapped

--- Taps end by themselves when the role does not renew them.
local LEASE_SECONDS = 10
--- Other balancers may still send copies when a tap has ended here, or the role is down.
local KNOWN_SECONDS = 24 * 3600
local REQUEST_BYTES_MAX, ANSWER_BYTES_MAX = 1024 * 1024, 128 * 1024
--- A clone that misses a read loses nothing, so reads leave this much of the queue to writes.
local RESERVED_BYTES = 8 * 1024 * 1024
local TAKEN_BYTES_MAX = 2 * 1024 * 1024
local COPY_HEADER = 'x-hivemind-shadow'

local published = cells.cell(shared, 'taps')
local decoded, by_route = false, {}

local function decode(text)
  decoded, by_route = text, {}
  for _, tap in ipairs(text and cjson.decode(text) or {}) do
    by_route[tap.route] = by_route[tap.route] or {}
    table.insert(by_route[tap.route], tap)
  end
end

--- Frameworks let these headers turn any request into a write.
local function is_read()
  local method = ngx.req.get_method()
  return (method == 'GET' or method == 'HEAD') and
    not (var.http_x_http_method_override or var.http_x_http_method or var.http_x_method_override)
end

--- A request has the header of copies. Clients know no id of a shadow, and so lose it.
-- @return whether it is the copy of a write, which must not reach the real instances
function M.check_copy(id)
  if type(id) == 'string' and shared:get('known|' .. id) then return not is_read() end
  ngx.req.clear_header(COPY_HEADER)
  return false
end

local function wants(tap, reads)
  if not reads then return tap.writes end
  return math.random() * 100 < tap.percent and
    (not tap.perSecond or (shared:incr('rate|' .. tap.id .. '|' .. ngx.time(), 1, 0, 2) or 0) <= tap.perSecond)
end

--- Called when a request has found its route.
-- @param earlier what was noted before an error page or a rewrite has led here
-- @return what is noted about it; false if no tap wants it
function M.begin(route, earlier, now)
  if earlier and earlier.path then
    earlier.is_redirected = true
    return earlier
  end
  local text = cells.get(published, now)
  if text ~= decoded then decode(text) end
  local all = by_route[route]
  if not all or var.http_x_hivemind_shadow then return false end
  local taps, skipped_by, reads = {}, {}, is_read()
  for _, tap in ipairs(all) do
    if wants(tap, reads) then taps[#taps + 1] = tap
    elseif tap.skipped then skipped_by[#skipped_by + 1] = tap.id end
  end
  if #taps + #skipped_by == 0 then return false end
  if #taps > 0 then var.hive_tapped = '1' end
  return {
    taps = taps, skipped_by = skipped_by, method = ngx.req.get_method(), is_read = reads, turns = {}, ended_before = {},
    parts = {}, bytes = 0
  }
end

--- rewrite_by_lua. nginx deletes the file of a large body when the answer begins, unless Lua has asked for it.
function M.keep_request_body()
  local length = tonumber(var.content_length)
  if length and length <= REQUEST_BYTES_MAX then ngx.req.read_body() end
end

--- Called for each attempt: an error page may change the address later.
function M.sent(tapped, instance)
  if tapped.is_redirected then return end
  for _, tap in ipairs(tapped.taps) do
    if tap.ordered and not tapped.path then
      tapped.turns[tap.id] = shared:incr('turn|' .. tap.id, 1, 0, LEASE_SECONDS)
      tapped.ended_before[tap.id] = shared:get('ended|' .. tap.id) or 0
      if not tapped.is_read then shared:incr('begun|' .. tap.id, 1, 0, LEASE_SECONDS) end
    end
  end
  local is_rewritten = ngx.req.is_internal()
  tapped.path = is_rewritten and ngx.escape_uri(var.uri, 0) .. var.is_args .. (var.args or '') or var.request_uri
  local target = var.hive_target -- Of a route that replaces its path.
  if target and target ~= '' then tapped.path = target end
  tapped.instance = instance.id
end

--- body_filter_by_lua.
function M.keep_answer_body(request)
  local tapped = request and request.tapped
  if not tapped or tapped.bytes > ANSWER_BYTES_MAX then return end
  local part = ngx.arg[1]
  tapped.parts[#tapped.parts + 1], tapped.bytes = part, tapped.bytes + #part
  tapped.is_whole = ngx.arg[2] and tapped.bytes <= ANSWER_BYTES_MAX
end

local function read_file(name)
  local file = io.open(name, 'rb')
  if not file then return nil end
  local text = file:read(REQUEST_BYTES_MAX + 1)
  file:close()
  return text
end

--- @return nil unless all of it is known
local function request_body(tapped)
  local length, file = tonumber(var.content_length), var.request_body_file
  if length and length > REQUEST_BYTES_MAX then return nil end
  local body = file and read_file(file) or not file and (var.request_body or '') or nil
  if length then return body and #body == length and body or nil end
  -- HTTP/2 may send a body without announcing it.
  local is_announced = tapped.is_read or tapped.method == 'DELETE' or var.server_protocol ~= 'HTTP/2.0'
  if is_announced and not var.http_transfer_encoding then return '' end
  -- Without a length, only a body that nginx has read before it asked an instance is whole.
  return tapped.path and tapped.taps[1].buffers and body and #body <= REQUEST_BYTES_MAX and body or nil
end

local function record_of(tapped, ids, status, ms)
  local variables = {}
  for _, tap in ipairs(tapped.taps) do
    for _, name in ipairs(tap.variables) do variables[name] = var[name] end
  end
  local has_answer = ms and status == ngx.status and not tapped.is_redirected
  return {
    taps = ids, method = tapped.method, isRead = tapped.is_read, target = var.request_uri, host = var.host,
    name = path_names.of(tapped.method, var.request_uri), headers = ngx.req.get_headers(0), body = request_body(tapped),
    variables = variables, path = tapped.path, instance = tapped.instance, turns = tapped.turns, status = ngx.status,
    startMs = math.floor(ngx.req.start_time() * 1000), endMs = math.floor(ngx.now() * 1000),
    overlapsWrite = tapped.overlaps_write,
    answer = has_answer and
      { body = tapped.is_whole and table.concat(tapped.parts) or nil, cookies = ngx.header['Set-Cookie'] } or nil
  }
end

--- A request has overlapped the writes that began before its end, and had not ended before its start.
local function note_overlap(tapped)
  for id, ended in pairs(tapped.ended_before) do
    if (shared:get('begun|' .. id) or 0) - ended > (tapped.is_read and 0 or 1) then tapped.overlaps_write = true end
    if not tapped.is_read then shared:incr('ended|' .. id, 1, 0, LEASE_SECONDS) end
  end
end

--- A shadow reports all traffic of its route, also what it does not copy.
local function queue_head(tapped)
  if #tapped.skipped_by == 0 or not tapped.path or queue:free_space() <= RESERVED_BYTES then return end
  local target = var.request_uri:match('^[^?]*')
  queue:rpush('queue', cjson.encode({
    skippedBy = tapped.skipped_by, isRead = tapped.is_read, target = target, name = path_names.of(tapped.method, target)
  }))
end

--- log_by_lua. @param status and `ms` as `answers.final` gives them
function M.finish(tapped, status, ms)
  note_overlap(tapped)
  queue_head(tapped)
  local ids = {}
  for _, tap in ipairs(tapped.taps) do
    if tapped.path or tap.unsent then ids[#ids + 1] = tap.id end
  end
  if #ids == 0 then return end
  local has_room = not tapped.is_read or queue:free_space() > RESERVED_BYTES
  local text = has_room and cjson.encode(record_of(tapped, ids, status, ms))
  if text and queue:rpush('queue', text) then return end
  for _, id in ipairs(ids) do shared:incr((tapped.is_read and 'reads|' or 'writes|') .. id, 1, 0, LEASE_SECONDS) end
end

local function take_count(key)
  local count = shared:get(key)
  if not count then return 0 end
  shared:expire(key, LEASE_SECONDS)
  shared:incr(key, -count)
  return count
end

--- Answers the PUT of all taps. The first line says what was dropped, and each further one is a request.
function M.exchange()
  ngx.req.read_body()
  local text = ngx.req.get_body_data()
  local taps, head = cjson.decode(text), { hadTaps = shared:get('taps') ~= nil, dropped = {} }
  if #taps == 0 then shared:delete('taps') else assert(shared:safe_set('taps', text, LEASE_SECONDS)) end
  for _, tap in ipairs(taps) do
    if not tap.unsent then shared:set('known|' .. tap.id, true, KNOWN_SECONDS) end
    for _, counter in ipairs({ 'turn|', 'begun|', 'ended|' }) do shared:expire(counter .. tap.id, LEASE_SECONDS) end
    head.dropped[tap.id] = { reads = take_count('reads|' .. tap.id), writes = take_count('writes|' .. tap.id) }
  end
  local lines, bytes = { '' }, 0
  while bytes < TAKEN_BYTES_MAX do
    local line = queue:lpop('queue')
    if not line then break end
    lines[#lines + 1], bytes = line, bytes + #line
  end
  if #taps == 0 then queue:delete('queue') end
  head.hasMore = bytes >= TAKEN_BYTES_MAX
  lines[1] = cjson.encode(head)
  ngx.say(table.concat(lines, '\n'))
end

return M
