--- What is in the files of the cache. nginx tells Lua nothing about a file before it sends it.
--
-- A URL has a generation and the `Vary` of its last answer. These and the headers of a request lead to an entry, which
-- names a file. Generations and files have random names: when the memory is full and forgets one, its answers are gone.
--
-- An entry has `file`, and `is_passed` if the last answer was not kept. For a kept answer it has:
--   received   when it came, or was confirmed
--   age        its `Age` at that time
--   fresh      seconds from then for which it is fresh
--   held       seconds from then for which nginx may take it for fresh
--   is_strict  whether it must not be used when it is stale

local rules = require 'cache_rules'

local M = {}

local index = ngx.shared.hive_cache

local URL = '^(%x+) ?(.*)$'
local PASSED_SECONDS = 60
--- After this time another request may renew an answer, also if the first one never says that it has ended.
local RENEWAL_SECONDS = 10

local function random_name()
  return ngx.var.request_id:sub(1, 12)
end

--- Requests that come together get the same value.
local function get_or_begin(key)
  local value = index:get(key)
  if value then return value end
  index:add(key, random_name())
  return index:get(key) or random_name()
end

--- @return `{ key, generation, vary }`
function M.url(name)
  local key = ngx.md5_bin(name)
  local generation, vary = get_or_begin(key):match(URL)
  return { key = key, generation = generation, vary = vary }
end

--- @return whether it is set; not if another request has changed the URL meanwhile
function M.set_vary(url, vary)
  local generation, before = (index:get(url.key) or ''):match(URL)
  local is_unchanged = generation == url.generation and before == url.vary
  url.vary = vary
  return is_unchanged and index:replace(url.key, generation .. ' ' .. vary)
end

function M.forget_url(name)
  index:delete(ngx.md5_bin(name))
end

--- The key of the entry for a request with these headers.
function M.key(url, headers)
  local parts = { url.key, url.generation, url.vary }
  for name in rules.names_of(url.vary) do
    local value = rules.joined(rawget(headers, name), ', ')
    parts[#parts + 1] = value and '=' .. value or ''
  end
  return ngx.md5_bin(table.concat(parts, '\n'))
end

local function parse_entry(text)
  local file, received, age, fresh, held, strict = text:match('^(%x+) (%S+) (%S+) (%S+) (%S+) (%d)$')
  if not file then return { file = text:match('^%x+'), is_passed = text:sub(-1) == '-' } end
  return {
    file = file, received = tonumber(received), age = tonumber(age), fresh = tonumber(fresh), held = tonumber(held),
    is_strict = strict == '1'
  }
end

function M.entry(key)
  return parse_entry(get_or_begin(key))
end

--- Compares an entry that a request has read with the present one.
-- @return whether the key still has that file, and whether also no answer was kept in it since
function M.compare(key, entry)
  local present = parse_entry(index:get(key) or '')
  local has_file = present.file == entry.file
  return has_file, has_file and present.received == entry.received
end

--- @param terms the fields of a kept answer
function M.keep(key, file, terms)
  local strict = terms.is_strict and 1 or 0
  index:set(key, table.concat({ file, terms.received, terms.age, terms.fresh, terms.held, strict }, ' '))
  M.end_renewal(key)
end

--- Notes that an answer was not kept. An earlier one is outdated by that.
function M.pass(key, entry)
  index:set(key, (entry.received and random_name() or entry.file) .. '-', PASSED_SECONDS)
end

function M.forget(key)
  index:delete(key)
end

--- @return whether this request is the first to renew an answer, and when the first one has begun
function M.begin_renewal(key, now)
  if index:add(key .. 'r', now, RENEWAL_SECONDS) then return true, now end
  return false, index:get(key .. 'r') or now
end

function M.end_renewal(key)
  index:delete(key .. 'r')
end

return M
