/**
 * Two roles with stores that work throughout the upgrade. `billing` declares the event types, appends a numbered `used`
 * five times a second, and appends a `billed` as the follow-up of each `used`. `mailer` consumes the follow-ups.
 *
 * Load it only after `requireRelease`, like `upgrade-steps.ts`.
 */
import type { Test } from 'tap'
import { Recorder } from '../../rig/fixtures/roles/recorder.ts'
import type { Release } from '../../rig/installations.ts'
import { HOSTS } from '../../rig/steps/guests.ts'
import { until } from '../../rig/until.ts'
import { hivemind, json, site } from './upgrade-steps.ts'

const billing = new Recorder(site, 'billing', {
  events: '[USED]',
  handler: 'context.append(BILLED, event.payload, { after: event })',
  definition: `events: [USED, BILLED, WANTED],
  every: {
    meter: {
      ms: 200,
      async run ({ append, lastSequence }) {
        const sequence = await lastSequence(USED) + 1
        await append(USED, { name: 'report-' + sequence }, { sequence })
      }
    }
  }`
})
const mailer = new Recorder(site, 'mailer', { events: '[BILLED]' })

/** The names of the events that clients have appended. */
const orders: string[] = []
let declaredTypes: unknown

const append = async (release: Release, node: string, type: string, payload: object): Promise<string> =>
  await hivemind(release, node, ['log', 'append', '--type', type, JSON.stringify(payload)])

const namesIn = async (store: Recorder): Promise<readonly string[]> =>
  (await store.through('')).split(', ').map(line => line.replace(/^\w+ /, ''))

async function typesShownBy(release: Release, node: string): Promise<readonly unknown[]> {
  const { items = [] } = await json(release, node, 'event-type list')
  return items.filter(({ role }) => role === 'billing')
}

const isReport = (name: string): boolean => name.startsWith('report-')

export async function startChain(t: Test): Promise<void> {
  for (const { source } of [billing, mailer])
    await hivemind('old', 'a', ['role', 'enable', source, '--on', HOSTS.join()])
  declaredTypes = await typesShownBy('old', 'a')
  t.match(declaredTypes, [{ type: 'billed', needs: 'role' }, { type: 'used' }, { type: 'wanted', needs: 'admin' }])
  await passEvents(t)
}

/** Append an event through each voter, whichever release it runs, and compare both stores with all events so far. */
export async function passEvents(t: Test): Promise<void> {
  for (const node of HOSTS) {
    const name = `order-${orders.length + 1}`
    await append('old', node, 'used', { name })
    orders.push(name)
  }
  const billed = await until('the last order in the second store, and a report after it', async () => {
    const names = await namesIn(mailer)
    return names.includes(orders.at(-1) ?? '') && isReport(names.at(-1) ?? '') && names
  })
  // A follow-up is in the log before the first store commits, so the second store may be ahead.
  const used = await until('the same events in the first store', async () => {
    const names = await namesIn(billing)
    return names.includes(billed.at(-1) ?? '') && names
  })
  const reports = used.filter(isReport)
  t.strictSame(
    reports,
    reports.map((_, at) => `report-${at + 1}`),
    `the first store has each of ${reports.length} numbered events once, in order`
  )
  t.strictSame(
    used.filter(name => !isReport(name)),
    orders,
    'it has each event of a client once, in order'
  )
  t.strictSame(billed, used.slice(0, billed.length), 'the second store has one follow-up for each event, in order')
}

export async function enforceTypes(t: Test): Promise<void> {
  for (const node of HOSTS) {
    t.strictSame(await typesShownBy('new', node), declaredTypes, `${node} lists the same types`)
    await t.rejects(append('new', node, 'used', { name: 7 }), /name/, `${node} refuses a wrong payload`)
    await t.rejects(append('new', node, 'billed', { name: 'gift' }), /role/, `${node} refuses an event of roles`)
  }
}

export async function stopChain(): Promise<void> {
  for (const role of ['billing', 'mailer']) await hivemind('new', 'a', ['role', 'disable', role, '--yes'])
}
