--- Certificates by name, in memory that all workers share, so that a new one needs no reload.
--
-- Keys of the memory are `pem|ID` for a key with its certificate chain, `id|NAME` for the certificate of a name, with
-- the time when it expires as flags, `account|NAME` for the account at the CA that orders it, and `default` for the
-- certificate of all other names.

local cjson = require 'cjson.safe'
local ssl = require 'ngx.ssl'

local M = {}

local FILE = 'certificates.json'
local shared = ngx.shared.hive_certificates

local CHALLENGES = '/.well-known/acme-challenge/'

--- Parsed keys and chains of this worker by id. An import can change the chain of an id, so each has its text.
local parsed, count = {}, 0
local PARSED_MAX = 2000

--- Replaces everything: `{ pems = { ID = PEM }, names = { NAME = { ID, SECONDS } }, accounts = { NAME = THUMBPRINT } }`,
-- and `default = ID` if there is one.
-- @return why not
local function replace(update)
  local present = {}
  local function store(key, value, flags)
    present[key] = true
    local stored, problem = shared:safe_set(key, value, 0, flags or 0)
    return not stored and problem or nil
  end
  -- A name never has a certificate that is not there yet.
  for id, pem in pairs(update.pems) do
    local problem = store('pem|' .. id, pem)
    if problem then return problem end
  end
  for name, found in pairs(update.names) do
    local problem = store('id|' .. name, found[1], found[2])
    if problem then return problem end
  end
  for name, account in pairs(update.accounts) do
    local problem = store('account|' .. name, account)
    if problem then return problem end
  end
  if type(update.default) == 'string' then
    local problem = store('default', update.default)
    if problem then return problem end
  end
  for _, key in ipairs(shared:get_keys(0)) do
    if not present[key] then shared:delete(key) end
  end
end

local function read(text)
  local update = cjson.decode(text)
  if type(update) ~= 'table' or type(update.pems) ~= 'table' or type(update.names) ~= 'table' or
    type(update.accounts) ~= 'table' then return nil end
  return update
end

--- Reads the file when nginx starts. A reload keeps what is in memory.
function M.load()
  if #shared:get_keys(1) > 0 then return end
  local file = io.open(FILE, 'r')
  if not file then return end
  local update = read(file:read('*a'))
  file:close()
  local problem = not update and 'it is damaged' or replace(update)
  if problem then ngx.log(ngx.ERR, FILE, ': ', problem) end
end

--- Answers the PUT.
function M.put()
  ngx.req.read_body()
  local update = read(ngx.req.get_body_data() or '')
  local problem = not update and 'expected {"pems":{},"names":{},"accounts":{}}' or replace(update)
  if problem then
    ngx.status = update and 507 or 400
    return ngx.say(problem)
  end
  ngx.say('stored')
end

--- What is stored for a name, or for a wildcard that contains it.
local function find(prefix, name)
  local value, flags = shared:get(prefix .. name)
  if value then return value, flags end
  local parent = name:match('^[^.]+(%..+)$')
  if parent then return shared:get(prefix .. '*' .. parent) end
end

local function parse(id)
  local pem = shared:get('pem|' .. id)
  if not pem then return parsed[id] end
  if parsed[id] and parsed[id].pem == pem then return parsed[id] end
  local chain, problem = ssl.parse_pem_cert(pem)
  local key
  if chain then key, problem = ssl.parse_pem_priv_key(pem) end
  if not key then
    ngx.log(ngx.ERR, 'certificate ', id, ': ', problem)
    return nil
  end
  if count >= PARSED_MAX then parsed, count = {}, 0 end
  parsed[id], count = { pem = pem, chain = chain, key = key }, count + 1
  return parsed[id]
end

--- ssl_certificate_by_lua: a name without a certificate gets the default one, or else a self-signed one that says so.
function M.choose()
  local name = ssl.server_name()
  local id = name and find('id|', name:lower()) or shared:get('default')
  local found = id and parse(id)
  if not found then return end
  ssl.clear_certs()
  local set, problem = ssl.set_cert(found.chain)
  if set then set, problem = ssl.set_priv_key(found.key) end
  if not set then ngx.log(ngx.ERR, 'certificate ', id, ': ', problem) end
end

--- set_by_lua, for each request. Sets `$hive_challenge` to the answer for the CA (RFC 8555 8.3): the same for each token,
-- so that every node knows it.
-- @return where the request belongs if it came without encryption, and there is a valid certificate; otherwise empty
function M.secure_origin(port)
  local host, uri = ngx.var.host, ngx.var.uri
  if uri:sub(1, #CHALLENGES) == CHALLENGES then
    local token, account = uri:sub(#CHALLENGES + 1), find('account|', host)
    if account and token:match('^[%w_-]+$') then ngx.var.hive_challenge = token .. '.' .. account end
  end
  if ngx.var.scheme == 'https' or ngx.var.hive_scheme == 'https' then return '' end
  -- A client of a trusted proxy that names no port uses those of the proxy, and not ours.
  if ngx.var.hive_is_trusted == '1' and ngx.var.hive_port == '' then port = '' end
  local id, expires = find('id|', host)
  return id and (expires or 0) > ngx.time() and 'https://' .. host .. port or ''
end

return M
