/** What the role needs while nodes of earlier releases are members. */
import { CERTIFICATE, DNS_RECORD, MACHINE } from '@hivemind/contracts'

/** A capability. With the manifest of 0.1.4 the role is sent no guests, and so must believe what nodes report. */
export const LOGGED_GUESTS = 'dns.logged-guests/1'

const performs = ['dns.records/1']

/**
 * Name servers take every resource of a kind that they do not know for a record, and fail on it. The agents read this
 * declaration from the catalogue, and send only the known kinds while a node of such a release is a member.
 */
export const compat = {
  manifests: [
    { releases: ['0.1.0', '0.1.1'], resources: [DNS_RECORD.name], performs },
    { releases: ['0.1.2', '0.1.3', '0.1.4'], resources: [DNS_RECORD.name, CERTIFICATE.name, MACHINE.name], performs }
  ]
}
