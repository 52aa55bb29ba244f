--- Limits how many requests of a route are repeated, so that retries cannot multiply an overload.
--
-- Each request earns a part of a retry, and what was earned or owed fades. Each worker has a budget of its own.

local M = {}

local EARNED = 0.2
--- Retries that a route may owe, so that one with few requests has some.
local RESERVE = 20
local FADING_SECONDS = 10

--- `{ balance, at }` by route.
local budgets = {}

--- Adds to the budget of a route. @return whether a retry is left
local function add(route, retries, now)
  local budget = budgets[route]
  if not budget then
    budget = { balance = 0, at = now }
    budgets[route] = budget
  elseif now > budget.at then
    budget.balance, budget.at = budget.balance * math.exp((budget.at - now) / FADING_SECONDS), now
  end
  budget.balance = budget.balance + retries
  return budget.balance >= 1 - RESERVE
end

--- Counts a new request. @return whether a retry is left
function M.earn(route, now)
  return (add(route, EARNED, now))
end

function M.has_retry(route, now)
  return add(route, 0, now)
end

function M.spend(route, now)
  add(route, -1, now)
end

return M
