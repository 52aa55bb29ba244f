// Made by `npm run docs -- --fix` from the code of the roles; edit there.
import type { ShippedRole } from '../shipped-role.ts'

export const host: ShippedRole = {
  name: "host",
  about: "Service discovery: registers the services of each node and checks their health.",
  module: "@hivemind/role-host",
  holders: "every",
  systemPackages: [],
  topics: ["services"],
  secrets: [],
  settings: [],
  kinds: [],
  protects: {"reserved":[],"privileged":[],"admin":[]},
  asks: [
    {"name":"register","reads":false,"permission":{"needs":"operator","ownNode":true,"stricter":{"needs":"admin","about":"with a check that runs a program, or a loopback or link-local address"}}},
    {"name":"deregister","reads":false,"permission":{"needs":"operator","ownNode":true}},
    {"name":"list","reads":true,"permission":{"needs":"viewer"}},
    {"name":"hivemind-losses","reads":true,"fromLog":true,"permission":{"needs":"viewer"}}
  ],
  actions: [],
  commands: []
}
