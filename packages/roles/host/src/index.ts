/**
 * The role `host`: service discovery. Each node registers its services, runs their health checks, and publishes the
 * results, which other roles such as `dns` use. It has no settings.
 */
import type { DeclaredImpact } from '@hivemind/contracts'
import { defineRole, SERVICES } from '@hivemind/role'
import * as z from 'zod'
import { asksOf } from './commands.ts'
import { LoopbackCheck } from './loopback-check.ts'
import { problem } from './problem-types.ts'
import { flappingProblems, serviceMetrics, serviceProblems } from './problems.ts'
import { fullName, SERVICES_KIB } from './service.ts'
import { RegistryHolder } from './service-registry.ts'
import { arePublishable, INSTANCE_IDS, LARGE_TOPIC, selectView } from './stored.ts'
import { warningOf } from './warning-types.ts'

const holder = new RegistryHolder()
const loopback = new LoopbackCheck()

export const role = defineRole({
  name: 'host',
  version: '1.0.0',
  about: 'Service discovery: registers the services of each node and checks their health.',
  holders: 'every',
  degraded: 'continue', // Services are published by feed, which needs no quorum.
  stallMs: 120_000,
  performs: ['host.services/1', INSTANCE_IDS, LARGE_TOPIC],
  publishes: { [SERVICES]: { kiB: SERVICES_KIB } },
  config: z.strictObject({}),
  select: selectView,
  losses: (change): readonly DeclaredImpact[] =>
    change.type === 'stop' && change.withAgent
      ? holder.services.map(({ service }) =>
          warningOf('instance-ends', `stops offering the service ${fullName(service)} of ${change.node} in DNS`)
        )
      : [],
  reconcile: async (_view, context) => await holder.reconcile(context),
  problems: async ({ addresses, self, view }) => [
    ...serviceProblems(await loopback.examine(holder.services, await addresses()), self.name),
    ...flappingProblems(holder.flapping, self.name),
    ...(arePublishable(
      holder.services.map(({ service }) => service),
      view
    )
      ? []
      : [problem('not-published', 'role/host', self.name)])
  ],
  metrics: () => serviceMetrics(holder.services),
  asks: asksOf(holder)
})

export { problemTypes } from './problem-types.ts'
