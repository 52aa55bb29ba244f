/** Data on a node, such as guests: it prevents a removal, and a drain waits until it has moved. */
import type { Client, MemberShown } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { type Context, pause } from '@hivemind/command'

const POLL_MS = 500
/** A problem that lasts so long does not go away by itself. */
const PROBLEM_MS = 10_000
const NAMES_SHOWN = 10
const KEPT = 'the node keeps earlier disks of it, which wait for a decision: hivemind vm disks'

export function listNames (names: readonly string[]): string {
  const more = names.length > NAMES_SHOWN ? ` and ${names.length - NAMES_SHOWN} more` : ''
  return `${names.slice(0, NAMES_SHOWN).join(', ')}${more}`
}

/**
 * Check it before anything is stopped. The agent refuses in the last step only.
 *
 * @param command - that was typed, for the hint
 * @throws {HivemindError} HIVE_MEMBER_DATA
 */
export function checkNoData ({ name, data = [] }: MemberShown, command: string): void {
  if (data.length === 0) return
  throw new HivemindError({
    code: 'HIVE_MEMBER_DATA', message: `"${name}" has the data of ${listNames(data)}`,
    hint: `Move it first: hivemind node drain ${name}. If the node is gone for good, or its data is not needed: ` +
      `hivemind ${command} --force --reason TEXT`,
    exit: 6, status: 409, changed: 'no', retry: 'no'
  })
}

/** Wait until a node has no data, or all that is left has a problem. @returns a sentence for each that is left */
export async function dataMoved (
  { progress, io: { stop } }: Context, client: Client, id: string, waitMs: number
): Promise<readonly string[]> {
  const end = performance.now() + waitMs
  let before: readonly string[] = []
  let hopefulAt = performance.now()
  for (;;) {
    const { item: { name, data = [] } } = await client.call('member-show', { params: { name: id } })
    const left = new Set(data)
    for (const one of before) if (!left.has(one)) progress.done(`moved ${one}`)
    if (data.length === 0) return []
    if (data.length !== before.length) progress.step(`waiting for ${listNames(data)}`)
    before = data
    // The problem of kept disks may begin with those of another node.
    const causes = new Map((await client.call('problem-list')).items.map(({ type, object, cause }) =>
      [object, type === 'kept-disks' && !cause.startsWith(`${name} `) ? KEPT : cause]))
    const now = performance.now()
    if (data.some(one => !causes.has(one))) hopefulAt = now
    if (now >= end || now - hopefulAt > PROBLEM_MS || stop.aborted)
      return data.map(one => `${one} is still on ${name}${causes.has(one) ? `: ${causes.get(one)}` : ''}`)
    await pause(POLL_MS, stop)
  }
}
