/** The values that `route add`, `route change` and `apply` leave out of the definition of a route. */
import type { ResourceRow } from '@hivemind/role'

/** These fields have no default in the schema. Setting one to the value here turns it off, and removes the field. */
export const TURNED_OFF: ResourceRow['definition'] = {
  protocol: 'http',
  allow: [],
  auth: '',
  hsts: '',
  requestHeaders: [],
  responseHeaders: [],
  spread: false,
  slowPaths: 'apart',
  compress: false,
  clusters: [],
  groups: undefined,
  capacity: 0
}
