/**
 * The role `package-server`: nodes offer the package that hivemind is installed from, so that new machines of the role
 * `fleet` need no other source. One node gets it, and the others fetch it from there. See docs/how-to/machine-pools.md.
 */
import { BOOT_REPORTS, logSchemas, MACHINE, PACKAGE, SERVED_PACKAGE } from '@hivemind/contracts'
import { defineRole } from '@hivemind/role'
import { asksOf, commands } from './commands.ts'
import { config } from './config.ts'
import { PackageHolder } from './holder.ts'
import { packageMetrics } from './metrics.ts'
import { packageProblems } from './problems.ts'
import { selectView } from './view.ts'

const holder = new PackageHolder()

export const role = defineRole({
  name: 'package-server',
  version: '1.0.0',
  about: 'Serves the package of hivemind to new machines.',
  holders: 'every',
  degraded: 'continue',
  stallMs: 300_000,
  watches: { members: true, resources: [PACKAGE.name, MACHINE.name], feeds: [SERVED_PACKAGE.name] },
  proposes: { resources: [PACKAGE.name] },
  protects: { admin: ['package'] },
  publishes: { [SERVED_PACKAGE.name]: {}, [BOOT_REPORTS.name]: { kiB: 256 } },
  kinds: logSchemas(PACKAGE),
  config,
  ports: ({ port }) => [{ port, from: 'nodes', onDemand: true }],
  select: selectView,
  reconcile: async (view, context) => await holder.reconcile(view, context),
  // However often machines report, other nodes hear of it only so often.
  every: { reports: { ms: 2_000, run: context => holder.publishReports(context) } },
  release: () => holder.close(),
  // With the setting "file", each node serves its own.
  problems: ({ view, config }) => (config.file === undefined ? packageProblems(view, holder.served) : []),
  metrics: () => packageMetrics(holder.served),
  asks: asksOf(holder),
  commands
})

/** For the catalogue: new machines cannot fetch their package while no node holds this role. */
export const monitoring = {
  serves: [{ kind: 'package', noun: 'package', list: 'resource list --kind package', upkeep: 'offers' }]
}

export { problemTypes } from './problem-types.ts'
