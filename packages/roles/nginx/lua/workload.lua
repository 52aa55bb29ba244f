--- The open requests of each instance, in memory that all workers share.
--
-- Keys of an instance are its id for its load, and its id with `|ended` for how many requests have ended, and with
-- `|slots` for how many it handles at once. A load is one number, so that it is changed and read in one step: the open
-- requests, plus `WORK` times the milliseconds that they are expected to take.
-- Each worker also keeps its part in `shares`, by its pid, so that others can take it off when it has been killed.

local cells = require 'cells'

local M = {}

local shared = ngx.shared.hive_loads
local shares = ngx.shared.hive_load_shares

local WORK = 2 ^ 20

--- How far one answer moves the number of slots.
local STEP = 0.05
--- Of n busy slots, the one that was taken last is free first in one of n cases. The number of slots grows if that is
-- seen in at least this part of the expected cases: answers that come together may also be read in another order.
local PART_SEEN = 0.4

local CLEANING_SECONDS = 10
--- The worker that cleans now may have missed one that was killed a moment ago.
local AGAIN_SECONDS = 0.5

--- The keys of instances that this worker has used lately, by id.
local keys = {}

local function keys_of(id)
  local known = keys[id]
  if known then return known end
  known = { share = ngx.worker.pid() .. '|' .. id, ended = id .. '|ended', slots = cells.cell(shared, id .. '|slots') }
  keys[id] = known
  return known
end

--- How many requests an instance handles at once, as far as they have shown.
function M.slots(id, now)
  return (math.floor((cells.get(keys_of(id).slots, now) or 1) + 0.5))
end

--- @return the open requests, and the milliseconds that they are expected to take
function M.load(id)
  local load = math.max(0, shared:get(id) or 0)
  return load % WORK, math.floor(load / WORK)
end

function M.open(id)
  return (M.load(id))
end

function M.ended(id)
  return shared:get(keys_of(id).ended) or 0
end

--- Adds a request. @param work whole milliseconds, as sums of fractions would drift
-- @param entry a table to use again; nil for none @return what `remove` needs
function M.add(id, work, entry)
  local key, load = keys_of(id), 1 + work * WORK
  -- In this order: if another request ends in between, the instance seems to have fewer slots, not more.
  local ended = shared:get(key.ended) or 0
  shares:incr(key.share, load, 0)
  entry = entry or {}
  entry.load, entry.ended, entry.ahead = load, ended, shared:incr(id, load, 0) % WORK - 1
  return entry
end

--- Removes a request that has been answered, or has failed.
--
-- An instance with one slot answers in the order of requests. So if some that came before this one are still open, it
-- has a slot for each of them, and one for this.
--
-- @param entry gets `passed`: at least so many later requests have ended before it
-- @param answered_at the present time if it has been answered
function M.remove(id, entry, answered_at)
  local key = keys_of(id)
  shares:incr(key.share, -entry.load)
  shared:incr(id, -entry.load)
  local ended = shared:incr(key.ended, 1, 0) - 1
  entry.passed = ended - entry.ended - entry.ahead
  if not answered_at or entry.ahead == 0 then return end
  local slots = cells.get(key.slots, answered_at) or 1
  if entry.ahead + 1 <= slots then return end
  local seen = 1 - entry.passed
  local step = STEP * ((seen > slots and 1 or 0) - PART_SEEN / (slots + 1))
  cells.set(key.slots, math.max(1, slots + step), answered_at)
end

local function forget_idle()
  for id, key in pairs(keys) do
    if (shares:get(key.share) or 0) == 0 then
      shares:delete(key.share)
      keys[id] = nil
    end
  end
end

--- By its title.
local function is_worker(pid)
  local file = io.open('/proc/' .. pid .. '/cmdline')
  if not file then return false end
  local title = file:read('*a')
  file:close()
  return title:find('nginx: worker', 1, true) == 1
end

--- Takes off the requests of workers that are gone. Old and new ones run side by side after a reload.
local take_off_gone
function take_off_gone()
  if not shares:add('cleaning', true, CLEANING_SECONDS) then return ngx.timer.at(AGAIN_SECONDS, take_off_gone) end
  local running = {}
  for _, key in ipairs(shares:get_keys(0)) do
    local pid, id = key:match('^(%d+)|(.*)$')
    if pid and running[pid] == nil then running[pid] = is_worker(pid) end
    if pid and not running[pid] then
      shared:incr(id, -(shares:get(key) or 0))
      shares:delete(key)
    end
  end
  shares:delete('cleaning')
end

--- Called when a worker starts. It gets its title after that, so requests of an earlier one with its pid go as well.
function M.start_worker()
  take_off_gone()
  ngx.timer.every(CLEANING_SECONDS, take_off_gone)
  ngx.timer.every(CLEANING_SECONDS, forget_idle)
end

return M
