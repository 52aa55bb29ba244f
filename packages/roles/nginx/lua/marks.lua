--- The header by which one cluster shows another that a request is its own: `SIGNATURE TIME KIND SCHEME ID CLIENT`.
--
-- The signature (HMAC-SHA256) also covers method, host and path, so the secret is never sent, and a mark fits no other
-- request. The client is last, since nginx takes the last word for the address. `src/clusters/marks.ts` makes the same.
-- A request with an invalid signature gets status 421.

local ffi = require 'ffi'

-- nginx is linked with OpenSSL.
ffi.cdef [[
const void *hive_sha256(void) __asm__("EVP_sha256");
unsigned char *hive_hmac(const void *digest, const void *key, int key_length, const char *text, size_t length,
  unsigned char *result, unsigned int *result_length) __asm__("HMAC");
int hive_compare(const void *one, const void *other, size_t length) __asm__("CRYPTO_memcmp");
]]

local M = {}

M.HEADER = 'x-hivemind-cluster'

local var = ngx.var
--- `keys` has the lines of the secret. The first one signs.
local shared = ngx.shared.hive_clusters

--- How far clocks may differ.
local VALID_SECONDS = 300
local DIGEST_BYTES = 32
local digest = ffi.new('unsigned char[?]', DIGEST_BYTES)

local function signature_of(key, fields)
  local text = table.concat({ fields, ngx.req.get_method(), var.host .. var.hive_port, var.request_uri }, '\n')
  ffi.C.hive_hmac(ffi.C.hive_sha256(), key, #key, text, #text, digest, nil)
  return ngx.encode_base64(ffi.string(digest, DIGEST_BYTES))
end

--- The mark for the present request. @param kind why it is sent: `overload` or `outage`
function M.make(kind)
  local fields = table.concat({ ngx.time(), kind, var.hive_scheme, var.hive_id, var.remote_addr }, ' ')
  return signature_of((shared:get('keys') or ''):match('[^\n]*'), fields) .. ' ' .. fields
end

--- The header of the present request; a table if it has several. `$http_NAME` would also match it with underscores.
function M.of_request()
  return rawget(ngx.req.get_headers(0), M.HEADER)
end

--- @return `{ kind, scheme, id, client }` of a mark, which may be false
function M.fields(mark)
  local kind, scheme, id, client = mark:match('^%S+ %d+ (%l+) (https?) (%x+) ([%x:.]+)$')
  return kind and { kind = kind, scheme = scheme, id = id, client = client }
end

--- Why the mark of the present request does not count, in one word; nil if it does.
function M.fault(mark)
  local signature, fields, time = mark:match('^(%S+) ((%d+) .*)$')
  if not signature or not M.fields(mark) then return 'secret' end
  for key in (shared:get('keys') or ''):gmatch('[^\n]+') do
    local expected = signature_of(key, fields)
    if #signature == #expected and ffi.C.hive_compare(signature, expected, #expected) == 0 then
      return math.abs(tonumber(time) - ngx.time()) > VALID_SECONDS and 'clock' or nil
    end
  end
  return 'secret'
end

return M
