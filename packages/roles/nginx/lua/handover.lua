--- Lets the master become the nginx that is installed, without closing a port. `src/program/handover.ts` has the steps.
--
-- Both halves run in the master while it reads its configuration: `leave` in the old program, `arrive` in the new one.

local cjson = require 'cjson.safe'
local ffi = require 'ffi'

ffi.cdef [[
int execv(const char *path, const char **arguments);
int fcntl(int file, int command, ...);
int memfd_create(const char *name, unsigned int flags);
int close(int file);
int setenv(const char *name, const char *value, int overwrite);
int unsetenv(const char *name);
]]

local M = {}

local C, F_SETFD, FD_CLOEXEC = ffi.C, 2, 1
local ORDER = 'handover.json'
local OWN_SOCKETS = { 'control/nginx.sock', 'temp/relay.sock' }
--- Names the descriptor with the copy of the shared memory. That copy has secrets, so it is no file on a disk.
local MEMORY = 'HIVEMIND_NGINX_MEMORY'

--- The other zones describe open requests, or the cache, whose entries the old workers may still invalidate.
local COPIED = {
  'hive_instances', 'hive_certificates', 'hive_bucket_keys', 'hive_clusters', 'hive_limits', 'hive_health',
  'hive_failed', 'hive_times', 'hive_slow_paths', 'hive_statistics'
}

local function save_memory(descriptor)
  local file = assert(io.open('/proc/self/fd/' .. descriptor, 'w'))
  for _, name in ipairs(COPIED) do
    local zone = ngx.shared[name]
    for _, key in ipairs(zone:get_keys(0)) do
      local seconds, value, flags = zone:ttl(key), zone:get(key)
      local line = value ~= nil and seconds and seconds >= 0 and cjson.encode({ name, key, value, seconds, flags or 0 })
      if line then assert(file:write(line, '\n')) end
    end
  end
  assert(file:close())
end

local function execute(order, descriptor)
  save_memory(descriptor)
  for _, file in ipairs(order.otherSockets) do C.fcntl(file, F_SETFD, ffi.new('int', FD_CLOEXEC)) end
  -- nginx takes the sockets in this variable instead of binding new ones.
  C.setenv('NGINX', table.concat(order.listeners, ';') .. ';', 1)
  C.setenv(MEMORY, tostring(descriptor), 1)
  local words = ffi.new('const char *[?]', #order.command + 1)
  for at, word in ipairs(order.command) do words[at - 1] = word end
  C.execv(words[0], words)
  error('cannot execute ' .. order.command[1] .. ': errno ' .. ffi.errno(), 0)
end

--- Returns only if there is no order, or if it fails. The reload then goes on with the old program.
local function leave()
  local file = io.open(ORDER, 'r')
  if not file then return end
  local order = cjson.decode(file:read('*a'))
  file:close()
  if not order or order.pid ~= ngx.worker.pid() then return end
  os.remove(ORDER)
  local descriptor = C.memfd_create('handover', 0)
  local _, problem = pcall(execute, order, descriptor)
  C.unsetenv(MEMORY)
  C.close(descriptor)
  ngx.log(ngx.EMERG, problem)
end

local function arrive(descriptor)
  C.unsetenv(MEMORY)
  for line in io.lines('/proc/self/fd/' .. descriptor) do
    local name, key, value, seconds, flags = unpack(cjson.decode(line))
    ngx.shared[name]:set(key, value, seconds, flags)
  end
  C.close(descriptor)
  -- These are bound anew, so that the role speaks only to the workers with the new memory.
  for _, path in ipairs(OWN_SOCKETS) do os.remove(path) end
end

--- init_by_lua, before any other module reads the shared memory.
function M.run()
  local descriptor = tonumber(os.getenv(MEMORY))
  if descriptor then arrive(descriptor) else leave() end
end

return M
