/** The faults that coincide with a change of the team. Each says what it has done. */
import { setTimeout as pause } from 'node:timers/promises'
import { draw } from '@hivemind/base'
import { ADVANCE } from '../examples/faults.ts'
import { workingHolder } from '../site.ts'
import { killed, othersThan, pick, restartDatabase, type Stage, senderOf, successorOf, unplugged } from '../stage.ts'

export type Mishap = (stage: Stage, work: () => Promise<void>) => Promise<string>

/** About as long as a command takes, so a fault can come before, between or after its writes. */
const ONSET_MS_MAX = 4_000

/** Both are awaited even if one fails, so that nothing goes on while the run cleans up. */
async function interrupt({ chance }: Stage, work: () => Promise<void>, fault: () => Promise<unknown>): Promise<void> {
  const both = [work(), pause(draw(chance, ONSET_MS_MAX)).then(fault)]
  await Promise.allSettled(both)
  await Promise.all(both)
}

const killHolder: Mishap = async (stage, work) => {
  const { site, team, chance } = stage
  const node = await workingHolder(site, team.role)
  team.terminal = pick(chance, othersThan(node))
  await interrupt(stage, work, () => killed(site, node, () => successorOf(site, () => team.role, node)))
  return `${node} was killed`
}

/** The holder keeps its locks, and has appended invoices for charges that it never commits. */
const loseLink: Mishap = async ({ site, server, team, chance }, work) => {
  const statement = await server.proxy.hold(team.isBroken ? 'INSERT INTO charges' : ADVANCE, 'billing')
  const node = senderOf(site, statement)
  team.terminal = pick(chance, othersThan(node))
  await unplugged(site, node, () => work().then(() => successorOf(site, () => team.role, node))).finally(statement.drop)
  return `${node} lost its link`
}

const crashDatabase: Mishap = async (stage, work) => {
  await interrupt(stage, work, () => restartDatabase(stage))
  return 'the database restarted'
}

export const MISHAPS: readonly Mishap[] = [killHolder, loseLink, crashDatabase]
