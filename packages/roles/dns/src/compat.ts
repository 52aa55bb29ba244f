/** What the role needs while nodes of earlier releases are members. */
import { DNS_RECORD } from '@hivemind/contracts'

/**
 * Name servers before 0.1.2 take every resource that they are sent for a record, and fail on other kinds. The agents
 * read this declaration from the catalogue, and send only records while such a node is a member.
 */
export const compat = { watches: { releases: ['0.1.0', '0.1.1'], resources: [DNS_RECORD.name] } }
