// Made by `npm run docs -- --fix` from the code of the roles; edit there.
import type { ShippedRole } from '../shipped-role.ts'

export const sshProxy: ShippedRole = {
  name: "ssh-proxy",
  about: "SSH proxy: users of the cluster forward connections to permitted targets.",
  module: "@hivemind/role-ssh-proxy",
  holders: "every",
  systemPackages: ["openssh-server","openssh-client","grep","iproute2","perl-base"],
  topics: ["services","ssh-users","ssh-sessions","connections","ssh-usage"],
  secrets: ["ssh-proxy-host-key"],
  settings: [
    {"name":"port","type":"whole number, 1 to 65535","about":"Port to listen on.","required":false,"default":"2222"},
    {"name":"address","type":"text or object","about":"Listen address, or a map of node names to addresses, with `*` as the fallback. Defaults to all addresses. `node` means the node's first advertised address.","required":false},
    {"name":"targets","type":"list of text","about":"`HOST:PORT` that every user may connect to. The host may be a range such as `10.0.0.0/8`, and the port a range such as `8000-8099`. `*` stands for any public address, or any port.","required":false,"default":"[]"},
    {"name":"groups","type":"object","about":"Additional targets for the users in each group.","required":false,"default":"{}"},
    {"name":"admitUnconfirmed","type":"true or false","about":"Start sshd without a quorum, using the last known user list. An sshd that outlives its agent always admits those users.","required":false,"default":"false"},
    {"name":"login","type":"text","about":"System account that all users log in as. Defaults to the role's account, or `nobody` if that is root.","required":false},
    {"name":"accounts","type":"\"shared\", \"system\"","about":"Whether all users log in as `login`, or each as a system account that the role creates.","required":false,"default":"\"shared\""},
    {"name":"capacity","type":"whole number, 1 to 100000 or object","about":"Number of sessions at which a node is full, or a map of node names to numbers, with `*` as the fallback. A `fleet` machine defaults to its pool's value.","required":false},
    {"name":"hysteresis","type":"whole number, 0 to 100000","about":"A full node accepts new clients again when it is this many sessions below its capacity.","required":false,"default":"5"},
    {"name":"bandwidth","type":"number, 0.001 to 1000000 or object","about":"Combined inbound and outbound Mbit/s at which a node is full, or a per-node map as for `capacity`. Unlimited by default.","required":false},
    {"name":"order","type":"\"any\", \"newest-first\", \"least-used\", \"fill-first\"","about":"Which nodes with free capacity DNS returns: all, or just enough for `room` new clients, picked in this order.","required":false,"default":"\"any\""},
    {"name":"room","type":"whole number, 1 to 100000","about":"Number of new clients that the nodes in DNS must have room for. In a pool, at least the pool's freeLow.","required":false,"default":"10"},
    {"name":"connectionsMax","type":"whole number, 1 to 100000","about":"Maximum connections per node. Further connections are closed immediately.","required":false,"default":"1000"},
    {"name":"deny","type":"list of text","about":"`ADDRESS:PORT` that nobody may connect to, even if a target allows it. Both may be a range or `*`.","required":false},
    {"name":"forwardLogDays","type":"whole number, 1 to 3650","about":"Log the time, user and target of each forward, and keep the log for this many days. Off by default.","required":false},
    {"name":"sessionsPerUser","type":"whole number, 1 to 100000","about":"Maximum sessions per user on a node. Unlimited by default.","required":false},
    {"name":"sessionsPerSource","type":"whole number, 1 to 100000","about":"Maximum sessions per IPv4 address or IPv6 /64 on a node. Defaults to 250.","required":false},
    {"name":"pendingPerSource","type":"whole number, 1 to 100","about":"Maximum unauthenticated connections per IPv4 address or IPv6 /64. Defaults to 50.","required":false},
    {"name":"loginSeconds","type":"whole number, 1 to 600","about":"Login timeout in seconds. Defaults to 30.","required":false},
    {"name":"service","type":"text","about":"Name of the service in DNS.","required":false,"default":"\"ssh-proxy\""}
  ],
  kinds: [],
  protects: {"reserved":[],"privileged":[],"admin":[]},
  asks: [
    {"name":"user-list","reads":true,"fromLog":true,"permission":{"needs":"viewer"}},
    {"name":"user-show","reads":true,"fromLog":true,"permission":{"needs":"viewer"}},
    {"name":"user-sessions","reads":true,"permission":{"needs":"viewer"}},
    {"name":"user-sync","reads":true,"permission":{"needs":"viewer"}},
    {"name":"hivemind-losses","reads":true,"fromLog":true,"permission":{"needs":"viewer"}}
  ],
  actions: [],
  commands: [
    {"name":"user list","ask":"user-list","reads":true,"permission":{"needs":"viewer"},"fields":[],"about":"List users, and whether they may log in.","examples":["hivemind user list"],"arguments":[],"columns":["name","access","groups","keys","expires","quota"],"fromLog":true},
    {"name":"user show","ask":"user-show","reads":true,"permission":{"needs":"viewer"},"fields":[{"name":"name","about":"Name of the user.","kind":"text","required":true}],"about":"Show the keys and targets of a user, and how to connect.","examples":["hivemind user show ada"],"arguments":["name"],"columns":[],"notes":"notes","fromLog":true},
    {"name":"user sessions","ask":"user-sessions","reads":true,"permission":{"needs":"viewer"},"fields":[],"about":"List the sessions on a node.","examples":["hivemind user sessions --on all"],"arguments":[],"columns":["user","from","since"],"readsNode":true},
    {"name":"user sync","ask":"user-sync","reads":true,"permission":{"needs":"viewer"},"fields":[],"about":"Show which nodes have the current user list.","examples":["hivemind user sync"],"arguments":[],"columns":["node","state","index","users","allowed","problem"]}
  ],
  monitoring: {"serves":[{"kind":"user","noun":"user","list":"user list"}]},
  companion: "accounts"
}
