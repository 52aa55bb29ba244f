// Made by `npm run docs -- --fix` from the code of the roles; edit there.
import type { ShippedRole } from '../shipped-role.ts'

export const floatingIp: ShippedRole = {
  name: "floating-ip",
  about: "IP addresses that one node has at a time, and another one when it fails.",
  module: "@hivemind/role-floating-ip",
  holders: "every",
  systemPackages: ["iproute2","perl-base"],
  topics: ["addresses"],
  secrets: ["digitalocean-token","hetzner-token","vultr-token"],
  settings: [
    {"name":"providers","type":"object","about":"Cloud providers where addresses are reserved.","required":false,"default":"{}"},
    {"name":"providers.digitalocean","type":"object","about":"Account at DigitalOcean. Its token is the secret digitalocean-token.","required":false},
    {"name":"providers.digitalocean.url","type":"text","about":"Base URL of the API: https://api.digitalocean.com/v2. The token is sent nowhere else.","required":true},
    {"name":"providers.hetzner","type":"object","about":"Account at Hetzner Cloud. Its token is the secret hetzner-token.","required":false},
    {"name":"providers.hetzner.url","type":"text","about":"Base URL of the API: https://api.hetzner.cloud/v1. The token is sent nowhere else.","required":true},
    {"name":"providers.vultr","type":"object","about":"Account at Vultr. Its token is the secret vultr-token.","required":false},
    {"name":"providers.vultr.url","type":"text","about":"Base URL of the API: https://api.vultr.com/v2. The token is sent nowhere else.","required":true}
  ],
  kinds: [
    {"name":"address","fields":[{"name":"ip","type":"text","about":"IPv4 or IPv6 address.","required":true},{"name":"prefix","type":"whole number, 1 to 128","about":"Prefix length of its network.","required":true},{"name":"interface","type":"text","about":"Network interface; empty to use the interface on the address's network.","required":false,"default":"\"\""},{"name":"nodes","type":"list of text","about":"Nodes that may hold the address, in order of preference; empty for all that run the role.","required":false,"default":"[]"},{"name":"check","type":"text","about":"Health check on the holding node: a URL, or tcp://HOST:PORT; empty for none.","required":false,"default":"\"\""},{"name":"provider","type":"\"\", \"digitalocean\", \"hetzner\", \"vultr\"","about":"Provider that reserved the address; empty for none.","required":false,"default":"\"\""},{"name":"holder","type":"text","about":"ID of the node that holds the address, or is about to; empty for none.","required":false,"default":"\"\""},{"name":"former","type":"text","about":"ID of another node that may still hold the address, * for any, or empty for none.","required":false,"default":"\"*\""},{"name":"moveTo","type":"text","about":"ID of the node that an operator is moving the address to; empty for none.","required":false,"default":"\"\""},{"name":"reason","type":"text","about":"Why the holder was chosen.","required":false,"default":"\"\""},{"name":"since","type":"whole number, from 0","about":"When the holder got the address, in milliseconds since 1970.","required":false,"default":"0"}]}
  ],
  protects: {"reserved":["address"],"privileged":[],"admin":[]},
  asks: [
    {"name":"address-add","reads":false,"permission":{"needs":"operator"}},
    {"name":"address-move","reads":false,"permission":{"needs":"operator"}},
    {"name":"address-remove","reads":false,"permission":{"needs":"operator"}},
    {"name":"address-list","reads":true,"fromLog":true,"permission":{"needs":"viewer"}},
    {"name":"address-show","reads":true,"fromLog":true,"permission":{"needs":"viewer"}},
    {"name":"hivemind-losses","reads":true,"fromLog":true,"permission":{"needs":"viewer"}}
  ],
  actions: [],
  commands: [
    {"name":"address add","ask":"address-add","reads":false,"permission":{"needs":"operator"},"fields":[{"name":"address","about":"IPv4 or IPv6 address with a prefix length.","kind":"text","required":true},{"name":"name","about":"Name of the address. Defaults to the IP address.","kind":"text","required":false},{"name":"interface","about":"Network interface. Defaults to the one on the same subnet.","kind":"text","required":false},{"name":"nodes","about":"Nodes that may hold the address, in order of preference. Defaults to all nodes with the role.","kind":"list","required":false},{"name":"provider","about":"Cloud provider where the address is reserved.","kind":"text","required":false,"choices":["digitalocean","hetzner","vultr"]},{"name":"check","about":"Health check to run on the node: http://127.0.0.1:80/ or tcp:HOST:PORT.","kind":"text","required":false}],"about":"Add a floating (virtual) IP address, which one node holds at a time.","examples":["hivemind address add 203.0.113.10/24 --interface eth0 --nodes a,b","hivemind address add 203.0.113.10/24 --check http://127.0.0.1:80/"],"arguments":["address"],"columns":["name","address","state"],"dryRun":true},
    {"name":"address list","ask":"address-list","reads":true,"permission":{"needs":"viewer"},"fields":[],"about":"List floating addresses, which node holds each one, and why.","examples":[],"arguments":[],"columns":["name","address","node","state","expires-ms","reason"],"fromLog":true},
    {"name":"address show","ask":"address-show","reads":true,"permission":{"needs":"viewer"},"fields":[{"name":"name","about":"Name of the address, or the IP address itself.","kind":"text","required":true}],"about":"Show which nodes can hold an address, in order of preference.","examples":["hivemind address show 203.0.113.10"],"arguments":["name"],"columns":["node","holds","ready","problem"],"fromLog":true},
    {"name":"address move","ask":"address-move","reads":false,"permission":{"needs":"operator"},"fields":[{"name":"name","about":"Name of the address, or the IP address itself.","kind":"text","required":true},{"name":"to","about":"Node that gets it.","kind":"text","required":true}],"about":"Move an address to another node.","examples":["hivemind address move 203.0.113.10 --to b"],"arguments":["name"],"columns":["name","node","state"],"dryRun":true},
    {"name":"address remove","ask":"address-remove","reads":false,"permission":{"needs":"operator"},"fields":[{"name":"name","about":"Name of the address, or the IP address itself.","kind":"text","required":true}],"about":"Remove an address, and release it from its node.","examples":["hivemind address remove 203.0.113.10"],"arguments":["name"],"columns":["name","state"],"dryRun":true}
  ],
  monitoring: {"serves":[{"kind":"address","noun":"floating IP","list":"address list"}]}
}
