/** Waits until guests are as ordered, and tells what happens to them meanwhile. */
import { setTimeout as delay } from 'node:timers/promises'
import { incomplete } from '@hivemind/role'
import type { Vm } from '../../shared/vm.ts'
import { type GuestState, guestState } from '../guest-state.ts'
import type { PlacementView } from '../view.ts'
import { type EarlyEnd, earlyEndOf } from './early-end.ts'

/** The view is in memory, so that looking at it often costs little. */
const LOOK_MS = 50
/** A problem that lasts so long does not go away by itself. */
const PROBLEM_MS = 10_000

export interface Progress {
  readonly name: string
  readonly state: string
  readonly node: string
  readonly problem: string
  /** `web: running on b` */
  readonly message: string
  readonly explain?: EarlyEnd['explain']
}

export const describeProgress = (name: string, { state, node, problem }: GuestState): Progress => ({
  name, state, node, problem,
  message: `${name}: ${state}${node === '' ? '' : ` on ${node}`}${problem === '' ? '' : `: ${problem}`}`
})

/** Why an order cannot come about any more; empty while it can. */
export function failureOf (ordered: Vm, now: Vm | undefined): string {
  if (now === undefined) return 'it was undefined meanwhile'
  if (ordered.moveTo !== '' && now.moveTo === '' && now.moved < ordered.move)
    return now.problem || 'somebody cancelled its move'
  if (ordered.wanted === now.wanted || now.run < ordered.run) return ''
  if (ordered.wanted === 'stopped') return 'somebody started it meanwhile'
  return 'it stopped right after its start: it shut itself down, or somebody stopped it'
}

/** What nodes say during a move is how far it is: they give up one that fails. */
const isTroubled = ({ state, problem }: GuestState): boolean => problem !== '' && state !== 'migrating'

interface Waiting { readonly ordered: Vm, message: string, sinceMs: number }

export interface Watched { readonly view: PlacementView, readonly signal: AbortSignal }

/**
 * @param ordered - guests as they are in the log since the order
 * @throws {HivemindError} HIVE_ROLE_INCOMPLETE with the guests that are not as ordered
 */
export async function * awaitGuests (
  ordered: readonly Vm[], limitMs: number, context: Watched
): AsyncGenerator<Progress, void, void> {
  const endMs = performance.now() + limitMs
  const waiting = new Map(ordered.map((vm): [string, Waiting] => [vm.id, { ordered: vm, message: '', sinceMs: 0 }]))
  const failures: string[] = []
  let isTriedFurther = false
  for (;;) {
    const { view } = context
    const nowMs = performance.now()
    for (const [id, one] of waiting) {
      const vm = view.vms.get(id)
      const { name } = one.ordered
      const end = earlyEndOf(one.ordered, view)
      let failure = end === null ? failureOf(one.ordered, vm) : end.explain === undefined ? '' : end.text
      if (vm !== undefined && end !== null) {
        yield { ...describeProgress(name, { ...guestState(vm, view), problem: end.text }), explain: end.explain }
        waiting.delete(id)
      } else if (vm !== undefined && failure === '') {
        const state = guestState(vm, view)
        const progress = describeProgress(name, state)
        if (progress.message !== one.message) {
          yield progress
          Object.assign(one, { message: progress.message, sinceMs: nowMs })
        }
        if (state.isSettled) waiting.delete(id)
        else if (nowMs > endMs || (isTroubled(state) && nowMs - one.sinceMs > PROBLEM_MS))
          failure = state.problem || `it is still ${state.state}`
        isTriedFurther ||= failure !== ''
      }
      if (failure === '') continue
      waiting.delete(id)
      failures.push(`${name}: ${failure}`)
    }
    if (waiting.size === 0) break
    await delay(LOOK_MS, undefined, { signal: context.signal })
  }
  if (failures.length > 0)
    throw incomplete(`${summarize(failures)}${isTriedFurther ? '. The order stays, and is tried further' : ''}`)
}

/** Errors have a limited length. */
function summarize (failures: readonly string[]): string {
  const shown = failures.slice(0, 10).map(text => text.slice(0, 300)).join('; ')
  const more = failures.length > 10 ? `; and ${failures.length - 10} more` : ''
  return `${shown}${more}`
}
