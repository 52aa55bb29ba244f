/**
 * Planted bugs of the agent: log lane, log replication, startup recovery, HTTP server.
 */
import type { Mutant } from '../mutant.ts'

export const AGENT: readonly Mutant[] = [
  {
    id: 'agent-lane-does-not-wait',
    rows: ['RF1', 'D1'],
    file: 'storage/log-lane.ts',
    bug: 'a vote or acknowledgement is sent before the write before it is durable',
    text: '    if (last === -1) return this.#options.perform(effect)\n',
    becomes: '    if (last >= -1) return this.#options.perform(effect)\n'
  },
  {
    id: 'agent-lane-one-write-for-all',
    rows: ['D1', 'RF22'],
    file: 'storage/log-lane.ts',
    bug: 'the first durable write acknowledges later writes as well',
    text: 'const item: QueueItem = { effect, whenDone, ready: false }',
    becomes: 'const item: QueueItem = { effect, whenDone, ready: this.#queue.length > 0 }'
  },
  {
    id: 'agent-lane-goes-on',
    rows: ['D2'],
    file: 'storage/log-lane.ts',
    bug: 'after a failed write the effects behind later writes are performed',
    text: 'this.stop()',
    becomes: 'item.ready = true\n        this.#drain()'
  },
  {
    id: 'agent-failed-write-is-not-told',
    rows: ['D2'],
    file: 'storage/log-lane.ts',
    bug: 'a failed write does not stop the agent',
    text: '      this.#options.onFailure(error)\n',
    becomes: ''
  },
  {
    id: 'agent-pull-without-the-chain',
    rows: ['D9', 'RF28'],
    file: 'replication/log-client.ts',
    bug: 'fetched entries are accepted without a check of their hash chain',
    text: '    if (!sameChain(this.#chain, chain)) throw',
    becomes: '    if (this.#chain.length !== chain.length) throw'
  },
  {
    id: 'agent-pull-uses-a-damaged-state',
    rows: ['D8'],
    file: 'replication/log-client.ts',
    bug: 'a fetched snapshot is used although its SHA-256 is wrong',
    text: "    if (!Buffer.from(state.sha256).equals(hash('sha256', whole, 'buffer')))",
    becomes: "    if (hash('sha256', whole, 'buffer').length === 0)"
  },
  {
    id: 'agent-pull-installs-before-history',
    rows: ['RF14', 'RF15'],
    file: 'replication/log-client.ts',
    bug: 'a fetched snapshot is installed before the log below it is on the disk',
    text: '    state.chunks.splice(0, state.chunks.length, whole)\n    if (this.#position >= state.index) await',
    becomes: '    state.chunks.splice(0, state.chunks.length, whole)\n    await'
  },
  {
    id: 'agent-pull-writes-after-its-end',
    rows: ['RF14'],
    file: 'replication/log-client.ts',
    bug: 'a cancelled log transfer still writes entries',
    text: 'if (differs === -1 || this.#abort.signal.aborted) return',
    becomes: 'if (differs === -1) return'
  },
  {
    id: 'agent-serves-what-is-not-applied',
    rows: ['RF23', 'D1'],
    file: 'replication/log-server.ts',
    bug: 'entries are sent to members before they are committed',
    text: 'Math.min(options.applied(), through, at + LIMITS.appendEntriesMax)',
    becomes: 'Math.min(options.wal.last().index, through, at + LIMITS.appendEntriesMax)'
  },
  {
    id: 'agent-serves-other-history',
    rows: ['RF28', 'D9'],
    file: 'replication/log-server.ts',
    bug: 'a member with a different log gets no error',
    text: '  if (entry === undefined || sameChain(entry.chain, chain)) return null\n',
    becomes: '  if (entry === undefined || chain.length > 0) return null\n'
  },
  {
    id: 'agent-late-state-wins',
    rows: ['RF14', 'RF15'],
    file: 'storage/snapshot-store.ts',
    bug: 'an older snapshot of the node replaces a newer one from a peer',
    text: 'while (snapshot.index >= this.#installed && !signal.aborted)',
    becomes: 'while (!signal.aborted)'
  },
  {
    id: 'agent-amnesia-votes',
    rows: ['RF29'],
    file: 'storage/startup-recovery.ts',
    bug: 'a member that lost its log starts like a new node',
    text: '  if (directory.wasMember() && empty && !hasState)',
    becomes: '  if (directory.wasMember() && !empty && hasState && !hasState)'
  },
  {
    id: 'agent-lost-beginning-votes',
    rows: ['RF29', 'D8'],
    file: 'storage/startup-recovery.ts',
    bug: 'a node that fetches everything loses its repair mark at the next start',
    text: '    directory.writeRepair(repair)\n',
    becomes: ''
  },
  {
    id: 'agent-state-ahead-of-its-log',
    rows: ['RF15', 'D8'],
    file: 'storage/startup-recovery.ts',
    bug: 'a snapshot ahead of the log is used',
    text: '  if (saved.index > wal.last().index) {\n',
    becomes: '  if (saved.index > wal.last().index + 1_000_000) {\n'
  },
  {
    id: 'agent-commit-of-other-entries',
    rows: ['RF23', 'D4'],
    file: 'storage/startup-recovery.ts',
    bug: 'a saved commit index is used for different entries',
    text: "Buffer.from(entry.chain).toString('hex') === fact?.chain ? index",
    becomes: "fact?.chain !== '' ? index"
  },
  {
    id: 'agent-waiters-hear-one',
    rows: ['C2'],
    file: 'storage/applied-index.ts',
    bug: 'when a listener unsubscribes during a notification, the next one is skipped',
    text: '    for (const listener of [...this.#listeners]) listener(this.#value)',
    becomes: '    for (const listener of [...this.#listeners].slice(0, 1)) listener(this.#value)'
  },
  {
    id: 'agent-waits-for-less',
    rows: ['RF12', 'RF11'],
    file: 'storage/applied-index.ts',
    bug: 'a read is served before its read index is applied',
    text: 'if (applied >= wanted) finish(true)',
    becomes: 'if (applied >= wanted - 1) finish(true)'
  },
  {
    id: 'agent-reads-are-stale',
    rows: ['RF12'],
    file: 'http/handlers/cluster/log.ts',
    bug: 'a linearizable read of the log does not ask for a read index',
    text: "  if (wanted === 'linearizable') await catchUp(call)\n",
    becomes: "  if (wanted === ('' as string)) await catchUp(call)\n"
  },
  {
    id: 'agent-resumes-one-late',
    rows: ['C2'],
    file: 'http/handlers/cluster/log.ts',
    bug: 'a client that resumes a stream gets its last entry again',
    text: 'return Number(given)',
    becomes: 'return Number(given) - 1'
  },
  {
    id: 'agent-skips-when-slow',
    rows: ['C2'],
    file: 'http/streams/log-stream.ts',
    bug: 'a slow client of a stream continues at the end of the log',
    text: '        next = page.next\n',
    becomes: '        next = end + 1\n'
  },
  {
    id: 'agent-reads-at-an-older-index',
    rows: ['RF12'],
    file: 'http/read-index-batching.ts',
    bug: 'a read uses a read index that was requested before it',
    text: '      this.#open.delete(deadlineMs)\n',
    becomes: ''
  },
  {
    id: 'agent-export-ends-short',
    rows: ['C2', 'C3'],
    file: 'http/handlers/cluster/log.ts',
    bug: 'an incomplete export ends without an error',
    text: '\n  if (rows.length === 0) throw',
    becomes:
      '\n  if (rows.length === 0) return { bytes: Buffer.alloc(0), count: Infinity }\n  if (rows.length < 0) throw'
  },
  {
    id: 'agent-two-names-for-one-command',
    rows: ['RF25'],
    file: 'http/call/write-commands.ts',
    bug: 'a retried command gets a different transaction id than its entry',
    text: "  if (session === '') return randomBytes(16).toString('hex')\n",
    becomes: "  if (session !== '\\0') return randomBytes(16).toString('hex')\n"
  },
  {
    id: 'agent-healthy-without-quorum',
    rows: ['C4'],
    file: 'http/handlers/monitoring/health.ts',
    bug: 'an agent without a quorum reports that it has one',
    text: "check('control', 'quorum', !degraded && stall === '',",
    becomes: "check('control', 'quorum', degraded || leader !== null,"
  }
]
