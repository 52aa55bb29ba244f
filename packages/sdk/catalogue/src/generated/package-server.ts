// Made by `npm run docs -- --fix` from the code of the roles; edit there.
import type { ShippedRole } from '../shipped-role.ts'

export const packageServer: ShippedRole = {
  name: "package-server",
  about: "Serves the package of hivemind to new machines.",
  module: "@hivemind/role-package-server",
  holders: "every",
  systemPackages: [],
  topics: ["hivemind-package","hivemind-boot"],
  secrets: [],
  settings: [
    {"name":"file","type":"text","about":"Path to a package on each node. Overrides the added package.","required":false},
    {"name":"port","type":"whole number, 1 to 65535","about":"TCP port that machines download from.","required":false,"default":"7455"},
    {"name":"address","type":"text","about":"Address to listen on. The default is all addresses of the node.","required":false},
    {"name":"downloads","type":"whole number, 1 to 100","about":"Maximum concurrent downloads; other machines wait.","required":false,"default":"10"},
    {"name":"megabytesPerSecond","type":"number, 0.1 to 10000","about":"Speed limit for each download.","required":false,"default":"20"}
  ],
  kinds: [
    {"name":"package","fields":[{"name":"sha256","type":"text","about":"SHA-256 of the file.","required":true},{"name":"bytes","type":"whole number, 1 to 1000000000","about":"Size of the file.","required":true}]}
  ],
  protects: {"reserved":[],"privileged":[],"admin":["package"]},
  asks: [
    {"name":"package-add","reads":false,"permission":{"needs":"root"}},
    {"name":"package-list","reads":true,"permission":{"needs":"viewer"}}
  ],
  actions: [],
  commands: [
    {"name":"package add","ask":"package-add","reads":false,"permission":{"needs":"root"},"fields":[{"name":"file","about":"Path to the package on this node.","kind":"path","required":true}],"about":"Add the package that new machines install.","details":"Run it as root on a voter that holds the role. The file is copied from there to all nodes with the package-server role, and replaces the previous package.","examples":["hivemind package add /srv/hivemind_0.1.2_amd64.deb"],"arguments":["file"],"columns":["file","sha256","bytes"],"dryRun":true,"announces":true,"writesNode":true},
    {"name":"package list","ask":"package-list","reads":true,"permission":{"needs":"viewer"},"fields":[],"about":"List the nodes that serve a package to new machines.","examples":["hivemind package list"],"arguments":[],"columns":["node","state","sha256"]}
  ],
  monitoring: {"serves":[{"kind":"package","noun":"package","list":"resource list --kind package","upkeep":"offers"}]}
}
