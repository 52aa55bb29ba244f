--- Requests to buckets: those to private ones are signed (AWS Signature Version 4, in the header `Authorization`).

local cjson = require 'cjson.safe'
local ffi = require 'ffi'

-- nginx is linked with OpenSSL.
ffi.cdef [[
const void *EVP_sha256(void);
unsigned char *HMAC(const void *digest, const void *key, int key_length, const unsigned char *text, size_t length,
  unsigned char *result, unsigned int *result_length);
unsigned char *SHA256(const unsigned char *text, size_t length, unsigned char *result);
]]

local M = {}

--- Keys by the host of the bucket, as the role has sent them. They are in memory only.
local shared = ngx.shared.hive_bucket_keys

local ALGORITHM = 'AWS4-HMAC-SHA256'
local SIGNED_HEADERS = 'host;x-amz-content-sha256;x-amz-date'
local DIGEST_BYTES = 32
local digest = ffi.new('unsigned char[?]', DIGEST_BYTES)

local function hex(bytes)
  return (bytes:gsub('.', function(char) return ('%02x'):format(char:byte()) end))
end

local function sha256(text)
  ffi.C.SHA256(text, #text, digest)
  return hex(ffi.string(digest, DIGEST_BYTES))
end

local function hmac(key, text)
  ffi.C.HMAC(ffi.C.EVP_sha256(), key, #key, text, #text, digest, nil)
  return ffi.string(digest, DIGEST_BYTES)
end

--- The digest of no body.
local NO_BODY = sha256('')

--- @param keys `{ accessKeyId, secretAccessKey, region }` @param path encoded @param time as 20300131T180000Z
-- @return the header `Authorization`
function M.authorization(keys, method, host, path, query, time)
  local request = table.concat({
    method, path, query, 'host:' .. host, 'x-amz-content-sha256:' .. NO_BODY, 'x-amz-date:' .. time, '', SIGNED_HEADERS,
    NO_BODY
  }, '\n')
  local day = time:sub(1, 8)
  local scope = table.concat({ day, keys.region, 's3', 'aws4_request' }, '/')
  local key = 'AWS4' .. keys.secretAccessKey
  for _, part in ipairs({ day, keys.region, 's3', 'aws4_request' }) do key = hmac(key, part) end
  local signature = hex(hmac(key, table.concat({ ALGORITHM, time, scope, sha256(request) }, '\n')))
  return ('%s Credential=%s/%s,SignedHeaders=%s,Signature=%s'):format(
    ALGORITHM, keys.accessKeyId, scope, SIGNED_HEADERS, signature)
end

--- A path as it is signed: all but these characters is encoded.
local function encode(path)
  return (path:gsub('[^%w%-._~/]', function(char) return ('%%%02X'):format(char:byte()) end))
end

--- Called before each request to a bucket. @param method with which nginx asks; nil for that of the client
function M.prepare(host, method)
  local var = ngx.var
  local path = encode(var.uri)
  local keys = cjson.decode(shared:get(host) or 'null')
  if not keys or keys == cjson.null then
    var.hive_object = path .. (var.is_args or '') .. (var.args or '')
    return
  end
  -- Without the query: with the keys, it could ask for more than objects, such as a list of them.
  var.hive_object = path
  var.hive_object_time = os.date('!%Y%m%dT%H%M%SZ', ngx.time())
  var.hive_object_digest = NO_BODY
  var.hive_object_signature = M.authorization(
    keys, method or ngx.req.get_method(), host, path, '', var.hive_object_time)
end

--- Answers the PUT of all keys.
function M.put()
  ngx.req.read_body()
  local keys = cjson.decode(ngx.req.get_body_data() or '') or {}
  for _, host in ipairs(shared:get_keys(0)) do if not keys[host] then shared:delete(host) end end
  for host, one in pairs(keys) do shared:set(host, cjson.encode(one)) end
  ngx.say('stored')
end

return M
