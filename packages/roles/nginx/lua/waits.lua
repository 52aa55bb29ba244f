--- How long instances took to answer requests, for a comparison with the baselines of their routes.
--
-- The role takes the counts every few seconds, by route and class of the time. Those that nobody takes expire.

local cjson = require 'cjson.safe'
local cells = require 'cells'
local workload = require 'workload'

local M = {}

local shared = ngx.shared.hive_waits

--- Class n has the times up to 1.05 ^ n milliseconds.
local LOG_STEP = math.log(1.05)
local KEPT_SECONDS = 60

--- By route and class.
local counts = cells.kept(function(route)
  return cells.lazy(function(class) return cells.cell(shared, route .. '|' .. class, KEPT_SECONDS) end)
end)

function M.class_of(ms)
  return (math.ceil(math.log(math.max(1, ms)) / LOG_STEP))
end

--- Counts an answer. @param ms time until its first byte
function M.count(route, ms, now)
  cells.add(counts[route][M.class_of(ms)], 1, now)
end

--- Answers `{ counts, open }`: the counts since the last call by `ROUTE|CLASS`, and the open requests of the instances
-- whose ids are in the body. @param memory with other counts; nil for these
function M.take(memory)
  memory = memory or shared
  ngx.req.read_body()
  local taken, open = {}, {}
  for _, key in ipairs(memory:get_keys(0)) do
    taken[key] = memory:get(key)
    memory:delete(key)
  end
  for _, id in ipairs(cjson.decode(ngx.req.get_body_data() or '') or {}) do open[id] = workload.open(id) end
  ngx.say(cjson.encode({ counts = taken, open = open }))
end

return M
