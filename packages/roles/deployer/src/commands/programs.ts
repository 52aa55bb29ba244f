/**
 * `hivemind app exec` and `app logs`. The deployer only tells the client where the replicas are. The client then talks
 * to their hypervisors, so neither output nor input passes through this role.
 */

import {
  applicationName,
  execOptions,
  execRequestOf,
  GUEST_KINDS,
  GUEST_TOPICS,
  type LogPlaces,
  type PlacedReplica
} from '@hivemind/contracts'
import { type Ask, type CommandInput, defineAsk, notFound, type RoleState } from '@hivemind/role'
import * as z from 'zod'
import { someOf } from '../lists.ts'
import type { OrderContext } from '../orders/order.ts'
import { progressOf } from '../rollout/progress.ts'
import { findApplication, findService, readApplications, servicesOf } from '../state/applications.ts'
import { TAGS } from '../state/names.ts'
import { isStopped, stoppedMessage } from '../state/stops.ts'
import { appInput, scoped } from './queries.ts'

/**
 * The replicas that have a node, sorted by name.
 *
 * @param names - the services to look at; none for all
 */
function replicasOf(app: string, names: readonly string[], view: RoleState): PlacedReplica[] {
  findApplication(app, readApplications(view.resources))
  const all = progressOf(view, app).map(({ service: name, replicas }) => ({ name, replicas }))
  const guests = view.resources.filter(({ kind }) => kind === GUEST_KINDS.guest)
  const parents = new Map(guests.map(({ id, parent }) => [id, parent]))
  return (names.length === 0 ? all : [...new Set(names)].map(name => findService(name, all, app)))
    .flatMap(({ name: service, replicas }) =>
      replicas.map(({ name, id: vm, state }) => ({ name, service, state, vm, on: parents.get(vm) ?? '' }))
    )
    .filter(({ on }) => on !== '')
    .sort((one, other) => (one.name < other.name ? -1 : 1))
}

const execInput = appInput.extend({
  service: applicationName.describe('Name of the service.'),
  ...execOptions,
  replica: z.string().max(128).optional().describe('Name of the replica; defaults to the first serving replica.')
})

const locateInput = execInput.pick({ name: true, service: true, replica: true })

function locateReplica({ name, service, replica }: z.output<typeof locateInput>, { view }: OrderContext) {
  const all = replicasOf(name, [service], view)
  if (isStopped(findApplication(name, readApplications(view.resources)).app, service))
    throw new Error(stoppedMessage(name, service))
  const [found] =
    replica === undefined
      ? ['serving', 'ready', 'starting'].flatMap(state => all.filter(one => one.state === state))
      : all.filter(one => one.name === replica)
  if (found !== undefined) return { on: found.on, vm: found.vm, replica: found.name }
  if (replica === undefined) throw new Error(`no replica of ${service} is running: hivemind app show ${name}`)
  throw notFound(`${service} has no replica "${replica}"; it has: ${someOf(all.map(one => one.name)) || 'none'}`)
}

function locateProgram(input: z.output<typeof execInput>, context: OrderContext): object {
  const { on, vm } = locateReplica(input, context)
  return { on, vm, ...execRequestOf(input) }
}

const logsInput = appInput.extend({
  services: z.array(applicationName).max(256).default([]),
  release: z.int().min(1).optional()
})

function locateLogs({ name: app, services, release }: z.output<typeof logsInput>, { view }: OrderContext): LogPlaces {
  const application = findApplication(app, readApplications(view.resources))
  const {
    row,
    app: { wanted },
    releases,
    revisions
  } = application
  const known = [...new Set([...revisions.values()].map(({ service }) => service))].map(name => ({ name }))
  for (const service of services) findService(service, known, app)
  if (release !== undefined && release > wanted)
    throw notFound(`${app} has no release ${release}; its newest is ${wanted}`)
  const revisionsOf = (number: number): string[] | undefined =>
    releases.has(number) ? servicesOf(application, number).map(({ revision }) => revision) : undefined
  const names = services.length === 0 ? known.map(({ name }) => name) : services
  const homes = new Set(
    view.resources
      .filter(({ kind, tags }) => kind === GUEST_KINDS.guest && tags[TAGS.app] === app)
      .filter(({ tags }) => names.includes(tags[TAGS.service] ?? ''))
      .map(({ parent }) => parent)
  )
  return {
    selection: {
      app,
      appId: row.id,
      services,
      ...(release && { release: { number: release, revisions: revisionsOf(release) } })
    },
    nodes: view.members
      .filter(({ id, publishes }) => homes.has(id) || publishes?.includes(GUEST_TOPICS.hypervisors))
      .map(({ id, name, reachable }) => ({ on: id, name, reachable, hasReplicas: homes.has(id) }))
  }
}

export const programAsks: Readonly<Record<string, Ask<unknown, RoleState>>> = {
  'app-replicas': defineAsk(
    appInput.extend({ services: z.array(applicationName).max(256).default([]) }),
    ({ name, services }, { view }: OrderContext) => replicasOf(name, services, view),
    { reads: true, scoped }
  ),
  'app-locate': defineAsk(locateInput, locateReplica, { reads: true, scoped: { ...scoped, grant: 'exec' } }),
  'app-exec': defineAsk(execInput, locateProgram, { reads: true, scoped: { ...scoped, grant: 'exec' } })
}

export const logsAsk: Ask<unknown, RoleState> = defineAsk(logsInput, locateLogs, { fromLog: true, scoped })

export const programCommands: Readonly<Record<string, CommandInput>> = {
  'app exec': {
    about: 'Run a program in a replica of a service, and exit with its code.',
    details: 'The program gets stdin, and a TTY if stdin and stdout are terminals. It is stopped when you disconnect.',
    arguments: ['name', 'service', 'command'],
    options: { command: { split: false }, user: { short: 'u' } },
    examples: ['hivemind app exec shop web -- sh', 'hivemind app exec shop db -- pg_dump -U postgres shop > shop.sql'],
    next: { role: 'hypervisor', ask: 'exec' },
    pipe: { input: 'exec-input', tunnel: true }
  }
}
