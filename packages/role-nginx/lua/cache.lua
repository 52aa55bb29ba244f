--- Chooses the name under which an answer is kept in the cache of nginx.
--
-- The name contains the last purge that concerns the path. So what was kept before a purge is not found any more, also
-- if a request for it was still running.

local instances = require 'instances'

local M = {}

--- Names of answers that were not kept.
local personal = ngx.shared.hive_personal
--- nginx lets one request for an answer pass and the others wait. If it cannot be kept, they would go one by one.
local PERSONAL_SECONDS = 60

--- Headers that say nothing about who asks, or that the instance does not get. Any other one may: there is no list of
-- the names that applications give their keys and sessions.
local IMPERSONAL = [[^(accept(-charset|-encoding|-language)?|cache-control|cdn-loop|connection|dnt|host|keep-alive|]] ..
  [[if-(match|modified-since|none-match|range|unmodified-since)|origin|pragma|priority|purpose|range|referer|]] ..
  [[save-data|sec-(ch-.*|fetch-.*|gpc|purpose)|te|traceparent|upgrade-insecure-requests|user-agent|via|]] ..
  [[x-(forwarded-(for|host|proto)|real-ip|request-id|requested-with))$]]
local STICKY_COOKIES = [[^(hive_[0-9a-f]+=[0-9a-f]+(; )?)+$]]

local function is_anonymous(ignores_cookies)
  for name, value in pairs(ngx.req.get_headers(0)) do
    if name == 'cookie' then
      local cookies = type(value) == 'table' and table.concat(value, '; ') or value
      if not ignores_cookies and not ngx.re.find(cookies, STICKY_COOKIES, 'jo') then return false end
    elseif not ngx.re.find(name, IMPERSONAL, 'jo') then
      return false
    end
  end
  return true
end

--- The number of the last purge of a path.
local function last_purge(route, path)
  local last = 0
  for _, purge in ipairs(instances.of('purges:' .. route)) do
    if purge.number > last and ngx.re.find(path, purge.pattern, 'jo') then last = purge.number end
  end
  return last
end

--- Called before each request of a route with a cache.
-- @param id of the route and its targets @param ignores_cookies whether its target gets none
function M.choose_name(route, id, ignores_cookies)
  local var = ngx.var
  local purge = last_purge(route, var.hive_path)
  local name = table.concat({ id, purge, var.hive_scheme, var.host .. var.hive_port, var.request_uri }, ' ')
  var.hive_cache_name = name
  if is_anonymous(ignores_cookies) then var.hive_requester = 'anybody' end
  if personal:get(ngx.md5_bin(name)) then var.hive_cache_bypass = 'personal' end
end

--- Whether an instance has forbidden to keep its answer, or nginx does not keep it.
local function is_personal(var)
  if var.upstream_http_set_cookie or var.hive_cache_personal ~= '' then return true end
  local control = (var.upstream_http_cache_control or ''):lower()
  return control:find('private', 1, true) or control:find('no-', 1, true) or control:find('max-age=0', 1, true)
end

--- Called at the end of each request.
function M.log()
  local var = ngx.var
  local was_sought = var.upstream_cache_status == 'MISS' or var.hive_cache_bypass ~= ''
  if not was_sought then return end
  local key = ngx.md5_bin(var.hive_cache_name)
  if is_personal(var) then
    personal:set(key, true, PERSONAL_SECONDS)
  elseif ngx.status == ngx.HTTP_OK then
    personal:delete(key)
  end
end

return M
