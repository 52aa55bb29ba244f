/** Waits for a role to fall asleep, and says what may have kept it awake. */
import type { Client } from '@hivemind/api'
import { until } from '../../rig/until.ts'

/** @throws with the state of the role and all its problems, also the notes that no alert tells */
export async function expectAsleep(name: string, clients: readonly Client[], deadlineMs?: number): Promise<void> {
  const states = async () =>
    (await Promise.all(clients.map(client => client.call('role-show', { params: { name } })))).flatMap(
      ({ item }) => item.here ?? []
    )
  try {
    await until(`${name} to sleep`, async () => (await states()).some(({ asleep }) => asleep), deadlineMs)
  } catch (cause) {
    const problems = (await clients[0]?.call('problem-list'))?.items.filter(({ role }) => role === name) ?? []
    const held = (await states()).map(({ state, problem, report }) => `it is ${state}: ${problem || report}`)
    throw new Error(
      [
        (cause as Error).message,
        ...(held.length > 0 ? held : ['none of the asked nodes holds it']),
        ...problems.map(({ severity, type, cause }) => `${severity} ${type}: ${cause}`)
      ].join('; '),
      { cause }
    )
  }
}
