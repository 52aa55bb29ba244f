/**
 * Calls a store as the runner does, but with any fence and previous position, and checks the protocol of all stores.
 */
import type { Test } from 'tap'
import * as z from 'zod'
import type { ResumeContext } from '../../src/consumers/resume-terms.ts'
import { type ApplyContext, type Consumer, defineEvent } from '../../src/index.ts'

export const EVENTS = [defineEvent('used', { n: z.int() })] as const
export type Store = Consumer<unknown, typeof EVENTS>

/** The holder of a store. The position of an event is its number. */
export function holder(t: Test, store: Store, fence: number, over: Partial<ApplyContext & ResumeContext> = {}) {
  const revocation = new AbortController()
  t.teardown(() => revocation.abort())
  const context = {
    consumer: 'billing/usage',
    cluster: { id: 'C1', name: '' },
    lineage: '0',
    fence,
    signal: revocation.signal,
    progress() {},
    flush: async () => 'follow-up',
    ...over
  } as ApplyContext
  const event = (n: number) => ({
    position: String(n),
    index: n,
    type: 'used' as const,
    payload: { n },
    at: 0,
    actor: ''
  })
  return {
    resume: async () => await store.resume?.(context),
    apply: async (previous: string | null, first: number, ...more: number[]) =>
      await store.apply([event(first), ...more.map(event)], { ...context, previous })
  }
}

/** @param store - it is empty, books each number, and fails at a negative one */
export async function checkProtocol(t: Test, store: Store, booked: () => Promise<string> | string): Promise<void> {
  const first = holder(t, store, 9)
  const second = holder(t, store, 10)
  t.equal(await first.resume(), null)
  await first.apply(null, 1, 2)
  await t.rejects(first.apply('2', 3, -4), /constraint/)
  await t.rejects(
    holder(t, store, 9, { flush: () => Promise.reject(new Error('no quorum')) }).apply('2', 3),
    /no quorum/
  )
  await t.rejects(first.apply('5', 6), /at position 2, expected 5/)
  await t.rejects(first.apply(null, 1), /at position 2, expected none/)
  t.strictSame(await second.resume(), { position: '2', followUp: 'follow-up' })
  await t.rejects(first.apply('2', 3), /newer holder/)
  await t.rejects(first.resume(), /newer holder/)
  await t.rejects(holder(t, store, 99, { cluster: { id: 'C2', name: '' } }).resume(), /another cluster/)
  const twice = await Promise.allSettled([second, holder(t, store, 10)].map(({ apply }) => apply('2', 3)))
  t.strictSame(twice.map(({ status }) => status).sort(), ['fulfilled', 'rejected'])
  const restored = holder(t, store, 2, { lineage: '1' })
  await restored.resume()
  await t.rejects(second.apply('3', 4), /restored copy/)
  await restored.apply('3', 5)
  t.equal(await booked(), '1,2,3,5')
}

/** @param store - it is empty, and books each number */
export async function checkSuccession(t: Test, store: Store, booked: () => Promise<string> | string): Promise<void> {
  const former = holder(t, store, 9, { hasApplied: true })
  await t.rejects(former.resume(), { name: 'MissingPosition' })
  await holder(t, store, 9).resume()
  await former.apply(null, 1, 2)
  const terms = { consumer: 'shop/charges', formerKeys: ['billing/older', 'billing/usage'], hasApplied: true }
  const reports: unknown[] = []
  await holder(t, store, 3, { ...terms, onlyReads: true, reportStore: ({ rows }) => reports.push(rows) }).resume()
  t.strictSame(reports.at(-1), { 'billing/usage': '2' })
  await former.apply('2', 3)
  const successor = holder(t, store, 3, terms)
  t.strictSame(await successor.resume(), { position: '3', followUp: 'follow-up' }, 'a lower fence of another role')
  await t.rejects(former.apply('3', 4), { name: 'MissingPosition' })
  await t.rejects(former.resume(), { name: 'MissingPosition' })
  await successor.apply('3', 4)
  t.hasStrict(await holder(t, store, 3, { ...terms, position: '1' }).resume(), { position: '4' })
  t.hasStrict(await holder(t, store, 3, { ...terms, position: '7', overwrites: true }).resume(), { position: '7' })
  t.equal(await booked(), '1,2,3,4')
}
