--- What a shared cache may keep, for whom, and how long (RFC 9111 3 and 4.2).
--
-- These do not make a request personal: the cookie of `--sticky`, cookies sent to a bucket, the request ids of large
-- CDNs, and headers that `--request-header` replaces, unless a directive uses a variable.
-- An answer that arrived with an `Age` expires earlier than nginx thinks. Meanwhile it is served stale only if no
-- instance answers. After a 304, an answer is fresh again with its old headers.
--
-- Headers that are targeted at CDNs (RFC 9213) only restrict. What they allow may rely on a CDN's own keys and purges.

local M = {}

--- Headers that say nothing about who asks, or that the instance does not get. Any other one may: there is no list of
-- the names that applications give their keys and sessions.
local IMPERSONAL = [[^(accept(-charset|-encoding|-language)?|cache-control|cdn-loop|connection|dnt|host|keep-alive|]] ..
  [[if-(match|modified-since|none-match|range|unmodified-since)|origin|pragma|priority|purpose|range|referer|]] ..
  [[save-data|sec-(ch-.*|fetch-.*|gpc|purpose)|te|traceparent|upgrade-insecure-requests|user-agent|via|]] ..
  [[x-(forwarded-(for|host|proto)|hivemind-cluster|real-ip|request-id|requested-with))$|]] ..
  -- The ids that CDNs give to each request.
  [[^(cf-ray|x-amz-cf-id|x-amzn-trace-id|x-azure-ref|x-cloud-trace-context)$]]
local STICKY_COOKIES = [[^(hive_[0-9a-f]+=[0-9a-f]+(; )?)+$]]

--- A `Vary` that names only the form of an answer.
local BY_FORM = [[^(?:(?:accept[a-z-]*|origin)[,;\s]*)*+$]]
--- No later request is known to match: the instance gets these headers from nginx, and not from the client.
local BY_UNKNOWN = [[\*|x-forwarded-for|x-real-ip|x-request-id]]

--- The last of these directives belongs to `Edge-Control`.
local FORBIDDING = 'private|no-store|no-cache|bypass-cache'

--- Answers that are kept for the time of the route if they name none.
local KEPT_BY_DEFAULT = { [200] = true, [203] = true, [301] = true, [308] = true }

--- Whether a header, named in lower case, instructs shared caches only.
function M.is_targeted(name)
  return name:find('%-cache%-control$') ~= nil or name == 'surrogate-control' or name == 'edge-control'
end

--- All lines of a header as one text; nil for none.
function M.joined(lines, separator)
  return type(lines) == 'table' and table.concat(lines, separator) or lines
end

--- The names in a `Vary`, one by one.
function M.names_of(vary)
  return vary:gmatch('[^,;%s]+')
end

--- @param matched names of headers that a later request must have with the same values
local function is_anonymous(request, matched)
  for name, value in pairs(request.headers) do
    if name == 'cookie' then
      local is_harmless = request.ignores_cookies or ngx.re.find(M.joined(value, '; '), STICKY_COOKIES, 'jo')
      if not is_harmless then return false end
    elseif not matched[name] and not ngx.re.find(name, IMPERSONAL, 'jo') then
      return false
    end
  end
  return true
end

--- The values of the directives of `Cache-Control`, by name. The first of a name counts.
local function directives_of(control)
  local directives = {}
  for name, value in control:gsub('"[^"]*"', '""'):gmatch('([^,=%s]+)=?([^,%s]*)') do
    directives[name] = directives[name] or value
  end
  return directives
end

local function whole_number(text)
  return text and tonumber(text:match('^%d+$'))
end

--- @return the lifetime of an answer, and the longest that nginx may take for it: it obeys the last of several lines
local function lifetimes(answer, directives, route_seconds, now)
  local given = whole_number(answer.accel_expires) and answer.accel_expires or directives['s-maxage'] or
    directives['max-age']
  if given then
    local lifetime = whole_number(given) or 0
    local longest = lifetime
    for seconds in answer.control:gmatch('max%-?age=(%d+)') do longest = math.max(longest, tonumber(seconds)) end
    return lifetime, longest
  end
  if answer.expires then
    local expires, date = ngx.parse_http_time(answer.expires) or 0, ngx.parse_http_time(answer.date or '') or now
    return expires - math.max(date, now), expires - now
  end
  local lifetime = KEPT_BY_DEFAULT[answer.status] and route_seconds or 0
  return lifetime, lifetime
end

--- The shortest lifetime in the targeted headers. A unit, as in Akamai's `cache-maxage=5m`, is taken for seconds.
local function targeted_lifetime(answer)
  local shortest = math.huge
  for seconds in answer.targeted:gmatch('max%-?age%s*=[%s"]*(%d*)') do
    shortest = math.min(shortest, tonumber(seconds) or 0)
  end
  return shortest
end

local function forbids_stale(directives)
  if whole_number(directives['stale-if-error']) == 0 then return true end
  return (directives['must-revalidate'] or directives['proxy-revalidate'] or directives['s-maxage']) ~= nil
end

--- Whether the answer to a request that may be that of a person is one for everybody, as in RFC 9111 3.5.
local function is_public(answer, directives)
  return (directives.public or directives['s-maxage']) and not answer.hides_vary and not answer.hides_targeted and
    ngx.re.find(answer.vary, BY_FORM, 'jo')
end

--- The headers by which an instance wants its answers told apart, if it has asked to keep them.
local function matched_headers(answer, directives)
  local matched = {}
  local has_lifetime = directives['max-age'] or directives['s-maxage'] or answer.expires
  if answer.hides_vary or not has_lifetime then return matched end
  for name in M.names_of(answer.vary) do matched[name] = true end
  return matched
end

local function is_forbidden(answer)
  local control = answer.control .. ',' .. answer.targeted
  return answer.sets_cookie or ngx.re.find(control, FORBIDDING, 'jo') or ngx.re.find(answer.vary, BY_UNKNOWN, 'jo')
end

--- The terms on which an answer is kept, as `cache_index` has them; nil if it is not.
-- @param answer its status and headers, `control`, `targeted` and `vary` in lower case
-- @param request its `headers`, whether its target `ignores_cookies`, and the `seconds` of its route
function M.terms(answer, request, now)
  local directives = directives_of(answer.control)
  if is_forbidden(answer) then return nil end
  local is_shared = is_public(answer, directives) or is_anonymous(request, matched_headers(answer, directives))
  if not is_shared then return nil end
  local age = whole_number((answer.age or ''):match('^[^,%s]*')) or 0
  local lifetime, longest = lifetimes(answer, directives, request.seconds, math.floor(now))
  lifetime = math.min(lifetime, targeted_lifetime(answer))
  if lifetime <= age then return nil end
  local is_strict = forbids_stale(directives) or forbids_stale(directives_of(answer.targeted))
  return { received = now, age = age, fresh = lifetime - age, held = longest, is_strict = is_strict }
end

return M
