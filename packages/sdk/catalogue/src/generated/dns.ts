// Made by `npm run docs -- --fix` from the code of the roles; edit there.
import type { ShippedRole } from '../shipped-role.ts'

export const dns: ShippedRole = {
  name: "dns",
  about: "Name server: answers DNS queries for nodes, services and static records.",
  module: "@hivemind/role-dns",
  holders: "every",
  systemPackages: [],
  topics: ["dns"],
  secrets: [],
  settings: [
    {"name":"zone","type":"text","about":"Names of nodes and services are below this one.","required":false,"default":"\"hive.internal\""},
    {"name":"zones","type":"list of text","about":"More zones, which have static records only.","required":false,"default":"[]"},
    {"name":"reverse","type":"list of text","about":"Zones under in-addr.arpa and ip6.arpa, with PTR records for the addresses of all nodes.","required":false,"default":"[]"},
    {"name":"listen","type":"text or object","about":"Address for UDP and TCP; or one for each node by name, with * for the others. On 0.0.0.0 and [::], answers come from the address that was asked.","required":false,"default":"\"0.0.0.0:7453\""},
    {"name":"clients","type":"list of \"local\" or text","about":"Who may query: addresses, ranges, and local for private addresses, the networks of the node and all nodes of the cluster. Others get REFUSED. Without it everybody may; a new role gets local.","required":false},
    {"name":"ttlSeconds","type":"object","about":"How long clients may keep answers. With short times, resolvers forget a failed node quickly.","required":false,"default":"{}"},
    {"name":"ttlSeconds.service","type":"whole number, 0 to 86400","about":"Of services.","required":false,"default":"5"},
    {"name":"ttlSeconds.node","type":"whole number, 0 to 86400","about":"Of nodes.","required":false,"default":"30"},
    {"name":"ttlSeconds.negative","type":"whole number, 0 to 86400","about":"Of answers that a name does not exist.","required":false,"default":"5"},
    {"name":"ttlSeconds.record","type":"whole number, 0 to 86400","about":"Of static records without their own.","required":false,"default":"300"},
    {"name":"transfer","type":"object","about":"Who may transfer zones (AXFR, IXFR): by address, by key, or with both if both are set.","required":false,"default":"{}"},
    {"name":"transfer.allow","type":"list of text","about":"Addresses and ranges of secondary servers.","required":false,"default":"[]"},
    {"name":"transfer.notify","type":"list of text","about":"Servers that are told of each change, as ADDRESS:PORT.","required":false,"default":"[]"},
    {"name":"transfer.keyFile","type":"text","about":"Path of a key in the format of tsig-keygen, on each node.","required":false,"default":"\"\""},
    {"name":"responsesPerSecond","type":"whole number, 0 to 1000000","about":"Equal answers per second to one network (/24 or /56); 0 for no limit.","required":false,"default":"1000"},
    {"name":"driver","type":"object","about":"Whether to copy a zone to another name server, by signed dynamic updates (RFC 2136).","required":false,"default":"{\"kind\":\"built-in\"}"},
    {"name":"driver.kind","type":"\"built-in\", \"update\"","about":"With update, the settings below apply.","required":true},
    {"name":"driver.server","type":"text","about":"The other server, as ADDRESS:PORT.","required":true},
    {"name":"driver.keyFile","type":"text","about":"Path of the key that signs the updates, on each node.","required":true},
    {"name":"driver.zone","type":"text","about":"The zone to copy. The default is that of nodes and services.","required":false},
    {"name":"workers","type":"whole number, 0 to 4","about":"Threads that receive datagrams in batches; 0 to receive them one at a time.","required":false,"default":"1"}
  ],
  kinds: [],
  protects: {"reserved":["dns-record"],"privileged":[],"admin":[]},
  asks: [
    {"name":"zones","reads":true,"permission":{"needs":"viewer"}},
    {"name":"records","reads":true,"permission":{"needs":"viewer"}},
    {"name":"query","reads":true,"permission":{"needs":"viewer"}},
    {"name":"check","reads":true,"permission":{"needs":"viewer"}},
    {"name":"export","reads":true,"permission":{"needs":"viewer"}},
    {"name":"resync","reads":false,"permission":{"needs":"operator","ownNode":true}},
    {"name":"hivemind-losses","reads":true,"permission":{"needs":"viewer"}}
  ],
  actions: [],
  commands: [],
  monitoring: {"serves":[{"kind":"dns-record","noun":"DNS record","list":"dns records"}]},
  compat: {"manifests":[{"releases":["0.1.0","0.1.1"],"resources":["dns-record"],"performs":["dns.records/1"]},{"releases":["0.1.2","0.1.3","0.1.4"],"resources":["dns-record","certificate","machine"],"performs":["dns.records/1"]}]}
}
