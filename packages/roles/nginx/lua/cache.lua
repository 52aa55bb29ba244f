--- Makes the cache of nginx follow RFC 9111: chooses the file for a request, and says which answers are kept.
--
-- By itself, nginx ignores `Age` and all lines of `Vary` but one, and uses stale answers always or never.

local index = require 'cache_index'
local instances = require 'instances'
local proxy = require 'proxy'
local rules = require 'cache_rules'

local M = {}

local var = ngx.var

--- How long requests wait for another one that renews their answer. The same as `proxy_cache_lock_timeout`.
local WAIT_SECONDS, POLL_SECONDS = 2, 0.02

local KEPT_METHODS = { GET = true, HEAD = true }
local OTHER_SAFE_METHODS = { OPTIONS = true, TRACE = true }
--- Values of `$upstream_cache_status`.
local FROM_INSTANCE = { MISS = true, EXPIRED = true, BYPASS = true }
local OLD = { STALE = true, UPDATING = true }
--- They answer the conditions of one request, and say nothing about the next.
local CONDITIONAL = { [206] = true, [304] = true, [412] = true, [416] = true }

--- The number of the last purge of a path.
local function last_purge(route, path)
  local last = 0
  for _, purge in ipairs(instances.of('purges:' .. route)) do
    if purge.number > last and ngx.re.find(path, purge.pattern, 'jo') then last = purge.number end
  end
  return last
end

--- What was kept before a purge is not found any more, also if a request for it was still running. Path and query
-- differ from those of the client after `X-Accel-Redirect`.
local function url_name(route, id)
  local path = var.hive_path
  return table.concat({
    id, last_purge(route, path), var.hive_scheme, var.host .. var.hive_port, var.request_uri, var.args or '', path
  }, '\n')
end

--- Whether the clock was set back since an answer came, so that its age is unknown. Workers read it at different times.
local function is_misdated(entry)
  return entry.received > ngx.now() + WAIT_SECONDS
end

local function is_stale(entry)
  return entry.received ~= nil and (ngx.now() >= entry.received + entry.fresh or is_misdated(entry))
end

--- Whether nginx may take an answer for fresh. It counts whole seconds.
local function is_held(entry)
  return ngx.time() <= entry.received + entry.held
end

--- Whether nginx could use an answer that it must not.
local function needs_renewal(entry)
  if not is_stale(entry) then return false end
  return entry.is_strict or is_misdated(entry) or (entry.fresh < entry.held and is_held(entry))
end

--- One request renews an answer, and the others wait. If it fails, the next one tries.
-- @return the entry, whether nginx must not read its file, and whether this request renews it
local function usable_entry(key)
  local entry, deadline = index.entry(key), nil
  while needs_renewal(entry) do
    local is_first, begun = index.begin_renewal(key, ngx.now())
    -- If nginx knows that it is stale, it asks whether it has changed.
    if is_first then return entry, is_held(entry), true end
    deadline = deadline or begun + WAIT_SECONDS
    if ngx.now() >= deadline then return entry, true end
    ngx.sleep(POLL_SECONDS)
    entry = index.entry(key)
  end
  return entry, entry.is_passed
end

--- rewrite_by_lua: called before each request of a route with a cache.
-- @param id of the route, and of all that changes its answers @param seconds the time of the route
-- @param ignores_cookies whether its target gets none @param replaced names of headers that it never gets from clients
function M.look_up(route, id, seconds, ignores_cookies, replaced)
  local method, headers = ngx.req.get_method(), ngx.req.get_headers(0)
  if not KEPT_METHODS[method] then
    if not OTHER_SAFE_METHODS[method] then ngx.ctx.changed_url = url_name(route, id) end
    return
  end
  if headers.authorization or headers.upgrade then return end
  for header in replaced:gmatch('%S+') do headers[header] = nil end
  local name = url_name(route, id)
  local url = index.url(name)
  local key = index.key(url, headers)
  local entry, is_bypassed, renews = usable_entry(key)
  var.hive_cache_file = ngx.encode_base64(url.key) .. entry.file
  -- nginx lets one request for a file pass and the others wait. If the answer is not kept, they would go one by one.
  if not is_bypassed then var.hive_cache_bypass = '' end
  ngx.ctx.cache = {
    name = name, url = url, key = key, entry = entry, headers = headers, seconds = seconds,
    ignores_cookies = ignores_cookies, renews = renews, id = id
  }
  local may_fall_back = is_bypassed and entry.received and not entry.is_strict and not is_misdated(entry)
  local proxied = may_fall_back and proxy.request()
  if proxied then proxied.fallback = ngx.ctx.cache end
end

--- Called before the page of an error. A stale file that nginx takes for fresh was bypassed, so nginx does not use it
-- in an outage by itself. This returns if there is no such file.
function M.fall_back()
  local proxied = proxy.request()
  local request = proxied and proxied.fallback
  if not request or request.has_failed or ngx.status == ngx.HTTP_INTERNAL_SERVER_ERROR then return end
  local has_file = index.compare(request.key, request.entry)
  if not has_file then return end
  request.has_failed = true
  proxy.give_up(proxied)
  return ngx.exec('@hive_stale_' .. request.id)
end

--- rewrite_by_lua of the location for stale files, which only `fall_back` may send a request to.
function M.read_stale()
  local proxied = proxy.request()
  local request = proxied and proxied.fallback
  if not request or not request.has_failed then return ngx.exit(ngx.HTTP_NOT_FOUND) end
  ngx.ctx.cache, var.hive_cache_bypass = request, ''
end

--- Whether a fresh answer to the present request is kept.
function M.has_answer()
  local request = ngx.ctx.cache
  return request ~= nil and request.entry.received ~= nil and not is_stale(request.entry)
