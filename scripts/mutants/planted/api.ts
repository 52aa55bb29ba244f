/**
 * Bugs of the client.
 *
 * Pure.
 */
import type { Mutant } from '../mutant.ts'

export const API: readonly Mutant[] = [
  {
    id: 'api-new-session-for-each-try',
    rows: ['RF25'],
    file: 'client/append.ts',
    bug: 'a retried append has another session',
    text: '    const head = ',
    becomes: '    run[0].session = newSession()\n    const head = '
  },
  {
    id: 'api-window-without-end',
    rows: ['RF25'],
    file: 'client/append.ts',
    bug: 'new appends are sent while an old one is still pending, until its stored answer expires',
    text: 'return this.#sequence + API_LIMITS.batchEventsMax - first <= API_LIMITS.sequenceWindow',
    becomes: 'return this.#sequence + API_LIMITS.batchEventsMax >= first'
  },
  {
    id: 'api-writes-again',
    rows: ['RF25'],
    file: 'client/call.ts',
    bug: 'a write without a session is sent again over a new connection',
    text: 'fault.reused && !writes && deadline',
    becomes: 'fault.reused && deadline'
  },
  {
    id: 'api-lost-answer-is-a-failure',
    rows: ['RF27'],
    file: 'client/append.ts',
    bug: 'an append whose answer was lost is reported as not changed',
    text: '    if (fault.sent) event.ambiguous = true\n    else event',
    becomes: '    if (!fault.sent) event'
  },
  {
    id: 'api-late-refusal-is-a-failure',
    rows: ['RF27'],
    file: 'client/append.ts',
    bug: 'an error of the second attempt also counts for the first one',
    text: "event.ambiguous && !sure ? { ...error, changed: 'unknown' } : error",
    becomes: 'error'
  },
  {
    id: 'api-timeout-is-a-failure',
    rows: ['RF27', 'C3'],
    file: 'client/append.ts',
    bug: 'an append that is pending at its deadline is reported as not changed',
    text: 'const unsure = event.ambiguous || event.inFlight',
    becomes: 'const unsure = event.ambiguous'
  },
  {
    id: 'api-broken-write-is-a-failure',
    rows: ['RF27', 'C3'],
    file: 'client/call.ts',
    bug: 'a write that was sent before its connection broke is reported as not changed',
    text: "PATHS[name].access === 'write' && fault.sent ? 'unknown' : 'no'",
    becomes: "PATHS[name].access === 'write' && !fault.sent ? 'unknown' : 'no'"
  },
  {
    id: 'api-waits-for-ever',
    rows: ['C3'],
    file: 'client/append.ts',
    bug: 'an append has no deadline',
    text: 'this.#watch(event.deadlineAt + API_TIMES',
    becomes: 'this.#watch(3_600_000 + event.deadlineAt + API_TIMES'
  },
  {
    id: 'api-call-waits-for-ever',
    rows: ['C3'],
    file: 'client/deadline.ts',
    bug: 'a call has no deadline',
    text: "this.#end('deadline'), deadlineMs + graceMs)",
    becomes: "this.#end('deadline'), deadlineMs + graceMs + 3_600_000)"
  },
  {
    id: 'api-follow-repeats',
    rows: ['C2'],
    file: 'client/streams.ts',
    bug: 'a stream repeats entries after its connection broke',
    text: 'this.#next = row.index + 1',
    becomes: 'this.#next = row.index'
  },
  {
    id: 'api-follow-skips',
    rows: ['C2'],
    file: 'client/streams.ts',
    bug: 'a stream skips entries after its connection broke',
    text: 'const query = { from, after: this.#position, positions',
    becomes: 'const query = { ...!this.#hasStarted && { from, after: this.#position }, positions'
  }
]
