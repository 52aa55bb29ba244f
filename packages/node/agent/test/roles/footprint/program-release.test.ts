/** A program outlives only the releases that it names. Method: the real supervisor, with programs that sleep. */
import type { ReleaseReason } from '@hivemind/role/protocol'
import t, { type Test } from 'tap'
import { Programs } from '../../../src/roles/footprint/programs.ts'

const NAMES = ['plain', 'updating', 'stopping']

async function startPrograms(t: Test) {
  const log = { debug() {}, info() {}, warn() {}, error() {} }
  const dataDirectory = t.testdir({ roles: { web: {} } })
  const programs = new Programs({ self: { id: 'a', name: 'a' }, dataDirectory, log } as never, () => {})
  const caller = { role: { id: 'web', revision: 1 } } as never
  const keepAlive = setInterval(() => {}, 1_000) // The supervisor's timers do not keep Node running.
  t.teardown(() => clearInterval(keepAlive))
  const start = async (name: string) =>
    await programs.answer(caller, {
      action: 'start',
      name,
      declared: NAMES,
      spec: {
        command: ['/bin/sleep', '60'],
        environment: {},
        ports: {},
        readyPort: null,
        outlives: name === 'plain' ? [] : [name],
        stop: { signal: 'SIGTERM', ms: 1_000 }
      }
    })
  const stop = async (): Promise<void> => {
    await Promise.all(NAMES.map(async name => await programs.answer(caller, { action: 'stop', name })))
    programs.stop()
  }
  const leftAfter = async (reason: ReleaseReason, role = 'web'): Promise<string[]> => {
    await programs.release(role, reason)
    return NAMES.filter(name => programs.isOnline('web', name))
  }
  await Promise.all(NAMES.map(start))
  return { programs, leftAfter, stop }
}

for (const reason of ['removed', 'moved'] as const) {
  t.test(`a program outlives the release that it names, but not that of a role that is ${reason}`, async t => {
    const { programs, leftAfter, stop } = await startPrograms(t)
    try {
      t.strictSame(await leftAfter(reason, 'other'), NAMES)
      t.strictSame(await leftAfter('updating'), ['updating'])
      t.strictSame(await leftAfter(reason), [])
      t.strictSame(programs.roles, [], 'they are forgotten')
    } finally {
      await stop()
    }
  })
}
