/** The topics of roles that the agent itself reads. A node without roles must not load the SDK for their names. */
import type { SERVICES } from '@hivemind/role/protocol'

export const SERVICES_TOPIC: typeof SERVICES = 'services'
