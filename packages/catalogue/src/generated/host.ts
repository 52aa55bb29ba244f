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
  commands: []
}
