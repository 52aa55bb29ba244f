/** Sends many requests to the agent, which accepts only 64 at a time from the whole role. */
import type { Context, RoleFact, WriteOptions } from '@hivemind/role'

const AT_ONCE = 8

/** If one item fails, the rest of its batch is awaited before the error is thrown. */
export async function inBatches<Item>(items: readonly Item[], work: (item: Item) => Promise<void>): Promise<void> {
  for (let start = 0; start < items.length; start += AT_ONCE) {
    const results = await Promise.allSettled(items.slice(start, start + AT_ONCE).map(async item => await work(item)))
    for (const result of results) if (result.status === 'rejected') throw result.reason
  }
}

/** @throws the error of the first write that was refused */
export async function writeAll(
  { proposeAll }: Pick<Context<unknown>, 'proposeAll'>,
  facts: readonly RoleFact[],
  options?: WriteOptions
): Promise<void> {
  for (const { error } of await proposeAll(facts, options)) if (error !== undefined) throw error
}
