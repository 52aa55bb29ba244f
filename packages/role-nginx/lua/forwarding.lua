--- Removes the headers by which a proxy describes a request to an application, since a client can make them up.

local M = {}

--- nginx replaces these itself, and directives of a route may use what the client has sent.
local REPLACED = {
  ['x-forwarded-for'] = true, ['x-forwarded-host'] = true, ['x-forwarded-proto'] = true, ['x-real-ip'] = true
}

--- What frameworks take for the client, host, scheme or path of a request. CGI takes `Proxy` for `HTTP_PROXY`.
local FORWARDING = [[forwarded|^x-original-|^x-real-|(client|connecting|remote)-?(ip|ipv6|addr)$|]] ..
  [[^(x-(host|http-host-override|originating-ip|rewrite-url|scheme|url-scheme)|front-end-https|cf-visitor|proxy)$]]

--- Called before each request. @param trusted names in lower case that are kept, as a set; nil for none
function M.remove(trusted)
  for name in pairs(ngx.req.get_headers(0)) do
    if not REPLACED[name] and not (trusted and trusted[name]) and ngx.re.find(name, FORWARDING, 'jo') then
      ngx.req.clear_header(name)
    end
  end
end

return M
