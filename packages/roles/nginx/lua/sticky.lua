--- Sends the requests of one client to one instance, as long as there is that instance.

local M = {}

--- Routes to the same instances share a cookie, whatever groups they have.
local function cookie_of(request)
  return ('hive_%08x'):format(ngx.crc32_short(request.plan.grouped or request.pool))
end

--- What a client gets instead of an address of the cluster.
local function tag_of(instance)
  return ngx.md5(instance.id):sub(1, 16)
end

--- The instance with the highest score for the address of the client. Of the others, nobody's changes when one goes.
-- CRC32 would not spread clients evenly: its difference between two instances is the same for all clients.
local function by_address(request, instances)
  local best, highest
  for _, instance in ipairs(instances) do
    local score = ngx.md5(ngx.var.remote_addr .. ' ' .. instance.id)
    if not request.tried[instance.id] and (not best or score > highest) then best, highest = instance, score end
  end
  return best
end

local function by_cookie(request, instances)
  local tag = ngx.var['cookie_' .. cookie_of(request)]
  if not tag then return nil end
  for _, instance in ipairs(instances) do
    if tag_of(instance) == tag and not request.tried[instance.id] then return instance end
  end
end

--- The instance that a client must get; nil when any will do.
function M.instance(request, instances)
  local sticky = request.plan.sticky
  if sticky == 'address' then return by_address(request, instances) end
  if sticky == 'cookie' then return by_cookie(request, instances) end
end

--- header_filter_by_lua: the client gets a cookie when it has none of its instance.
function M.set_cookie()
  local request = require('proxy').request()
  if not request or not request.instance then return end
  local cookie, tag = cookie_of(request), tag_of(request.instance)
  if ngx.var['cookie_' .. cookie] == tag then return end
  local cookies = ngx.header['Set-Cookie'] or {}
  if type(cookies) == 'string' then cookies = { cookies } end
  cookies[#cookies + 1] = cookie .. '=' .. tag .. '; Path=/; HttpOnly; SameSite=Lax'
  ngx.header['Set-Cookie'] = cookies
end

return M
