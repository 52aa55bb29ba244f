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
    {"name":"address","type":"text or object","about":"Address to listen on, or one for each node by name, `*` for the others; by default all addresses of a node. With `node`, it is the first one that the node advertises.","required":false},
    {"name":"targets","type":"list of text","about":"`HOST:PORT` that every user may connect to. The host may be a range such as `10.0.0.0/8`, and the port one such as `8000-8099`. `*` stands for any public address, or any port.","required":false,"default":"[]"},
    {"name":"groups","type":"object","about":"Where the users of a group may connect to as well.","required":false,"default":"{}"},
    {"name":"admitUnconfirmed","type":"true or false","about":"Whether a proxy starts its sshd without a quorum, for the users that it last knew. An sshd that has outlived its agent admits them in any case.","required":false,"default":"false"},
    {"name":"login","type":"text","about":"System account with which all users log in; by default that of the role, or `nobody` instead of root.","required":false},
    {"name":"accounts","type":"\"shared\", \"system\"","about":"Whether all users log in as `login`, or each as a system account that the role creates.","required":false,"default":"\"shared\""},
    {"name":"capacity","type":"whole number, 1 to 100000 or object","about":"Sessions with which a node is full; or a number for each node by name, `*` for the others. By default, a machine of the role `fleet` has what its pool says.","required":false},
    {"name":"hysteresis","type":"whole number, 0 to 100000","about":"A full node takes new clients again when it is this many sessions below its capacity.","required":false,"default":"5"},
    {"name":"bandwidth","type":"number, 0.001 to 1000000 or object","about":"Megabits a second with which a node is full, in both directions together, or an object like that of `capacity`; by default any number.","required":false},
    {"name":"order","type":"\"any\", \"newest-first\", \"least-used\", \"fill-first\"","about":"Which nodes with room are in DNS: all, or the first ones in an order, as many as `room` new clients need.","required":false,"default":"\"any\""},
    {"name":"room","type":"whole number, 1 to 100000","about":"New clients that the nodes in DNS must have room for; in a pool, at least its freeLow.","required":false,"default":"10"},
    {"name":"connectionsMax","type":"whole number, 1 to 100000","about":"Most connections of a node; further ones are closed at once.","required":false,"default":"1000"},
    {"name":"deny","type":"list of text","about":"`ADDRESS:PORT` that nobody may connect to, whatever the targets say. Both may be a range or `*`.","required":false},
    {"name":"forwardLogDays","type":"whole number, 1 to 3650","about":"Log the time, user and target of each forward, and keep that for so many days; by default there is no log.","required":false},
    {"name":"sessionsPerUser","type":"whole number, 1 to 100000","about":"Most sessions of one user on a node; by default any number.","required":false},
    {"name":"sessionsPerSource","type":"whole number, 1 to 100000","about":"Most sessions from one IPv4 address, or one /64 of IPv6, on a node; by default 250.","required":false},
    {"name":"pendingPerSource","type":"whole number, 1 to 100","about":"Most connections of such a source that have not logged in yet; by default 50.","required":false},
    {"name":"loginSeconds","type":"whole number, 1 to 600","about":"Time that a client has to log in; by default 30.","required":false},
    {"name":"service","type":"text","about":"Name of the service in DNS.","required":false,"default":"\"ssh-proxy\""}
  ],
  kinds: [],
  protects: {"reserved":[],"privileged":[],"admin":[]},
  asks: [
    {"name":"user-list","reads":true,"fromLog":true,"permission":{"needs":"viewer"}},
    {"name":"user-show","reads":true,"fromLog":true,"permission":{"needs":"viewer"}},
    {"name":"user-sessions","reads":true,"permission":{"needs":"viewer"}},
    {"name":"user-sync","reads":true,"permission":{"needs":"viewer"}},
    {"name":"hivemind-losses","reads":true,"permission":{"needs":"viewer"}}
  ],
  actions: [],
  commands: [
    {"name":"user list","ask":"user-list","reads":true,"permission":{"needs":"viewer"},"fields":[],"about":"List users, and whether they may log in.","examples":["hivemind user list"],"arguments":[],"columns":["name","access","groups","keys","expires","quota"],"fromLog":true},
    {"name":"user show","ask":"user-show","reads":true,"permission":{"needs":"viewer"},"fields":[{"name":"name","about":"Name of the user.","kind":"text","required":true}],"about":"Show the keys and targets of a user, and how to connect.","examples":["hivemind user show ada"],"arguments":["name"],"columns":[],"notes":"notes","fromLog":true},
    {"name":"user sessions","ask":"user-sessions","reads":true,"permission":{"needs":"viewer"},"fields":[],"about":"List the sessions on a node.","examples":["hivemind user sessions --on all"],"arguments":[],"columns":["user","from","since"],"readsNode":true},
    {"name":"user sync","ask":"user-sync","reads":true,"permission":{"needs":"viewer"},"fields":[],"about":"Show which nodes have the current user list.","examples":["hivemind user sync"],"arguments":[],"columns":["node","state","index","users","allowed","problem"]}
  ],
  monitoring: {"serves":[{"kind":"user","noun":"user","list":"user list"}]},
  compat: {"manifests":[{"releases":["0.1.5"],"resources":["user","machine","pool","network"],"performs":[],"feeds":["ssh-users","ssh-sessions"]},{"releases":["0.1.6","0.1.7"],"resources":["user","machine","pool","network"],"performs":[],"feeds":["ssh-users","ssh-sessions","dns"]}]},
  companion: "accounts"
}
