/** The sections of a configuration, in the order in which they are written: each may need those before it. */
import type { Section } from '../section.ts'
import { cron } from './cron.ts'
import { dns } from './dns.ts'
import { networks } from './networks.ts'
import { pools } from './pools.ts'
import { roles } from './roles.ts'
import { routes } from './routes.ts'
import { teamKind } from './team-kinds.ts'
import { users } from './users.ts'

export { isTeamKind } from './team-kinds.ts'

/** @param kinds - of a team */
export const sectionsWith = (kinds: Iterable<string>): readonly Section[] =>
  [roles, networks, pools, routes, dns, users, ...[...new Set(kinds)].sort().map(teamKind), cron]
