/** Roles that watch all vms and write down when they see a new run: one selects its view, one tracks changes. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

export const WATCHING_ROLES = ['selecting', 'tracking'] as const
export type WatchingRole = (typeof WATCHING_ROLES)[number]

const VIEWS: Readonly<Record<WatchingRole, string>> = {
  selecting: `
    select: ({ resources }) => resources.map(({ name, definition }) => ({ name, run: definition.run })),
    reconcile: (vms, context) => record(vms.map(({ run }) => run), context)`,
  tracking: `
    track: trackResources,
    reconcile: (vms, context) =>
      record(vms.changedSince(context.before).map(({ now }) => now?.definition.run ?? 0), context)`
}

/** Write the code of a role into a directory. @returns its path */
export function writeWatchingRole(directory: string, role: WatchingRole): string {
  const at = join(directory, `${role}.ts`)
  writeFileSync(
    at,
    `import { appendFileSync } from 'node:fs'
import { defineRole, trackResources } from '@hivemind/role'
import { z } from 'zod'

const record = (runs, { config, self }) =>
  appendFileSync(config.log, self.name + ' ' + runs.reduce((a, b) => Math.max(a, b), 0) + ' ' + Date.now() + '\\n')

export const role = defineRole({
  name: '${role}', version: '1.0.0', holders: 'every', config: z.object({ log: z.string() }),
  watches: { resources: ['vm'] },${VIEWS[role]}
})
`
  )
  return at
}
