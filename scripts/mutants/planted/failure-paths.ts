/**
 * Planted bugs in what follows a delay, a refusal or a failure: in roles, consumers, tasks and calls.
 *
 * Pure.
 */
import type { Mutant } from '../mutant.ts'

export const FAILURE_PATHS: readonly Mutant[] = [
  {
    id: 'agent-lease-counts-from-the-answer',
    rows: ['T3'],
    file: 'roles/supervision/role-leases.ts',
    bug: 'a lease counts from the answer to its confirmation',
    text: '{ fence, untilMs: startedMs + LEASE_MS }',
    becomes: '{ fence, untilMs: now() + LEASE_MS }'
  },
  {
    id: 'agent-saves-refused-settings',
    rows: ['R2'],
    file: 'roles/supervision/saved-settings.ts',
    bug: 'refused settings replace the last good ones',
    text: "    if (this.#problem !== '') return\n    this.#refusals = 0",
    becomes: '    this.#refusals = 0'
  },
  {
    id: 'agent-programs-outlive-any-release',
    rows: ['R6'],
    file: 'roles/footprint/programs.ts',
    test: 'program-release',
    bug: 'a program that outlives one kind of release outlives all',
    text: '([, { state }]) => state.role === role && !(state.spec.outlives as readonly string[]).includes(reason)',
    becomes: '([, { state }]) => state.role === role && state.spec.outlives.length === 0'
  },
  {
    id: 'agent-last-sequence-without-a-quorum',
    rows: ['C6'],
    file: 'roles/requests/high-water-marks.ts',
    bug: '`lastSequence` ignores a failed quorum read',
    text: 'if (await catchUp(FRESH_MS)) return',
    becomes: 'if ((await catchUp(FRESH_MS)) !== null) return'
  },
  {
    id: 'role-release-overtakes-timed-work',
    rows: ['R2'],
    file: 'runner/runner.ts',
    test: 'release-order',
    bug: 'a role cleans up while an interval still runs',
    text: 'await Promise.all([...this.#running, this.#timetable.ended])',
    becomes: 'await Promise.all(this.#running)'
  },
  {
    id: 'agent-resends-an-unknown-batch',
    rows: ['C2'],
    file: 'events/append-batcher.ts',
    bug: 'combined appends are sent again after an unknown outcome',
    text: "answer.type === 'refused' && answer.error.changed === 'no' && appends.length > 1",
    becomes: "answer.type === 'refused' && appends.length > 1"
  },
  {
    id: 'agent-skips-an-unreachable-voter',
    rows: ['C2'],
    file: 'events/voter-logs.ts',
    bug: 'events count as compacted while the voter that has them is down',
    text: "      if (isUnreachable(control, voter)) {\n        yield 'silent'\n        continue\n      }",
    becomes: '      if (isUnreachable(control, voter)) continue'
  },
  {
    id: 'agent-takes-a-former-checkpoint',
    rows: ['C2'],
    file: 'roles/consumers/checkpoints.ts',
    bug: 'a consumer that was created again takes the old checkpoint',
    text: 'if (saved?.id !== record.id) return record.checkpoint',
    becomes: 'if (saved === undefined) return record.checkpoint'
  },
  {
    id: 'role-leaves-a-failed-connection-open',
    rows: ['R6'],
    file: 'consumers/postgres.ts',
    test: 'postgres-connections',
    bug: 'a new connection to PostgreSQL stays open after a failure',
    text: 'connection.close() // This',
    becomes: 'if (connection === kept) connection.close() // This'
  },
  {
    id: 'agent-forgets-an-unreported-result',
    rows: ['T1'],
    file: 'roles/task-runner.ts',
    test: 'task-guards',
    bug: 'an agent that stops deletes a result that the log lacks',
    text: '      if (this.#stopped) return\n      await new Promise',
    becomes: '      if (this.#stopped) break\n      await new Promise'
  },
  {
    id: 'agent-keeps-a-refused-start',
    rows: ['T1'],
    file: 'roles/task-runner.ts',
    test: 'task-guards',
    bug: 'a refused start of an attempt is never tried again',
    text: "    if (typeof written !== 'number') return void this.#attempts.delete(key)",
    becomes: "    if (written === null) this.#attempts.delete(key)\n    if (typeof written !== 'number') return"
  },
  {
    id: 'role-release-overtakes-an-action',
    rows: ['T1'],
    file: 'runner/runner.ts',
    test: 'revocation',
    bug: 'a role cleans up while an action still runs',
    text: 'return await this.#track(runAction(this.#role, act, Object.assign(context, terms), this.#host))',
    becomes: 'return await runAction(this.#role, act, Object.assign(context, terms), this.#host)'
  },
  {
    id: 'agent-forwards-as-the-voter',
    rows: ['C1'],
    file: 'calls/peer-calls.ts',
    test: 'forwarding',
    bug: 'a forwarded call has the rights of the voter that passed it on',
    text: 'yield* this.#dispatcherFor(name).frames(name, input, origin, signal)',
    becomes: 'yield* this.#dispatcherFor(name).frames(name, input, _, signal)'
  },
  {
    id: 'agent-repeats-an-unknown-call',
    rows: ['C3'],
    file: 'calls/voters.ts',
    test: 'voter-calls',
    bug: 'a call goes to the next voter after an unknown outcome',
    text: 'if (isUnreached(error)) last = unreached(error)',
    becomes: "if (error.code.startsWith('HIVE_NET_')) last = unreached(error)"
  },
  {
    id: 'agent-admits-after-the-handler',
    rows: ['C3'],
    file: 'calls/dispatcher.ts',
    bug: 'a call runs before the audit log has admitted it',
    text:
      '      if (audited?.done !== undefined && audited.isExempt !== true) audit.admit(audited.done)\n' +
      '      const answer = await handlers[name](input as never, from, signal)\n',
    becomes:
      '      const answer = await handlers[name](input as never, from, signal)\n' +
      '      if (audited?.done !== undefined && audited.isExempt !== true) audit.admit(audited.done)\n'
  },
  {
    id: 'agent-keeps-a-failed-command-list',
    rows: ['R3'],
    file: 'roles/reach/handlers.ts',
    test: 'role-handlers',
    bug: 'a failed request for the commands of a role is remembered',
    text: 'list(role).finally(() => pending.delete(role))',
    becomes: 'list(role).then(commands => { pending.delete(role); return commands })'
  }
]