end

--- Before a request goes to another cluster, whose answers are not kept. @return false if it is better answered here
function M.let_go()
  if M.has_answer() then return false end
  if ngx.ctx.changed_url then index.forget_url(ngx.ctx.changed_url) end
  M.log()
  return true
end

--- @param hidden names of headers that the route hides
-- @return the directives of all headers for CDNs as one text, and whether one of these headers is hidden
local function read_targeted(hidden)
  local lines, is_hidden = {}, false
  for name, value in pairs(ngx.resp.get_headers(0)) do
    if rules.is_targeted(name) then lines[#lines + 1] = rules.joined(value, ',') end
  end
  for name in hidden:gmatch('%S+') do
    local line = rules.is_targeted(name) and var['upstream_http_' .. name:gsub('-', '_')]
    if line then lines[#lines + 1], is_hidden = line, true end
  end
  return table.concat(lines, ','):lower(), is_hidden
end

--- The head of the answer of the instance. Of a header that the route hides, only the first line is known.
local function read_answer(hidden)
  local header = ngx.header
  local vary = rules.joined(header['Vary'], ';')
  local targeted, hides_targeted = read_targeted(hidden)
  return {
    status = tonumber(var.upstream_status:match('%d+$')),
    control = (rules.joined(header['Cache-Control'], ',') or var.upstream_http_cache_control or ''):lower(),
    targeted = targeted, hides_targeted = hides_targeted,
    vary = (vary or var.upstream_http_vary or ''):lower(), hides_vary = not vary and var.upstream_http_vary ~= nil,
    age = var.upstream_http_age, date = var.upstream_http_date, expires = var.upstream_http_expires,
    accel_expires = var.upstream_http_x_accel_expires, sets_cookie = var.upstream_http_set_cookie ~= nil
  }
end

--- Whether the file of a kept answer was missing because its body is probably still on the way.
local function is_arriving(entry)
  return var.upstream_cache_status == 'MISS' and entry.received ~= nil and ngx.now() < entry.received + WAIT_SECONDS
end

--- Lets nginx keep the answer of an instance, if it may.
local function store(request, hidden)
  local answer, entry = read_answer(hidden), request.entry
  if CONDITIONAL[answer.status] or ngx.status == 412 then return end
  local terms = rules.terms(answer, request, ngx.now())
  local has_file, is_unchanged = index.compare(request.key, entry)
  if not terms then
    return answer.status < 500 and is_unchanged and not is_arriving(entry) and index.pass(request.key, entry)
  end
  local is_noted = true
  if answer.vary ~= request.url.vary then
    -- Requests that differ in these headers may wait for this file. It is for the first one, and nginx tells the others
    -- apart, but by one line of `Vary` only.
    is_noted = index.set_vary(request.url, answer.vary)
    index.forget(request.key)
    -- A file that was used never moves to another key: until the new body has come, it has an answer for the old one.
    local is_used = entry.received or (is_noted and not is_unchanged)
    if is_used or answer.vary:find(';', 1, true) then return end
    request.key = index.key(request.url, request.headers)
  elseif not has_file then
    return -- It may have moved to another key.
  end
  var.hive_cache_unkept = ''
  if not is_noted then return end
  -- The old file is there until the whole body has come, and must not look fresh meanwhile.
  if entry.is_strict or needs_renewal(entry) then
    request.terms = terms
  else
    index.keep(request.key, entry.file, terms)
  end
end

--- Answers 504 instead of a file (RFC 9111 5.2.2.2). After `ngx.exit`, nginx would close the connection unannounced.
local function refuse()
  for name in pairs(ngx.resp.get_headers(0)) do
    if name ~= 'connection' then ngx.header[name] = nil end
  end
  ngx.status, ngx.header['Content-Length'], ngx.header['Cache-Control'] = ngx.HTTP_GATEWAY_TIMEOUT, 0, 'no-store'
  var.hive_cache_status = ''
  ngx.req.set_method(ngx.HTTP_HEAD) -- So that nginx sends no body.
end

--- nginx is about to send a file.
local function reuse(request, status)
  local entry, now = request.entry, ngx.now()
  -- The request has waited for the first answer.
  if not entry.received then entry = index.entry(index.key(index.url(request.name), request.headers)) end
  if not entry.received then return end
  if status == 'REVALIDATED' then
    entry.received, request.terms = now, entry
  elseif OLD[status] and entry.is_strict and is_stale(entry) then
    index.forget(request.key)
    return refuse()
  end
  -- The entry may be that of a new answer whose body is on its way.
  ngx.header['Age'] = entry.age + math.max(OLD[status] and entry.fresh or 0, math.floor(now - entry.received))
end

--- header_filter_by_lua: called before nginx keeps or sends an answer.
-- @param hidden names of headers that the route hides
function M.filter(hidden)
  local request, changed_url = ngx.ctx.cache, ngx.ctx.changed_url
  if changed_url and var.upstream_status and ngx.status < 400 then index.forget_url(changed_url) end -- RFC 9111 4.4
  local status = var.upstream_cache_status
  if status == 'HIT' and request and request.has_failed then status = 'STALE' end
  var.hive_cache_status = status or ''
  if not request or not status then return end
  if FROM_INSTANCE[status] then store(request, hidden) else reuse(request, status) end
end

--- log_by_lua: called at the end of each request.
function M.log()
  local request = ngx.ctx.cache
  if not request then return end
  if request.terms and var.request_completion == 'OK' then
    index.keep(request.key, request.entry.file, request.terms)
  elseif request.terms then
    index.forget(request.key) -- The file may be the old or the new one.
  end
  if request.renews then index.end_renewal(request.key) end
end

return M
