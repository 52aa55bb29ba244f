--- Limits the time that a worker spends on passwords. nginx hashes the password of each request, and the worker serves
-- no other site meanwhile.
--
-- After a login, the next one with the same secret has to wait for a multiple of the time that it took. That time is
-- measured, because it depends on the machine, the hash and the password, and because nginx hashes nothing for a client
-- that it refuses by its address. Each worker keeps its own account.
--
-- A browser sends the password with each asset of a page, so a worker remembers the logins that nginx has accepted.

local time = require 'resty.core.time'
local lrucache = require 'resty.lrucache'
local error_page = require 'error_page'
local statistics = require 'statistics'

local M = {}

--- MD5 and SHA of crypt(3) hash the whole password in every round. `htpasswd` and `openssl passwd` take no longer one.
local PASSWORD_BYTES_MAX = 256
--- With this factor, one secret gets a third of a worker's time, and many together get about half.
local PAUSE_FACTOR = 2
--- A quicker login costs no more than a TLS handshake.
local FREE_SECONDS = 0.001
--- No hash in the files takes longer. A measurement can, if nginx had no room for the timer that ends it.
local CHARGED_SECONDS_MAX = 5
local WAIT_SECONDS_MAX = 10
--- A request oversleeps by up to this part of the time that it has waited, so that a crowd does not wake together.
local JITTER = 0.1
local SLEEP_SECONDS_MIN = 0.001
local REMEMBERED_MAX, REMEMBERED_SECONDS = 1000, 60

--- The fingerprints of accepted logins.
local accepted = assert(lrucache.new(REMEMBERED_MAX))
--- When the next login may begin, by secret.
local paused_until = {}
--- The login that is being measured: its `secret`, and the worker's `cpu_seconds` at its start.
local measured = nil
--- The second in which the pending timer was set. Unlike a flag, this recovers from a timer that never runs.
local timer_second = nil

--- The clock of nginx stands still during a hash.
local function fresh_time()
  ngx.update_time()
  return time.monotonic_time()
end

--- Forgets the pauses that have ended. @return the number of the others
local function prune_pauses(now)
  local count = 0
  for secret, ends in pairs(paused_until) do
    if ends > now then count = count + 1 else paused_until[secret] = nil end
  end
  return count
end

local function end_measurement()
  if not measured then return end
  local secret, seconds = measured.secret, math.min(os.clock() - measured.cpu_seconds, CHARGED_SECONDS_MAX)
  measured = nil
  if seconds < FREE_SECONDS then return end
  local now = fresh_time()
  local busy_secrets = prune_pauses(now) + 1
  paused_until[secret] = now + seconds * PAUSE_FACTOR * busy_secrets
end

local function on_timer()
  timer_second = nil
  end_measurement()
end

--- No Lua runs right after a failed login. So the next login ends the measurement, or else the end of this event loop.
local function begin_measurement(secret)
  if timer_second ~= ngx.time() and ngx.timer.at(0, on_timer) then timer_second = ngx.time() end
  measured = { secret = secret, cpu_seconds = os.clock() }
end

--- @return whether the turn of this request has come in time
local function wait_for_turn(secret)
  local arrived = fresh_time()
  while true do
    end_measurement()
    local now, turn = fresh_time(), paused_until[secret] or 0
    if turn <= now then return true end
    if turn > arrived + WAIT_SECONDS_MAX then return false end
    ngx.sleep(turn - now + SLEEP_SECONDS_MIN + math.random() * JITTER * (now - arrived))
  end
end

--- nginx has no variable for the password. The header has `USER:PASSWORD` in base64 (RFC 7617).
local function password_bytes(user)
  local encoded = ngx.var.http_authorization:match('^%a+ +([^=]*)')
  return math.floor(#encoded * 3 / 4) - #user - 1
end

--- Covers the request's credentials and all users, so that a change of these counts at once. Nil without the file.
local function fingerprint(path)
  local file = io.open(ngx.config.prefix() .. path, 'rb')
  if not file then return nil end
  local users = file:read('*a')
  file:close()
  return users and ngx.hmac_sha1(users, ngx.var.http_authorization)
end

--- rewrite_by_lua: called last, so that nginx checks the password before the worker turns to another request.
-- @param secret the name of the route's users @param path their file, if the route remembers logins
function M.pace(secret, path)
  local user = ngx.var.remote_user
  if not user then return end
  if password_bytes(user) > PASSWORD_BYTES_MAX then
    ngx.header['WWW-Authenticate'] = 'Basic realm="Restricted"'
    return ngx.exit(ngx.HTTP_UNAUTHORIZED)
  end
  if not wait_for_turn(secret) then
    statistics.limited(ngx.var.hive_route)
    return error_page.limited(WAIT_SECONDS_MAX)
  end
  -- A remembered login waits for its turn too. Otherwise a quick answer would confirm guesses without any limit.
  local login = path and fingerprint(path)
  if login and accepted:get(login) then
    ngx.var.hive_realm = 'off'
    return
  end
  ngx.ctx.login = login
  begin_measurement(secret)
end

--- access_by_lua: nginx has accepted the password. If the file has changed meanwhile, it is unknown by which users.
function M.remember(path)
  local login = ngx.ctx.login
  if login and login == fingerprint(path) then accepted:set(login, true, REMEMBERED_SECONDS) end
end

return M
