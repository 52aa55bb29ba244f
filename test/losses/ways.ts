/** Runs one loss through every way in which it can be ordered. */
import type { Client } from '@hivemind/api'
import { type HivemindError, lossId } from '@hivemind/base'
import type { Test } from 'tap'
import type { Node } from '../rig/index.ts'

export interface LossCase {
  readonly title: string
  /** Creates what would be lost. It runs again before the accepted call of the API. */
  readonly setUp: () => Promise<unknown>
  readonly command: string
  /** By default the command with `--dry-run`; null for a command that has none. */
  readonly dryRun?: string | null
  /** False for a command that asks no other question, and therefore lacks `--yes`. */
  readonly hasYes?: false
  /** The same change through the API; absent if only the client can see the loss. */
  readonly api?: (client: Client, terms: { readonly accept?: string[] }) => Promise<unknown>
  readonly losses: readonly string[]
  /** Reads what would be lost. */
  readonly state: () => Promise<unknown>
}

const printedOption = (stderr: string): string[] | undefined =>
  /--accept '?([^'\s]+)'?$/m.exec(stderr)?.[1]?.split(',').sort()

export async function checkEveryWay(t: Test, node: Node, loss: LossCase): Promise<void> {
  const { setUp, command, dryRun = `${command} --dry-run`, api, state } = loss
  const losses = loss.losses.toSorted()
  const confirmed = loss.hasYes === false ? command : `${command} --yes`
  await setUp()
  const before = await state()

  for (const line of new Set([command, confirmed, `${command} --accept opens:other`, dryRun ?? command])) {
    const { code, stderr } = await node.try(line)
    if (!t.strictSame([code, printedOption(stderr)], [6, losses], line)) t.comment(stderr)
  }
  const { code, stderr } = await node.try(`${command} -o json`)
  const { error } = JSON.parse(stderr.trim().split('\n').at(-1) ?? '')
  const listed = error.losses.map(({ id }: { id: string }) => id).sort()
  t.strictSame([code, error.code, error.changed, listed], [6, 'HIVE_LOSS_REFUSED', 'no', losses], 'with -o json')
  if (api !== undefined) {
    const refusal = (await api(node.client, {}).catch(error => error)) as HivemindError
    t.strictSame([refusal.code, refusal.details?.losses?.map(lossId).sort()], ['HIVE_LOSS_REFUSED', losses], 'the API')
  }
  t.strictSame(await state(), before, 'nothing has changed')

  await node.run(`${confirmed} --accept ${losses.join(',')}`)
  t.notSame(await state(), before, 'the printed option lets it through')
  if (api === undefined) return
  await setUp()
  const again = await state()
  await api(node.client, { accept: losses })
  t.notSame(await state(), again, 'accept lets the call through')
}
