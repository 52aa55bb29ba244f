--- The instances of each pool, in memory that all workers share, so that a change needs no reload. So are the purges of
--- each route, and the names of the pools whose requests are held.
--
-- The role replaces them with a PUT on the control socket. It writes the same text to a file first: the memory survives
-- a reload of nginx and not a restart, which reads the file.

local cjson = require 'cjson.safe'

local M = {}

local FILE = 'instances.json'
local shared = ngx.shared.hive_instances

--- Lists that this worker has decoded: { key, version, instances } by pool.
local decoded = {}
local NONE, HELD = {}, { true }

--- Reads `{ writer, index, pools, purges, held }`. `writer` orders the processes of the role by the time when they
-- started, in milliseconds since the machine did; `index` counts the updates of one.
local function read(text)
  local update = cjson.decode(text)
  if type(update) ~= 'table' or type(update.writer) ~= 'number' or type(update.index) ~= 'number' or
    type(update.pools) ~= 'table' then return nil end
  for route, purges in pairs(update.purges or {}) do update.pools['purges:' .. route] = purges end
  return update
end

--- Stores a list if it has changed.
local function store(pool, instances)
  local text = cjson.encode(instances)
  if shared:get('list|' .. pool) == text then return true end
  local stored, problem = shared:safe_set('list|' .. pool, text)
  if not stored then return false, problem end
  -- After the list: a worker that reads in between reads again.
  return shared:incr('version|' .. pool, 1, 0)
end

--- Replaces all pools. @return why not, with a status
local function replace(update)
  local writer, index = shared:get('writer') or 0, shared:get('index') or 0
  if update.writer < writer or (update.writer == writer and update.index < index) then
    return 409, 'there are newer instances, of index ' .. index
  end
  -- A hold begins before its pool is emptied, and ends after that is filled, since other workers read meanwhile.
  for _, pool in ipairs(update.held or NONE) do
    update.pools['held:' .. pool] = HELD
    store('held:' .. pool, HELD)
  end
  for pool, instances in pairs(update.pools) do
    local stored, problem = store(pool, instances)
    if not stored then return 507, problem end
  end
  for _, key in ipairs(shared:get_keys(0)) do
    local pool = key:match('^list|(.*)$')
    if pool and not update.pools[pool] then
      shared:delete(key)
      shared:incr('version|' .. pool, 1, 0)
    end
  end
  shared:set('writer', update.writer)
  shared:set('index', update.index)
end

local function boot_id()
  local file = io.open('/proc/sys/kernel/random/boot_id', 'r')
  if not file then return '' end
  local id = file:read('*l')
  file:close()
  return id
end

--- Drops the instances of this node, whose checks date from before the boot. A unix socket has no port and no check.
local function drop_own(update)
  for _, instances in pairs(update.pools) do
    for index = #instances, 1, -1 do
      if instances[index].node == update.node and instances[index].port ~= 0 then table.remove(instances, index) end
    end
  end
end

--- Reads the file when nginx starts. A reload keeps what is in memory.
function M.load()
  if shared:get('index') then return end
  local file = io.open(FILE, 'r')
  if not file then return end
  local update = read(file:read('*a'))
  file:close()
  if not update then return ngx.log(ngx.ERR, FILE, ' is damaged; waiting for the role to send the instances') end
  -- Any process of the role knows better: the machine may have restarted since, and `writer` begun again.
  update.writer, update.index = 0, 0
  if update.boot and update.boot ~= boot_id() then drop_own(update) end
  local _, problem = replace(update)
  if problem then ngx.log(ngx.ERR, FILE, ': ', problem) end
end

--- Answers the PUT.
function M.put()
  ngx.req.read_body()
  local update = read(ngx.req.get_body_data() or '')
  local status, problem = 400, 'expected {"writer":N,"index":N,"pools":{}}'
  if update then status, problem = replace(update) end
  if problem then
    ngx.status = status
    return ngx.say(problem)
  end
  ngx.say('stored')
end

--- The instances of a pool: `{ id, address, port, node }`, where `id` is unique among all pools.
function M.of(pool)
  local known = decoded[pool]
  local key = known and known.key or 'version|' .. pool
  local version = shared:get(key)
  if not version then return NONE end
  if known and known.version == version then return known.instances end
  local instances = cjson.decode(shared:get('list|' .. pool) or '[]') or NONE
  decoded[pool] = { key = key, version = version, instances = instances }
  return instances
end

--- Whether the requests of a pool wait while it is empty.
function M.is_held(pool)
  return #M.of('held:' .. pool) > 0
end

return M
