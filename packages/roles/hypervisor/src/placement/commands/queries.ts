/** Commands that show guests, and explain where they can run. */

import { applicationName, dropMove, hasMemoryLimit } from '@hivemind/contracts'
import { defineAsk, notFound, parseSelector, selects, steadyNow } from '@hivemind/role'
import * as z from 'zod'
import type { GuestFact } from '../../shared/facts.ts'
import { accelerationOf } from '../../shared/processors.ts'
import { runFieldsOf } from '../../shared/run-options.ts'
import { matcherOf } from '../../shared/selection.ts'
import { declared, isGuest, isQemuMachine, isReplica, newVm, readVm, VM_KIND, type Vm } from '../../shared/vm.ts'
import { formatMount } from '../../shared/volume.ts'
import { findVm, guestName } from '../cluster/lookup.ts'
import { currentFact, lastFact, withRealSize } from '../cluster/nodes.ts'
import { guestState, STATES, stateWithoutHolder } from '../guests/state.ts'
import { problemOf } from '../problems.ts'
import { ClusterCapacity } from '../scheduler/rank.ts'
import { scorers } from '../scheduler/scorers.ts'
import { sizeText } from '../scheduler/scoring.ts'
import type { PlacementAskContext } from '../view.ts'
import type { Asks, Commands } from './asks.ts'
import { definitionOptionStyles, definitionOptions, readOptions, tagsOf } from './definition-options.ts'

const addressesOf = (vm: Vm): string =>
  declared(vm)
    .networks.map(({ address }) => address)
    .filter(address => address !== '')
    .join(' ')

function describeGuest(vm: Vm, { view, isHolder }: PlacementAskContext) {
  const { state, node, problem } = isHolder ? guestState(vm, view) : stateWithoutHolder(vm, view)
  const cause = problem === '' && isHolder ? (problemOf(vm, view, steadyNow())?.cause ?? '') : problem
  return { name: vm.name, state, node, address: addressesOf(vm), problem: cause }
}

/** Health and usage for `vm list`. Unknown values are omitted, because the size of an answer is limited. */
const measuresOf = ({ health, usage }: Partial<GuestFact>): { health?: string; cpu?: string; memory?: string } => ({
  ...(health !== undefined && { health }),
  ...(usage?.cpuPercent !== undefined && { cpu: `${usage.cpuPercent}%` }),
  ...(usage !== undefined && { memory: sizeText(usage.memoryMiB) })
})

const listedGuest = (vm: Vm, context: PlacementAskContext) => ({
  ...describeGuest(vm, context),
  ...measuresOf(currentFact(vm, context.view) ?? {})
})

