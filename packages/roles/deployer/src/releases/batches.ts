/** Many requests to the agent, which takes 64 at a time from the whole role. */
import type { Context, RoleFact, WriteOptions } from '@hivemind/role'

const AT_ONCE = 8

/** None is still at work when it throws. */
export async function inBatches<Item> (items: readonly Item[], work: (item: Item) => Promise<void>): Promise<void> {
  for (let at = 0; at < items.length; at += AT_ONCE) {
    const results = await Promise.allSettled(items.slice(at, at + AT_ONCE).map(async item => await work(item)))
    for (const result of results) if (result.status === 'rejected') throw result.reason
  }
}

/** @throws the error of the first one that was refused */
export async function writeAll (
  { proposeAll }: Pick<Context<unknown>, 'proposeAll'>, facts: readonly RoleFact[], options?: WriteOptions
): Promise<void> {
  for (const { error } of await proposeAll(facts, options)) if (error !== undefined) throw error
}
