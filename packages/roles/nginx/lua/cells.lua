--- Numbers in shared memory that need not be exact at every moment: counts, and what is learned.
--
-- Each access to shared memory takes a lock of all workers. So a worker reads a cell at most once in `DELAY_SECONDS`,
-- and works with its own copy in between. When it is busy, it also collects its changes for so long.

local M = {}

local DELAY_SECONDS = 0.01
--- Changes in a second that are written at once.
local WRITES_MAX = 1000
local FORGET_SECONDS = 60

--- Cells with a change that is not written yet.
local changed = {}
--- When a timer was started that writes them; false for none.
local scheduled_at = false
local is_worker = false
local writes, counted_since = 0, 0

local function write(cell)
  if cell.added ~= 0 then
    cell.memory:incr(cell.key, cell.added, 0, cell.seconds)
  else
    cell.memory:set(cell.key, cell.value, cell.seconds or 0)
  end
  cell.added, cell.is_changed = 0, false
end

local function write_changed()
  for _, cell in ipairs(changed) do write(cell) end
  changed, scheduled_at = {}, false
end

local function note_change(cell, now)
  if now >= counted_since + 1 then writes, counted_since = 0, now end
  writes = writes + 1
  -- A worker that is ending gets no timer.
  if is_worker and writes > WRITES_MAX and not scheduled_at then
    scheduled_at = ngx.timer.at(DELAY_SECONDS, write_changed) and now or false
  end
  if not scheduled_at then return write(cell) end
  cell.is_changed, changed[#changed + 1] = true, cell
end

local function read(cell, now)
  -- nginx drops a timer when it has no connection left for it.
  if scheduled_at and now > scheduled_at + 1 then write_changed() end
  if not cell.is_changed then cell.value = cell.memory:get(cell.key) or false end
  cell.fresh_until = now + DELAY_SECONDS
end

function M.get(cell, now)
  if now >= cell.fresh_until then read(cell, now) end
  return cell.value
end

--- Of several workers that set a cell, the last one counts.
function M.set(cell, value, now)
  cell.value = value
  if not cell.is_changed then note_change(cell, now) end
end

--- For cells that are only counted, and read from their memory.
function M.add(cell, number, now)
  if number == 0 then return end
  cell.added = cell.added + number
  if not cell.is_changed then note_change(cell, now) end
end

--- @param seconds after which shared memory forgets it; nil for never
function M.cell(memory, key, seconds)
  return { memory = memory, key = key, seconds = seconds, value = false, added = 0, is_changed = false, fresh_until = 0 }
end

--- Tables that are emptied from time to time, since routes and instances go.
local lazy_tables = {}

--- A table that makes its missing values with `make(key)`.
function M.lazy(make)
  return setmetatable({}, {
    __index = function(values, key)
      values[key] = make(key)
      return values[key]
    end
  })
end

--- The same, for the life of a worker.
function M.kept(make)
  local values = M.lazy(make)
  lazy_tables[#lazy_tables + 1] = values
  return values
end

function M.start_worker()
  is_worker = true
  ngx.timer.every(FORGET_SECONDS, function()
    for _, values in ipairs(lazy_tables) do
      for key in pairs(values) do values[key] = nil end
    end
  end)
end

return M
