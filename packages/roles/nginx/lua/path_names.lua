--- The name by which the balancer knows a request: its method and the words of its path, such as `GET /users/*/orders`.
--
-- Every segment that is not made of words becomes `*`. So paths with ids count as one, and a name has no token,
-- address or query. Pure.

local M = {}

local SEGMENTS_MAX, SEGMENT_LENGTH_MAX = 6, 32
local WORDS_MAX, WORD_LENGTH_MAX = 4, 15
local METHODS = { GET = true, HEAD = true, POST = true, PUT = true, PATCH = true, DELETE = true, OPTIONS = true }
--- What follows a segment with one of these is a secret, whatever it looks like.
local BEFORE_SECRET = { 'token', 'key', 'secret', 'password', 'reset', 'invit', 'hook', 'share', 'verif', 'confirm' }

--- Random letters have few vowels, and capitals anywhere.
local function is_word(word)
  if word:find('^v%d%d?$') then return true end
  return #word <= WORD_LENGTH_MAX and (word:find('^%l+$') or word:find('^%u%l%l+$')) ~= nil and
    not word:lower():find(('[^aeiouy]'):rep(5))
end

--- @return `id`, `words`, or `guard` for words that a secret follows
local function kind_of(segment)
  local count = 0
  for word in segment:gsub('(%l)(%u)', '%1-%2'):gmatch('[^._-]+') do
    count = count + 1
    if count > WORDS_MAX or not is_word(word) then return 'id' end
  end
  for _, part in ipairs(BEFORE_SECRET) do
    if segment:lower():find(part, 1, true) then return 'guard' end
  end
  return 'words'
end

--- Kinds by segment, since most are one of a few.
local kinds, count = {}, 0
local KINDS_MAX = 1000

local function learn_kind(segment)
  if count == KINDS_MAX then kinds, count = {}, 0 end
  kinds[segment], count = kind_of(segment), count + 1
  return kinds[segment]
end

--- @param target the path as the client has sent it, with or without a query
function M.of(method, target)
  local path, segments, kind = '', 0, nil
  for segment in target:match('^[^?#]*'):gmatch('[^/]+') do
    segments = segments + 1
    if segments > SEGMENTS_MAX then
      path = path .. '/*'
      break
    end
    kind = (kind == 'guard' or #segment > SEGMENT_LENGTH_MAX) and 'id' or kinds[segment] or learn_kind(segment)
    path = path .. '/' .. (kind == 'id' and '*' or segment)
  end
  return (METHODS[method] and method or 'OTHER') .. ' ' .. (path == '' and '/' or path)
end

return M
