/** The leader appends only a window of events at a time, and all other writes pass those that wait. */
import { LIMITS } from '@hivemind/base'
import t from 'tap'
import { draft } from '../fixtures/drafts.ts'
import { events, Writers } from '../fixtures/writers.ts'

const WINDOW = LIMITS.eventWindowEntries
const setting = [draft('setting-changed', { key: 'members.failed', value: 'keep' }, {}, 0)]
const eventCount = (cluster: Writers, on = 'a'): number => cluster.at(on).kernel.control.eventCount

t.test('another write passes the waiting events, which keep their order', async t => {
  const cluster = new Writers()
  const first = cluster.at('a').kernel.control.appliedIndex + 1
  const bulk = [cluster.send('a', events(WINDOW)), cluster.send('m', events(WINDOW))]
  cluster.deliverRequests()
  bulk.push(cluster.send('a', events(1)))
  const admin = cluster.send('a', setting)
  cluster.run(3)
  t.equal(cluster.outcome(admin), first + WINDOW)
  t.strictSame(
    bulk.map(id => cluster.outcome(id)),
    [first, first + WINDOW + 1, first + 2 * WINDOW + 1]
  )
})

t.test('the window is also limited in bytes', async t => {
  const cluster = new Writers()
  const bulk = Array.from({ length: 5 }, () => cluster.send('a', events(1, 'x'.repeat(LIMITS.eventWindowBytes / 4))))
  const admin = cluster.send('a', setting)
  cluster.run(3)
  t.equal(cluster.outcome(admin), Number(cluster.outcome(bulk[3])) + 1)
  t.equal(cluster.outcome(bulk[4]), Number(cluster.outcome(admin)) + 1)
})

t.test('a full queue refuses new events, but never the repetition of one that is in the log', async t => {
  const cluster = new Writers()
  const first = cluster.send('a', events(WINDOW, null, 'first'))
  const batches = Array.from({ length: Math.floor(LIMITS.proposalsPendingMax / WINDOW) + 1 }, (_, at) =>
    cluster.send('a', events(WINDOW, null, `later-${at}`))
  )
  const repeated = cluster.send('a', events(WINDOW, null, 'first'))
  t.equal(cluster.outcome(batches.at(-1)), 'HIVE_BUSY')
  cluster.run(3)
  t.type(cluster.outcome(first), 'number')
  t.equal(cluster.outcome(repeated), cluster.outcome(first))
  t.equal(eventCount(cluster), batches.length * WINDOW)
})

t.test('waiting events reach the next leader once and in order', async t => {
  const cluster = new Writers()
  cluster.send('a', events(WINDOW))
  const waiting = [cluster.send('m', events(2)), cluster.send('m', events(3))]
  cluster.deliverRequests()
  cluster.setLink(['a', 'b'], false)
  cluster.setLink(['a', 'c'], false)
  cluster.run(100)
  t.equal(cluster.at('a').kernel.eventQueue.requests.size, 0)
  cluster.run(150)
  t.equal(cluster.outcome(waiting[1]), Number(cluster.outcome(waiting[0])) + 2)
  t.equal(eventCount(cluster, 'b'), 5)
})

t.test('events whose sender has given up are not appended later', async t => {
  const cluster = new Writers()
  cluster.send('a', events(WINDOW))
  const late = cluster.send('a', events(1), 2)
  for (let tick = 0; tick < 8; tick++) cluster.tick(cluster.at('a'))
  cluster.run(3)
  t.equal(cluster.outcome(late), 'HIVE_TIMEOUT')
  t.equal(eventCount(cluster), WINDOW)
})

t.test('an event that follows a declaration is checked against it, although that is not applied yet', async t => {
  const cluster = new Writers('abc', '0.1.7')
  const enable = (role: string, more = {}) =>
    cluster.send('a', [
      draft(
        'role-enabled',
        {
          role,
          version: '1.0.0',
          source: { type: 'path', at: '/r' },
          holders: 0,
          members: [],
          performs: [],
          requires: [],
          bootstrapRequires: [],
          degraded: 'stop',
          watches: { members: false, resources: [] },
          config: {},
          from: 0,
          proposes: { events: ['tick'], resources: [], keys: [] },
          ...more
        },
        {},
        0
      )
    ])
  const other = enable('other')
  cluster.run(3)
  const fact = { type: 'event-appended', body: { event: 'tick', payload: {} } }
  const ofRole = draft('role-wrote', { role: 'other', member: 'm', fence: cluster.outcome(other), fact }, {}, 0)
  enable('clock', { events: { declares: [{ type: 'tick', schema: { type: 'object' }, needs: 'admin' }], imports: [] } })
  const racing = [cluster.send('m', [ofRole]), cluster.send('m', events(1, {})), cluster.send('b', events(1, {}))]
  cluster.deliverRequests()
  cluster.run(3)
  t.strictSame(
    racing.map(id => cluster.outcome(id)),
    Array(3).fill('HIVE_EVENT_FORBIDDEN')
  )
})

t.test('a declaration that is refused holds back no events', async t => {
  const cluster = new Writers()
  const refused = draft('role-update-decided', { role: 'none', revision: 2, go: false }, {}, 0)
  cluster.send('m', [draft('key-claimed', { key: 'ip-1', holder: 'm' }, {}, 0), refused])
  cluster.deliverRequests()
  const event = cluster.send('a', events(1))
  const later = cluster.send('a', setting)
  cluster.run(3)
  t.equal(cluster.outcome(later), Number(cluster.outcome(event)) + 1)
})
