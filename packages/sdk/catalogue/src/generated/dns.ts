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
    {"name":"zone","type":"text","about":"Zone for node and service names.","required":false,"default":"\"hive.internal\""},
    {"name":"zones","type":"list of text","about":"Additional zones, for static records only.","required":false,"default":"[]"},
    {"name":"reverse","type":"list of text","about":"Zones under in-addr.arpa and ip6.arpa, with PTR records for the addresses of all nodes.","required":false,"default":"[]"},
    {"name":"listen","type":"text or object","about":"UDP and TCP listen address, or a map of node names to addresses, with * as the fallback. On 0.0.0.0 and [::], replies are sent from the queried address.","required":false,"default":"\"0.0.0.0:7453\""},
    {"name":"clients","type":"list of \"local\" or text","about":"Clients allowed to query: addresses, ranges, or local (private addresses, the node's networks and all cluster nodes). Others get REFUSED. If unset, anyone may query. A newly enabled role uses local.","required":false},
    {"name":"ttlSeconds","type":"object","about":"How long clients may cache answers. Short TTLs let resolvers drop a failed node quickly.","required":false,"default":"{}"},
    {"name":"ttlSeconds.service","type":"whole number, 0 to 86400","about":"TTL for services.","required":false,"default":"5"},
    {"name":"ttlSeconds.node","type":"whole number, 0 to 86400","about":"TTL for nodes.","required":false,"default":"30"},
    {"name":"ttlSeconds.negative","type":"whole number, 0 to 86400","about":"TTL for negative answers.","required":false,"default":"5"},
    {"name":"ttlSeconds.record","type":"whole number, 0 to 86400","about":"TTL for static records that set none.","required":false,"default":"300"},
    {"name":"transfer","type":"object","about":"Allow zone transfers (AXFR, IXFR) by address or by key. If both are set, both must match.","required":false,"default":"{}"},
    {"name":"transfer.allow","type":"list of text","about":"Addresses and ranges of secondary servers.","required":false,"default":"[]"},
    {"name":"transfer.notify","type":"list of text","about":"Servers to notify of each change, as ADDRESS:PORT.","required":false,"default":"[]"},
    {"name":"transfer.keyFile","type":"text","about":"Path to a key file in tsig-keygen format on each node.","required":false,"default":"\"\""},
    {"name":"responsesPerSecond","type":"whole number, 0 to 1000000","about":"Maximum identical responses per second to one network (/24 or /56); 0 for no limit.","required":false,"default":"1000"},
    {"name":"driver","type":"object","about":"Whether to copy a zone to another name server using signed dynamic updates (RFC 2136).","required":false,"default":"{\"kind\":\"built-in\"}"},
    {"name":"driver.kind","type":"\"built-in\", \"update\"","about":"The settings below apply only to the update driver.","required":true},
    {"name":"driver.server","type":"text","about":"The external name server, as ADDRESS:PORT.","required":true},
    {"name":"driver.keyFile","type":"text","about":"Path to the key file for signing updates, on each node.","required":true},
    {"name":"driver.zone","type":"text","about":"The zone to copy. Defaults to the zone for nodes and services.","required":false},
    {"name":"workers","type":"whole number, 0 to 4","about":"Number of threads that receive datagrams in batches; 0 to receive them one at a time.","required":false,"default":"1"}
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
    {"name":"hivemind-losses","reads":true,"fromLog":true,"permission":{"needs":"viewer"}}
  ],
  actions: [],
  commands: [],
  monitoring: {"serves":[{"kind":"dns-record","noun":"DNS record","list":"dns records"}]}
}
