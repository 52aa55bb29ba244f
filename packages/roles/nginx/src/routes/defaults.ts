/** The values that `route add`, `route change` and `apply` leave out of the definition of a route. */
import type { ResourceRow } from '@hivemind/role'

/** Fields without a default, as they are turned off. */
export const TURNED_OFF: ResourceRow['definition'] = {
  protocol: 'http', allow: [], auth: '', hsts: '', requestHeaders: [], responseHeaders: [], spread: false,
  slowPaths: 'apart', clusters: [], groups: undefined, capacity: 0
}
