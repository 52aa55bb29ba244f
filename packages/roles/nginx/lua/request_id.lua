--- Ids of requests, like `$request_id` of nginx. That asks OpenSSL for each, which takes a tenth of a request's time.

local ffi = require 'ffi'

local M = {}

ffi.cdef [[
  ssize_t hive_getrandom(void *buffer, size_t length, unsigned flags) __asm__("getrandom");
  unsigned char *hive_hex_dump(unsigned char *to, unsigned char *from, size_t length) __asm__("ngx_hex_dump");
]]

--- The kernel fills up to 256 bytes in one call, whatever signals come.
local BYTES, DIGITS = 256, 32
local bytes, digits = ffi.new('unsigned char[?]', BYTES), ffi.new('unsigned char[?]', 2 * BYTES)
local used = 2 * BYTES

function M.next()
  if used == 2 * BYTES then
    assert(ffi.C.hive_getrandom(bytes, BYTES, 0) == BYTES, 'the kernel has no random bytes')
    ffi.C.hive_hex_dump(digits, bytes, BYTES)
    used = 0
  end
  used = used + DIGITS
  return (ffi.string(digits + used - DIGITS, DIGITS))
end

return M
