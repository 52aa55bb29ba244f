/** Tells `hivemind app logs` which nodes to ask, and for which replicas. The lines stay on those nodes. */
import { applicationName, GUEST_KINDS, GUEST_TOPICS, type LogPlaces, RUNTIME_OPTIONS } from '@hivemind/contracts'
import { type Ask, defineAsk, notFound, type RoleState } from '@hivemind/role'
import * as z from 'zod'
import { readApplications, servicesOf } from '../applications.ts'
import type { OrderContext } from '../releases/order.ts'
import { findApplication, findService } from '../releases/orders.ts'
import { TAGS } from '../rollout/names.ts'
import { appInput, scoped } from './queries.ts'

const input = appInput.extend({
  services: z.array(applicationName).max(256).default([]), release: z.int().min(1).optional()
})

function locate ({ name: app, services, release }: z.output<typeof input>, { view }: OrderContext): LogPlaces | null {
  const application = findApplication(app, readApplications(view.resources))
  if (view.capabilities?.includes(RUNTIME_OPTIONS) !== true) return null
  const { row, app: { wanted }, releases, revisions } = application
  const known = [...new Set([...revisions.values()].map(({ service }) => service))].map(name => ({ name }))
  for (const service of services) findService(service, known, app)
  if (release !== undefined && release > wanted)
    throw notFound(`${app} has no release ${release}; its newest is ${wanted}`)
  const revisionsOf = (number: number): string[] | undefined =>
    releases.has(number) ? servicesOf(application, number).map(({ revision }) => revision) : undefined
  const names = services.length === 0 ? known.map(({ name }) => name) : services
  const homes = new Set(view.resources
    .filter(({ kind, tags }) => kind === GUEST_KINDS.guest && tags[TAGS.app] === app)
    .filter(({ tags }) => names.includes(tags[TAGS.service] ?? '')).map(({ parent }) => parent))
  return {
    selection: {
      app, appId: row.id, services, ...release && { release: { number: release, revisions: revisionsOf(release) } }
    },
    nodes: view.members.filter(({ id, publishes }) => homes.has(id) || publishes?.includes(GUEST_TOPICS.hypervisors))
      .map(({ id, name, reachable }) => ({ on: id, name, reachable, hasReplicas: homes.has(id) }))
  }
}

export const logsAsk: Ask<unknown, RoleState> = defineAsk(input, locate, { fromLog: true, scoped })
