/** After the faults, the operator waits until all is well, and types only what the problems advise. */
import { setTimeout as delay } from 'node:timers/promises'
import { firstCommandOf } from '../../../packages/node/cli/src/program/catalogue.ts'
import { commandsOf } from '../../rig/clients/remedies.ts'
import type { Clients } from './clients.ts'
import { entriesOf, type History } from './history.ts'
import type { Journal } from './journal.ts'
import { complaintsOf, needsOperator, quietSinceMs, RECOVERY_MS, silentLosses } from './laws.ts'
import type { Operator } from './operator.ts'
import { NODES } from './steps.ts'

/** A problem stays listed for up to 20 seconds after its end, and the cluster needs some time to heal itself. */
const PATIENCE_MS = 45_000
const LOOK_MS = 1_000
/** Advice that goes in a circle must not postpone the verdict for ever. */
const REMEDIES_MAX = 12

const DELETES = /\b(discard|remove|reset|delete)\b|--(empty|forget-missing)\b/
/** No waiting ends the problems that advise these. */
const NEEDS_DECISION = /^(apply|(vm|volume) discard|backup repair)\b/
/** Every machine of the run comes back, so the operator never agrees to give one up. */
const GIVES_UP_NODE = /^(node remove|agent reset)\b/
/** These mend nothing, so they must not earn the cluster another two minutes. */
const ONLY_READS = /^(\S+ )?(show|list|logs|why|doctor|status|problems|disks|nodes|peers)( |$)/
const PLACEHOLDER = /[ =][A-Z][A-Z_:]+( |$)/

/** Of several ways one is enough, so this is the last command that changes something and can be typed as it is. */
export const commandIn = (remedy: string): string | undefined =>
  commandsOf(remedy).findLast(one => !PLACEHOLDER.test(one) && !ONLY_READS.test(one))

/** A remedy is written for a person, whom a command can ask. The run has no terminal, so it agrees beforehand. */
export async function confirmedWords(line: string): Promise<readonly string[]> {
  const words = line.split(' ')
  const command = await firstCommandOf([2, 1].map(length => words.slice(0, length).join(' ')))
  const mayAsk = command?.options['yes'] !== undefined && !words.includes('--yes')
  return mayAsk && !GIVES_UP_NODE.test(line) ? [...words, '--yes'] : words
}

function dueRemedies(history: History, operator: Operator): readonly string[] {
  const sinceMs = quietSinceMs(history)
  const looks = entriesOf(history, 'look').filter(({ startMs }) => startMs >= sinceMs)
  return NODES.flatMap(name => looks.findLast(({ node }) => node === name)?.problems ?? [])
    .filter(needsOperator)
    .flatMap(({ remedy }) => commandIn(operator.fillIn(remedy)) ?? [])
    .filter(command => NEEDS_DECISION.test(command) || Date.now() - sinceMs >= PATIENCE_MS)
}

async function typeRemedy(operator: Operator, command: string): Promise<unknown> {
  if (command === 'apply') return await operator.perform('apply', 'good')
  if (/^node drain \S+ --undo$/.test(command)) return await operator.perform('undrain')
  return await operator.type(await confirmedWords(command))
}

export async function settle(operator: Operator, clients: Clients, journal: Journal): Promise<void> {
  const { history } = journal
  const typed = new Set<string>()
  for (; complaintsOf(history).length > 0 && Date.now() - quietSinceMs(history) < RECOVERY_MS; await delay(LOOK_MS)) {
    // A remedy could end a problem before its notice is sent.
    if (clients.takesNotices || typed.size >= REMEDIES_MAX) continue
    const due = dueRemedies(history, operator).filter(one => !typed.has(one))
    const command = due.find(one => !DELETES.test(one)) ?? due[0]
    if (command === undefined) continue
    if (DELETES.test(command)) {
      if ((await clients.read(NODES[0]).catch(() => null)) === null) continue
      if ([...silentLosses(history)].length > 0) break
    }
    typed.add(command)
    await typeRemedy(operator, command)
  }
  journal.record({ type: 'settled' })
  const isWell = complaintsOf(history).length === 0
  const facts = await operator.observe()
  if (isWell && facts !== null) journal.record({ type: 'facts', facts })
}
