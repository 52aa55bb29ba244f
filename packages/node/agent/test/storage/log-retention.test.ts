/** Which entries compaction keeps for consumers. Method: a table of states, and a log that deletes single entries. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { index } from '@hivemind/base'
import { encodeEnvelope } from '@hivemind/wire'
import t, { type Test } from 'tap'
import { retentionFindings } from '../../src/monitoring/host/retention-findings.ts'
import { checkpointPath } from '../../src/roles/consumers/checkpoints.ts'
import { findUnreadEntries, type UnreadSources } from '../../src/roles/unread-entries.ts'
import { LogRetention, type LogRetentionOptions } from '../../src/storage/log-retention.ts'

const DAY_MS = 86_400_000
const DISABLED_AT = Date.parse('2027-03-01T12:00:00Z')
const envelope = { version: 1, txid: 'a', actor: 'ada', cause: '', reason: '', trace: '', session: '', sequence: 0 }
const DISABLING = encodeEnvelope({ ...envelope, at: DISABLED_AT, type: 'role-disabled', body: {} } as never)

interface World {
  /** Null if the role is disabled. */
  readonly holders?: number | null
  readonly record?: object
  /** The record of a consumer that it waits to succeed. */
  readonly predecessor?: object
  /** The checkpoint that the node has for itself. */
  readonly local?: number
  readonly isVoter?: boolean
  readonly days?: number
  readonly isSpaceShort?: boolean
}

const at = (scanned: number | null) => ({ applied: null, scanned, movedIndex: 1 })
const retired = (how: object = {}) => ({ retirement: { index: 600, events: ['paid'], successors: [], ...how } })
const disabled = (how?: object): World => ({ holders: null, record: retired(how) })

/** The log has 20,000 entries and should keep 4,000. The consumer is at entry 500, unless the world says otherwise. */
async function compacted(t: Test, world: World): Promise<readonly string[]> {
  const { holders = 1, local, isVoter = true, days = 0, isSpaceShort = false } = world
  const dataDirectory = t.testdir()
  const shared = { id: 'mail/send/', role: 'mail', name: 'send', member: '', movedIndex: 1, target: null }
  const records = [{ ...shared, checkpoint: at(500), ...world.record }]
  if (world.predecessor)
    records.push({ ...shared, id: 'post/send/', role: 'post', checkpoint: at(300), ...world.predecessor })
  if (local !== undefined) {
    records.push({ ...shared, id: 'mail/send/A', member: 'A', checkpoint: at(500) })
    const path = checkpointPath({ dataDirectory }, shared)
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, JSON.stringify({ id: 'mail/send/A', anchor: 'kept', checkpoint: at(local) }))
  }
  const role = { id: 'mail', holders, members: [], consumes: [{ name: 'send' }] }
  const control = {
    voters: isVoter ? ['A'] : [],
    members: new Map([['A', { id: 'A' }]]),
    roles: new Map(holders === null ? [] : [['mail', role]]),
    consumers: new Map(records.map(record => [record.id, record]))
  }
  let first = 1
  const node = {
    kernel: { self: 'A', control, now: DISABLED_AT + days * DAY_MS },
    wal: {
      first: () => first,
      last: () => ({ index: 20_000 }),
      read: async () => [{ payload: DISABLING }],
      dropBefore: async (kept: number) => (first = kept)
    },
    events: { check: async () => index(1) },
    dataDirectory
  }
  const retention = new LogRetention({
    ...node,
    unreadEntries: () => findUnreadEntries(node as unknown as UnreadSources),
    retainEntries: 4_000,
    snapshotIndex: 19_000,
    onDiskFailure: t.error
  } as unknown as LogRetentionOptions)
  const findings = retentionFindings('a', await retention.check(isSpaceShort))
  return [`from ${first}`, ...findings.map(({ type, object }) => `${type} ${object}`)]
}

const HOLDS = 'consumer-holds-log role/mail/send'
const EXPIRES = 'unread-events-expire node/a'

const CASES: ReadonlyArray<readonly [title: string, world: World, ...expected: string[]]> = [
  ['a consumer that keeps up holds nothing back', { record: { checkpoint: at(19_990) } }, 'from 16000'],
  ['a consumer is reported before it holds anything back', { record: { checkpoint: at(16_900) } }, 'from 16000', HOLDS],
  ['the entries of an enabled consumer stay', {}, 'from 500', HOLDS],
  ['they stay for any time, and on a full disk', { days: 400, isSpaceShort: true }, 'from 500', HOLDS],
  ['a consumer that has not started keeps everything', { record: { checkpoint: at(null) } }, 'from 1', HOLDS],
  ['a seek forward frees the entries at once', { record: { movedIndex: 9, target: 19_000 } }, 'from 16000'],
  [
    'a seek back keeps the entries at once',
    { record: { movedIndex: 9, target: 70, checkpoint: at(19_990) } },
    'from 70',
    HOLDS
  ],
  ['a plain member leaves those entries to the voters', { isVoter: false }, 'from 16000'],
  ['a node waits for its own consumer', { holders: 0, local: 900, isVoter: false }, 'from 900', HOLDS],
  ['a node does not wait for the consumers of other nodes', { holders: 0, local: 19_990 }, 'from 16000'],
  ['the entries of a disabled consumer stay for 30 days', { ...disabled(), days: 29.9 }, 'from 500', EXPIRES],
  ['they go after 30 days', { ...disabled(), days: 30 }, 'from 16000'],
  ['they go when space is short', { ...disabled(), isSpaceShort: true }, 'from 16000'],
  ['a consumer with a successor holds nothing back', disabled({ successors: ['post/send'] }), 'from 16000'],
  ['a consumer whose events were given up holds nothing back', disabled({ openTo: '' }), 'from 16000'],
  [
    'a successor that has not taken over needs the entries of its predecessor',
    {
      predecessor: retired(),
      record: { checkpoint: at(19_990), succession: { from: [{ id: 'post/send/' }] } },
      days: 40
    },
    'from 300',
    HOLDS
  ]
]

for (const [title, world, ...expected] of CASES)
  t.test(title, async t => {
    t.strictSame(await compacted(t, world), expected)
  })
