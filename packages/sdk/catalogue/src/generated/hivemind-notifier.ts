// Made by `npm run docs -- --fix` from the code of the roles; edit there.
import type { ShippedRole } from '../shipped-role.ts'

export const hivemindNotifier: ShippedRole = {
  name: "hivemind-notifier",
  about: "Sends a notice by mail or web hook when a problem lasts, and when it has ended.",
  module: "@hivemind/role-notifier",
  holders: "one",
  systemPackages: [],
  topics: [],
  secrets: ["hivemind-webhook","hivemind-smtp","hivemind-heartbeat"],
  settings: [
    {"name":"mail","type":"object","about":"Send alerts by email. Store the server URL in the hivemind-smtp secret.","required":false},
    {"name":"mail.from","type":"text","about":"Sender.","required":true},
    {"name":"mail.to","type":"list of text","about":"Recipients.","required":true},
    {"name":"caFile","type":"text","about":"PEM file with additional trusted CAs. It must exist on each node that may hold the role.","required":false},
    {"name":"afterSeconds","type":"whole number, 0 to 86400","about":"Seconds that a problem must persist before an alert is sent, or stay resolved before the all-clear.","required":false,"default":"60"},
    {"name":"severity","type":"\"critical\", \"warning\", \"info\"","about":"Minimum severity that triggers an alert.","required":false,"default":"\"info\""}
  ],
  kinds: [
    {"name":"hivemind-notice","fields":[{"name":"channel","type":"\"webhook\", \"mail\"","about":"","required":true},{"name":"role","type":"text","about":"","required":false,"default":"\"\""},{"name":"type","type":"text","about":"","required":false,"default":"\"\""},{"name":"object","type":"text","about":"","required":false,"default":"\"\""},{"name":"severity","type":"\"critical\", \"warning\", \"info\"","about":"","required":true},{"name":"cause","type":"text","about":"","required":false,"default":"\"\""},{"name":"since","type":"whole number, from 0","about":"","required":true},{"name":"nodes","type":"list of text","about":"","required":true}]}
  ],
  protects: {"reserved":[],"privileged":["hivemind-notice"],"admin":[]},
  asks: [
    {"name":"notice-test","reads":false,"permission":{"needs":"operator"}}
  ],
  actions: [],
  commands: [
    {"name":"notice test","ask":"notice-test","reads":false,"permission":{"needs":"operator"},"fields":[],"about":"Send a test alert to each configured channel.","examples":["hivemind notice test"],"arguments":[],"columns":["channel","result"]}
  ]
}
