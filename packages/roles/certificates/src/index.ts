/**
 * The role `certificates`: one node orders and renews certificates by ACME (RFC 8555). Their keys are secrets, which
 * balancers read. See docs/how-to/https.md.
 */

import { existsSync } from 'node:fs'
import { CERTIFICATE, type DeclaredImpact, logSchemas, NAME_SERVERS, ROUTE, ROUTES } from '@hivemind/contracts'
import { defineRole } from '@hivemind/role'
import { ACCOUNT_SECRET, EXTERNAL_ACCOUNT_SECRET, readCertificate } from './certificate.ts'
import { LOOKUP_MS, NameWatch } from './challenges/name-watch.ts'
import { asks, commands } from './commands.ts'
import { config } from './config.ts'
import { Holder } from './holder.ts'
import { lossesOf } from './losses.ts'
import { certificateMetrics, certificateProblems } from './monitoring/problems.ts'
import { selectView } from './view.ts'

const holder = new Holder()
const nameWatch = new NameWatch()

export const role = defineRole({
  name: 'certificates',
  version: '1.0.0',
  about: 'Certificates: orders and renews them by ACME, and keeps their keys as secrets.',
  holders: 'one',
  degraded: 'stop', // No order may begin that the log does not contain.
  stallMs: 300_000,
  watches: { members: true, resources: [CERTIFICATE.name, ROUTE.name], feeds: [ROUTES.name, NAME_SERVERS.name] },
  proposes: { resources: [CERTIFICATE.name] },
  protects: { reserved: ['certificate'] },
  secrets: [ACCOUNT_SECRET, EXTERNAL_ACCOUNT_SECRET],
  kinds: logSchemas(CERTIFICATE),
  config,
  checkConfig: ({ caFile }, { runsHere }) =>
    runsHere && caFile !== undefined && !existsSync(caFile) ? `the file ${caFile} does not exist on this node` : null,
  select: selectView,
  losses: (change, view, config): readonly DeclaredImpact[] => lossesOf(change, view, config, Date.now()),
  checkResource(row) {
    const read = row.kind === CERTIFICATE.name ? readCertificate(row) : ''
    return typeof read === 'string' && read !== '' ? read : null
  },
  reconcile: async (view, context) => await holder.reconcile(view, context),
  every: {
    renewals: { ms: 60_000, run: async context => await holder.pollRenewals(context) },
    lookups: { ms: LOOKUP_MS, run: async context => await nameWatch.check(context) }
  },
  problems: ({ view, config }) => certificateProblems(view, config.agreed, Date.now()),
  metrics: ({ view }) => certificateMetrics(view.certificates),
  sleep: holder.sleep,
  asks,
  commands,
  samples: [{ state: {} }]
})

/** For the catalogue: certificates expire unnoticed while no node holds this role. */
export const monitoring = {
  serves: [{ kind: 'certificate', noun: 'certificate', list: 'certificate list', upkeep: 'renews or watches' }]
}

export { problemTypes } from './monitoring/problem-types.ts'
