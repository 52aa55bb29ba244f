/** `hivemind app logs` and `app exec`: this role knows where replicas are, and their hypervisors do the rest. */
import { applicationName, execOptions, execRequestOf, GUEST_KINDS, type PlacedReplica } from '@hivemind/contracts'
import { type Ask, type CommandInput, defineAsk, notFound, type RoleState } from '@hivemind/role'
import * as z from 'zod'
import { readApplications } from '../applications.ts'
import type { OrderContext } from '../releases/order.ts'
import { findApplication, findService } from '../releases/orders.ts'
import { someOf } from '../releases/plan/changes.ts'
import { progressOf } from '../rollout/index.ts'
import { appInput, scoped } from './queries.ts'

/** Those that have a node, by name. @param names - of services; none for all */
function replicasOf (app: string, names: readonly string[], view: RoleState): PlacedReplica[] {
  findApplication(app, readApplications(view.resources))
  const all = progressOf(view, app).map(({ service: name, replicas }) => ({ name, replicas }))
  const guests = view.resources.filter(({ kind }) => kind === GUEST_KINDS.guest)
  const parents = new Map(guests.map(({ id, parent }) => [id, parent]))
  return (names.length === 0 ? all : [...new Set(names)].map(name => findService(name, all, app)))
    .flatMap(({ name: service, replicas }) =>
      replicas.map(({ name, id: vm, state }) => ({ name, service, state, vm, on: parents.get(vm) ?? '' })))
    .filter(({ on }) => on !== '').sort((one, other) => one.name < other.name ? -1 : 1)
}

const execInput = appInput.extend({
  service: applicationName.describe('Name of the service.'), ...execOptions,
  replica: z.string().max(128).optional().describe('Name of the replica; by default the first one that serves.')
})

function locate ({ name, service, replica, ...program }: z.output<typeof execInput>, { view }: OrderContext): object {
  const all = replicasOf(name, [service], view)
  const [found] = replica === undefined
    ? ['serving', 'ready', 'starting'].flatMap(state => all.filter(one => one.state === state))
    : all.filter(one => one.name === replica)
  if (found !== undefined) return { on: found.on, vm: found.vm, ...execRequestOf(program) }
  if (replica === undefined) throw new Error(`no replica of ${service} runs: hivemind app show ${name}`)
  throw notFound(`${service} has no replica "${replica}"; it has: ${someOf(all.map(one => one.name)) || 'none'}`)
}

export const programAsks: Readonly<Record<string, Ask<unknown, RoleState>>> = {
  'app-replicas': defineAsk(appInput.extend({ services: z.array(applicationName).max(256).default([]) }),
    ({ name, services }, { view }: OrderContext) => replicasOf(name, services, view), { reads: true, scoped }),
  'app-exec': defineAsk(execInput, locate, { reads: true })
}

export const programCommands: Readonly<Record<string, CommandInput>> = {
  'app exec': {
    about: 'Run a program in a replica of a service, and exit with its code.',
    details: 'It gets stdin, and a terminal if stdin and stdout are one. It is ended when you leave.',
    arguments: ['name', 'service', 'command'], options: { command: { split: false }, user: { short: 'u' } },
    examples: ['hivemind app exec shop web -- sh', 'hivemind app exec shop db -- pg_dump -U postgres shop > shop.sql'],
    next: { role: 'hypervisor', ask: 'exec' }, pipe: { input: 'exec-input' }
  }
}
