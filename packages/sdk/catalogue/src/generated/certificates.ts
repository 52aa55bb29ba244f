// Made by `npm run docs -- --fix` from the code of the roles; edit there.
import type { ShippedRole } from '../shipped-role.ts'

export const certificates: ShippedRole = {
  name: "certificates",
  about: "Certificates: orders and renews them by ACME, and keeps their keys as secrets.",
  module: "@hivemind/role-certificates",
  holders: "one",
  systemPackages: [],
  topics: [],
  secrets: ["certificates.account","certificates.external-account"],
  settings: [
    {"name":"agreed","type":"true or false","about":"Accept the CA's terms of service. If false, only imported certificates are used.","required":false,"default":"false"},
    {"name":"contact","type":"text","about":"E-mail address for the CA.","required":false},
    {"name":"directory","type":"text","about":"ACME directory URL (RFC 8555). Changing it replaces certificates from the previous CA.","required":false,"default":"\"https://acme-v02.api.letsencrypt.org/directory\""},
    {"name":"caFile","type":"text","about":"Path to a private CA's root certificate on each node.","required":false},
    {"name":"externalAccount","type":"text","about":"Key ID for external account binding, if the CA uses it. Store the HMAC key in the secret `certificates.external-account`.","required":false},
    {"name":"resolvers","type":"list of text","about":"DNS resolvers that return the same answers as the CA's. Defaults to the node's resolvers.","required":false},
    {"name":"readers","type":"list of text","about":"Roles that may read the private keys.","required":false,"default":"[\"nginx\"]"},
    {"name":"automatic","type":"true or false","about":"Automatically order certificates for route hosts.","required":false,"default":"true"}
  ],
  kinds: [
    {"name":"certificate","fields":[{"name":"names","type":"list of text","about":"Host names.","required":true},{"name":"source","type":"\"acme\", \"imported\"","about":"Whether it is ordered from a CA, or was imported.","required":false,"default":"\"acme\""},{"name":"automatic","type":"true or false","about":"Whether it exists because of a route, and is removed with it.","required":false,"default":"false"},{"name":"issuer","type":"text","about":"Name of the CA; empty until the certificate is issued.","required":false,"default":"\"\""},{"name":"issuedAt","type":"text","about":"Start of its validity.","required":false,"default":"\"\""},{"name":"expiresAt","type":"text","about":"End of its validity.","required":false,"default":"\"\""},{"name":"fingerprint","type":"text","about":"SHA-256 of the certificate; empty until it is issued.","required":false,"default":"\"\""},{"name":"secret","type":"text","about":"Secret with the key and the certificate chain in PEM.","required":false,"default":"\"\""},{"name":"account","type":"text","about":"Thumbprint of the ACME account (RFC 8555 8.1), which balancers use to answer challenges.","required":false,"default":"\"\""},{"name":"ordering","type":"true or false","about":"Whether there may be an open order.","required":false,"default":"false"},{"name":"orderedAt","type":"text","about":"When the last order began.","required":false,"default":"\"\""},{"name":"nextAt","type":"text","about":"When the next order may begin; empty for now.","required":false,"default":"\"\""},{"name":"failures","type":"whole number, 0 to 1000000","about":"Failed orders in a row.","required":false,"default":"0"},{"name":"problem","type":"text","about":"Why the last order failed.","required":false,"default":"\"\""},{"name":"challenges","type":"object","about":"TXT records served while the CA validates a wildcard, and when they expire.","required":false},{"name":"challenges.until","type":"text","about":"","required":true},{"name":"challenges.records","type":"list of object","about":"","required":true},{"name":"challenges.records[].name","type":"text","about":"","required":true},{"name":"challenges.records[].value","type":"text","about":"","required":true}]}
  ],
  protects: {"reserved":["certificate"],"privileged":[],"admin":[]},
  asks: [
    {"name":"certificate-list","reads":true,"fromLog":true,"permission":{"needs":"viewer"}},
    {"name":"certificate-show","reads":true,"fromLog":true,"permission":{"needs":"viewer"}},
    {"name":"certificate-add","reads":false,"permission":{"needs":"operator"}},
    {"name":"certificate-renew","reads":false,"permission":{"needs":"operator"}},
    {"name":"certificate-import","reads":false,"permission":{"needs":"operator"}},
    {"name":"certificate-remove","reads":false,"permission":{"needs":"operator"}},
    {"name":"hivemind-losses","reads":true,"fromLog":true,"permission":{"needs":"viewer"}}
  ],
  actions: [],
  commands: [
    {"name":"certificate list","ask":"certificate-list","reads":true,"permission":{"needs":"viewer"},"fields":[],"about":"List certificates with their expiry dates and problems.","examples":["hivemind certificate list"],"arguments":[],"columns":["name","state","issuer","expires","next","problem"],"fromLog":true},
    {"name":"certificate show","ask":"certificate-show","reads":true,"permission":{"needs":"viewer"},"fields":[{"name":"certificate","about":"Certificate name, or a host that it covers.","kind":"text","required":true}],"about":"Show a certificate.","examples":["hivemind certificate show shop.example.com"],"arguments":["certificate"],"columns":[],"fromLog":true},
    {"name":"certificate add","ask":"certificate-add","reads":false,"permission":{"needs":"operator"},"fields":[{"name":"names","about":"Host names, separated by commas.","kind":"list","required":true}],"about":"Order a certificate for names that have no route, or for several names.","details":"A wildcard needs the dns role. The name must be in one of its zones, or have the CNAME record shown by certificate show.","examples":["hivemind certificate add example.com,www.example.com","hivemind certificate add '*.example.com,example.com'"],"arguments":["names"],"columns":["name","state","issuer","expires","next","problem"],"dryRun":true},
    {"name":"certificate renew","ask":"certificate-renew","reads":false,"permission":{"needs":"operator"},"fields":[{"name":"certificate","about":"Certificate name, or a host that it covers.","kind":"text","required":true}],"about":"Renew a certificate now.","details":"Certificates are renewed automatically when the CA suggests it, or when a third of their lifetime is left. CAs limit how often they issue one for the same names: Let's Encrypt five times a week. Whatever the CA suggests, renewal begins when a sixth of the lifetime is left. Retries back off from two minutes to twelve hours, or from ten seconds to ten minutes while the CA is unreachable. Only one node places orders; if it fails, another node resumes them.","examples":["hivemind certificate renew shop.example.com"],"arguments":["certificate"],"columns":["name","state","issuer","expires","next","problem"],"dryRun":true},
    {"name":"certificate import","ask":"certificate-import","reads":false,"permission":{"needs":"operator"},"fields":[{"name":"file","about":"Certificate and chain in PEM format, with or without the key.","kind":"file","required":true},{"name":"key","about":"Private key in PEM format, if it is in a separate file.","kind":"file","required":false}],"about":"Import or replace your own certificate.","details":"The files must be in PEM format. Key, certificate and chain can be in any order, in one file or two.","examples":["hivemind certificate import shop.pem","hivemind certificate import fullchain.pem --key privkey.pem"],"arguments":["file"],"columns":["name","state","issuer","expires","next","problem"],"notes":"removed","dryRun":true,"announces":true},
    {"name":"certificate remove","ask":"certificate-remove","reads":false,"permission":{"needs":"operator"},"fields":[{"name":"certificate","about":"Certificate name, or a host that it covers.","kind":"text","required":true}],"about":"Remove a certificate and its key.","examples":["hivemind certificate remove shop.example.com"],"arguments":["certificate"],"columns":["name","state"],"dryRun":true,"announces":true}
  ],
  monitoring: {"serves":[{"kind":"certificate","noun":"certificate","list":"certificate list","upkeep":"renews or watches"}]}
}
