/** The faults of the run. Each lasts until its effect is seen, is then ended, and says what it has done. */
import { setTimeout as pause } from 'node:timers/promises'
import { draw } from '@hivemind/base'
import { sendSignal } from '@hivemind/system'
import { until } from '../../rig/until.ts'
import { EXAMPLE_FAULTS } from './examples/faults.ts'
import { CONSUMING_ROLES, NODES, roleOn, workingHolder } from './site.ts'
import {
  cutOff,
  type Fault,
  killed,
  move,
  type Outage,
  othersThan,
  pick,
  restartDatabase,
  senderOf,
  successorOf
} from './stage.ts'
import { TEAM_CHANGES } from './team/changes.ts'

const ELECTED_ROLES = ['ledger', 'mailer'] as const
const BOOKING = 'select book('
const MAILING = "select deliver('mailer'"
/** Longer than an agent waits with a checkpoint. */
const SLOW_APPLY_MS = 7_000
const TILL_EVENTS = 200

/** The roles and their watchdogs are frozen too, as in a suspended machine. */
const frozen: Outage = async ({ network }, node, meanwhile) => {
  const pids = network.processesOf(node)
  const signalAll = (signal: NodeJS.Signals): void => {
    for (const pid of pids) sendSignal(pid, signal)
  }
  signalAll('SIGSTOP')
  await meanwhile().finally(() => signalAll('SIGCONT'))
}

const ofHolder =
  (outage: Outage): Fault =>
  async ({ site, chance }) => {
    const role = pick(chance, ELECTED_ROLES)
    const node = await workingHolder(site, role)
    await outage(site, node, () => successorOf(site, role, node))
    return `${role} on ${node}`
  }

const ofLeader =
  (outage: Outage): Fault =>
  async ({ site, chance }) => {
    const { name } = await site.leader()
    const witness = site.node(pick(chance, othersThan(name))).client
    await outage(site, name, async () => {
      await until('another leader', async () => ((await witness.status()).leader?.name ?? name) !== name)
      await pause(draw(chance, 3_000))
    })
    return name
  }

const moveRole: Fault = async ({ site, chance }) => {
  const role = pick(chance, ELECTED_ROLES)
  const from = await workingHolder(site, role)
  await move(site, role, pick(chance, othersThan(from)))
  return `${role} from ${from} to ${await successorOf(site, role, from)}`
}

const updateRole: Fault = async ({ site, chance }) => {
  const name = pick(chance, CONSUMING_ROLES)
  const node = pick(chance, NODES)
  const { config, revision: generation } = await roleOn(site, name, node)
  await until(`the update of ${name}`, async () => {
    const { update, config: present } = await roleOn(site, name, node)
    if (update !== null) throw new Error(`it is at ${JSON.stringify(update)}`)
    if (present['generation'] === generation) return true
    await site.node(node).client.call('role-update', { params: { name }, body: { config: { ...config, generation } } })
    return false
  })
  return name
}

const loseAnswer: Fault = async ({ site, server }) => {
  const booking = await server.proxy.hold(BOOKING)
  const isCommitted = (await booking.run()).includes('SELECT 1')
  return isCommitted ? `to a commit of ${senderOf(site, booking)}` : null
}

/** A booking reaches the database after the next holder has booked the same events. Only the fence stops it. */
const delayBooking: Fault = async ({ site, server, chance }) => {
  const booking = await server.proxy.hold(BOOKING)
  const from = senderOf(site, booking)
  const to = pick(chance, othersThan(from))
  const before = await server.lastApplied('ledger')
  await until('a booking of the next holder', async () => {
    await move(site, 'ledger', to)
    await pause(300)
    return (await server.lastApplied('ledger')) !== before
  })
  return (await booking.run()).includes('fenced out') ? `${from} was fenced out` : null
}

/** Two batches are never applied, although there was time to write a checkpoint for them. */
const killDuringApply: Fault = async ({ site, server }) => {
  const mailing = await server.proxy.hold(MAILING)
  const node = senderOf(site, mailing)
  const caching = await server.proxy.hold(`cache on ${node}`)
  await pause(SLOW_APPLY_MS)
  await killed(site, node, async () => {
    mailing.drop()
    caching.drop()
  })
  return `mailer and cache on ${node}`
}

const refuseEntries: Fault = async ({ site, workload, chance }) => {
  const { refused } = workload.expected
  const before = refused.size
  const from = await workingHolder(site, 'till')
  const to = pick(chance, othersThan(from))
  await until('the till to write', () => {
    const input = { first: workload.takeNumbers(TILL_EVENTS), count: TILL_EVENTS }
    return site.node(from).client.call('role-ask', { params: { name: 'till', ask: 'ring' }, body: { input } })
  })
  await move(site, 'till', to)
  await successorOf(site, 'till', from)
  await until('the log', () => workload.readLog(site.node(to).client).then(() => true))
  return refused.size > before ? `${refused.size - before} events of ${from}` : null
}

export const FAULT_BY_NAME = {
  'holder-killed': ofHolder(killed),
  'holder-frozen': ofHolder(frozen),
  'holder-cut-off': ofHolder(cutOff),
  'leader-killed': ofLeader(killed),
  'leader-frozen': ofLeader(frozen),
  'leader-cut-off': ofLeader(cutOff),
  'role-moved': moveRole,
  'role-updated': updateRole,
  'database-restarted': restartDatabase,
  'answer-lost': loseAnswer,
  'booking-late': delayBooking,
  'apply-killed': killDuringApply,
  'entries-refused': refuseEntries,
  ...EXAMPLE_FAULTS,
  ...TEAM_CHANGES
} as const

export type ConsumerFault = keyof typeof FAULT_BY_NAME
export const CONSUMER_FAULTS = Object.keys(FAULT_BY_NAME) as readonly ConsumerFault[]
export const TEAM_FAULTS = Object.keys(TEAM_CHANGES) as readonly ConsumerFault[]
