--- Replaces the path of a route, the prefix, by the base of its target in requests, and the other way in redirects.

local M = {}

local var = ngx.var

local function decode(path)
  return ngx.unescape_uri((path:gsub('%+', '%%2B')))
end

--- @return so many segments of a path, and its rest
local function split(path, segments)
  local first = path:match('^' .. ('/[^/]*'):rep(segments))
  return first, first and path:sub(#first + 1)
end

--- Whether an application could resolve it to a path outside its base, or take its beginning for a host.
local function is_unsafe(rest)
  return rest:find('[\\#]') or rest:find('^//') or (decode(rest) .. '/'):find('/../', 1, true)
end

--- @return the prefix and the rest as the client has spelled them; nil if only the normalised path is safe to use
local function spelled(segments)
  if ngx.req.is_internal() then return nil end
  local prefix, rest = split(var.request_uri:match('^[^?]*'), segments)
  if prefix and decode(prefix) == split(var.uri, segments) and not is_unsafe(rest) then return prefix, rest end
end

local function escape(path)
  return (path:gsub("[^%w/._~!$&'()*+,;=:@-]", function(byte) return ('%%%02X'):format(byte:byte()) end))
end

--- @param segments how many the path of the route has
-- @return the prefix, the rest of the path, and the query with its `?`
function M.parts(segments)
  local prefix, rest = spelled(segments)
  if prefix then return prefix, rest, var.request_uri:match('%?.*') or '' end
  prefix, rest = split(escape(var.uri), segments)
  return prefix, rest, var.is_args .. (var.args or '')
end

--- set_by_lua. @return what the instance is asked for
function M.target(base, segments)
  local prefix, rest, query = M.parts(segments)
  var.hive_prefix = prefix
  return (rest == '' and base or base:gsub('/$', '') .. rest) .. query
end

local function is_below(path, parent)
  return path:sub(1, #parent) == parent and (#path == #parent or path:find('^[/?#]', #parent + 1) ~= nil)
end

--- header_filter_by_lua: a `Location` below the base gets the prefix, unless the application has added it itself.
-- @param base without a slash at its end
function M.restore(base)
  local location, prefix = ngx.header['Location'], var.hive_prefix
  if type(location) ~= 'string' or location ~= var.upstream_http_location then return end
  local origin, host = location:match('^(%a*:?//([^/?#]*))')
  if origin and host:lower() ~= var.host .. var.hive_port then return end
  local path = location:sub(#(origin or '') + 1)
  if origin then path = path:gsub('^/?', '/') end -- An empty path stands for the root.
  if not path:find('^/') or not is_below(path, base) or (#prefix >= #base and is_below(path, prefix)) then return end
  -- A second slash would make a host of the first segment.
  ngx.header['Location'] = (origin or '') .. (prefix .. path:sub(#base + 1)):gsub('^[/\\]*', '/')
end

return M