export const queryAsks: Asks = {
  'vm-list': defineAsk(
    z.strictObject({
      name: guestName.default('*').describe('Show only these names; * is a wildcard.'),
      state: z.enum(STATES).optional().describe('Show only guests in this state.'),
      node: z.string().max(128).optional().describe('Show only guests on this node.'),
      tags: z.string().max(500).default('').describe('Show only guests with these tags, such as service=web.')
    }),
    ({ name, state, node, tags }, context) => {
      const { view } = context
      const isNamed = matcherOf(name)
      const selector = parseSelector(tags)
      const isOn = ({ parent }: Vm): boolean =>
        node === undefined || parent === node || view.members.get(parent)?.name === node
      const invalid = view.invalid
        .filter(one => isNamed(one.name) && selector.length === 0 && node === undefined)
        .map(({ name, problem }) => ({ name, state: 'invalid', node: '', address: '', problem }))
      const valid = [...view.vms.values()]
        .filter(vm => isGuest(vm) && isNamed(vm.name) && selects(selector, vm.tags) && isOn(vm))
        .map(vm => listedGuest(vm, context))
        .filter(one => state === undefined || one.state === state)
      return [...valid, ...(state === undefined ? invalid : [])].sort((one, other) => (one.name < other.name ? -1 : 1))
    },
    { fromLog: true }
  ),
  'app-stats': defineAsk(
    z.strictObject({ name: applicationName.optional().describe('Name of the application; by default all.') }),
    ({ name }, context) => {
      const { view } = context
      const replicas = [...view.vms.values()]
        .filter(isReplica)
        .filter(({ replica }) => name === undefined || replica.application === name)
      if (name !== undefined && replicas.length === 0)
        throw notFound(`"${name}" has no replicas; hivemind app list shows all applications`)
      return replicas.map(vm => listedGuest(vm, context)).sort((one, other) => (one.name < other.name ? -1 : 1))
    },
    { fromLog: true }
  ),
  'vm-show': defineAsk(
    z.strictObject({ name: guestName.describe('Name of the guest.') }),
    ({ name }, context) => {
      const { view } = context
      const vm = declared(withRealSize(findVm(name, view), view.hosts))
      const fact = lastFact(vm, view)
      const { health, usage, exit } = currentFact(vm, view) ?? {}
      const { id, driver, image, cpus, memoryMiB, disks, networks, storage, tags, nodeTags, hint, whenLost } = vm
      return {
        ...describeGuest(vm, context),
        id,
        since: fact === undefined ? null : new Date(fact.since).toISOString(),
        changed: fact?.changed === true,
        driver,
        image,
        cpus,
        memoryMiB,
        ...(!hasMemoryLimit(vm.replica) && { memoryLimit: 'none; placement uses a memory estimate' }),
        ...(isQemuMachine(vm) && { virtualization: accelerationOf(view.hosts.get(vm.parent)?.offer?.features) }),
        disks,
        networks,
        storage,
        tags,
        nodeTags,
        hint,
        volumes: (vm.volumes ?? []).map(formatMount),
        whenLost,
        command: vm.command,
        environment: vm.environment,
        processor: vm.processor,
        firmware: vm.firmware,
        aliases: vm.aliases,
        services: vm.services,
        ports: vm.ports,
        ...runFieldsOf(vm),
        nodeId: vm.parent,
        health,
        usage,
        exit: exit && { code: exit.code, outcome: exit.outcome }
      }
    },
    { fromLog: true }
  ),
  'vm-place': defineAsk(
    z.strictObject({
      name: guestName.describe('Name of a guest, which need not exist yet.'),
      explain: z.boolean().default(false).describe('Show all nodes, with the reasons for their ranking.'),
      ...definitionOptions
    }),
    ({ name, explain, ...options }, context) => {
      const { view } = context
      const present = [...view.vms.values()].find(vm => vm.name === name || vm.id === name)
      const vm = { ...(present ?? newVm(name)), ...readOptions(options, present ?? null) }
      const read = readVm({
        id: vm.id,
        kind: VM_KIND,
        name,
        parent: '',
        keys: [],
        version: 1,
        tags: tagsOf(options) ?? vm.tags,
        definition: { ...vm, wanted: 'stopped', ...dropMove() }
      })
      if (typeof read === 'string') throw new Error(read)
      // Leave the guest itself out, so that its present node is ranked like any other.
      const others = new Map([...view.vms].filter(([id]) => id !== vm.id))
      const nodes = new ClusterCapacity({ ...view, vms: others }, scorers.present)
        .rank(read)
        .map(({ id, name, score, reasons }) => ({
          node: name,
          has: id === present?.parent,
          score,
          reasons: reasons.join('; ')
        }))
      const [best] = nodes
      if (explain) return nodes
      if (best === undefined || best.score === null)
        throw new Error(`no node can run ${name}; see why with: hivemind vm place ${name} --explain`)
      return [best]
    },
    { reads: true }
  )
}

export const queryCommands: Commands = {
  'vm list': {
    about: 'List guests with their nodes and states, and why a guest is not in its desired state.',
    details:
      'Like vm show, it works even while no node holds the placement role. CPU (100% is one CPU) and memory are ' +
      'updated at most every 15 seconds, and only when they change by more than a tenth; metrics have the exact ' +
      'counters. A list of more than about 4,000 guests omits them. The reason for a failed move is shown for ten ' +
      'minutes.',
    columns: ['name', 'state', 'node', 'address', 'health', 'cpu', 'memory', 'problem'],
    options: { tags: { join: ',' } },
    examples: ['hivemind vm list -w', 'hivemind vm list --node a --state running', 'hivemind vm list --name "web-*"']
  },
  'app stats': {
    about: 'Show the CPU and memory that each replica uses.',
    details: '100% is one CPU. The numbers are updated at most every 15 seconds.',
    arguments: ['name'],
    columns: ['name', 'state', 'node', 'health', 'cpu', 'memory'],
    examples: ['hivemind app stats', 'hivemind app stats shop -w']
  },
  'vm show': {
    about: 'Show everything about a guest.',
    arguments: ['name'],
    examples: ['hivemind vm show web']
  },
  'vm place': {
    about: 'Show the best node for a guest, without changing anything.',
    arguments: ['name'],
    files: ['user-data'],
    options: definitionOptionStyles,
    columns: ['node', 'has', 'score', 'reasons'],
    examples: ['hivemind vm place web --explain', 'hivemind vm place new --memory 64G --node-tags zone=ams --explain']
  }
}
