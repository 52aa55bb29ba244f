/**
 * The role `host`: service discovery. Each node registers its services, runs their health checks, and publishes the
 * results, which other roles such as `dns` use. It has no settings, and reads nothing from the log.
 */
import { defineRole, SERVICES } from '@hivemind/role'
import * as z from 'zod'
import { asksOf } from './commands.ts'
import { LoopbackCheck } from './loopback-check.ts'
import { serviceMetrics, serviceProblems } from './problems.ts'
import { RegistryHolder } from './service-registry.ts'

const holder = new RegistryHolder()
const loopback = new LoopbackCheck()

export const role = defineRole({
  name: 'host',
  version: '1.0.0',
  about: 'Service discovery: registers the services of each node and checks their health.',
  holders: 'every',
  degraded: 'continue', // Services are published by feed, which needs no quorum.
  stallMs: 120_000,
  performs: ['host.services/1'],
  publishes: [SERVICES],
  config: z.strictObject({}),
  select: ({ self }) => self.id,
  losses: change => change.type === 'stop' && change.withAgent
    ? holder.services.map(({ service }) => `stops offering the service ${service.name} of ${change.node} in DNS`)
    : [],
  reconcile: async (_id, context) => await holder.start(context),
  problems: async ({ addresses, self }) =>
    serviceProblems(await loopback.examine(holder.services, await addresses()), self.name),
  metrics: () => serviceMetrics(holder.services),
  asks: asksOf(holder)
})

export { problemTypes } from './problem-types.ts'
