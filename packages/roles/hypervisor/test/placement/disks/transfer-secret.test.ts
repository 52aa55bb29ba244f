/** Goal: the transfer key is replaced exactly when a node that has had it is out, whoever holds `placement` then. */
import { setImmediate as settled } from 'node:timers/promises'
import t from 'tap'
import { transferKeyProblems } from '../../../src/placement/security-warnings.ts'
import { TRANSFER_SECRET, TransferSecret } from '../../../src/shared/transfer-secret.ts'

/** Each letter is a node. */
const STEPS = [
  { title: 'an upgrade keeps the key', members: 'abx', hosts: 'ab', isReplaced: false },
  { title: 'a new hypervisor keeps it', members: 'abcx', hosts: 'abc', isReplaced: false },
  { title: 'the removal of another node keeps it', members: 'abc', hosts: 'abc', isReplaced: false },
  { title: 'a node that loses the role keeps it', members: 'abc', hosts: 'ab', isReplaced: false },
  { title: 'the removal of that node replaces it', members: 'ab', hosts: 'ab', isReplaced: true },
  { title: 'a hypervisor that is shut out replaces it', members: 'ab', hosts: 'ab', shutOut: 'b', isReplaced: true },
  { title: 'that happens only once', members: 'ab', hosts: 'ab', shutOut: 'b', isReplaced: false }
]

for (const isSameHolder of [true, false]) {
  t.test(`the key follows the nodes with ${isSameHolder ? 'one holder' : 'a new holder at each step'}`, async t => {
    const secrets = new Map([[TRANSFER_SECRET, Buffer.from('of an earlier release')]])
    const context: Parameters<TransferSecret['ensure']>[1] = {
      degraded: false,
      signal: new AbortController().signal,
      again() {},
      async refresh() {},
      log: (_level, message) => {
        t.fail(message)
      },
      secretBytes: async name => secrets.get(name) ?? (await Promise.reject({ code: 'HIVE_SECRET_UNKNOWN' })),
      writeSecret: async (name, value) => {
        secrets.set(name, Buffer.from(value))
      }
    }
    const first = new TransferSecret()
    for (const { title, members, hosts, shutOut, isReplaced } of STEPS) {
      const nodes = (ids: string) => new Map([...ids].map(id => [id, { isShutOut: id === shutOut }]))
      const before = secrets.get(TRANSFER_SECRET)
      const holder = isSameHolder ? first : new TransferSecret()
      holder.ensure({ members: nodes(members), hosts: nodes(hosts) }, context)
      await settled()
      t.equal(secrets.get(TRANSFER_SECRET) !== before, isReplaced, title)
    }
  })
}

t.test('a key that cannot be written is a problem until a later attempt succeeds', async t => {
  let nowMs = 0
  let isFull = true
  t.capture(performance, 'now', () => nowMs)
  const holder = new TransferSecret()
  const attempt = async (): Promise<readonly string[]> => {
    holder.ensure(
      { members: new Map(), hosts: new Map() },
      {
        degraded: false,
        signal: new AbortController().signal,
        again() {},
        async refresh() {},
        log() {},
        secretBytes: async () => await Promise.reject({ code: 'HIVE_SECRET_UNKNOWN' }),
        writeSecret: async () => {
          if (isFull) throw new Error('too many secrets')
        }
      }
    )
    await settled()
    nowMs += 10_000
    return transferKeyProblems(holder.failure).map(({ cause }) => cause)
  }
  t.match(await attempt(), [/known to a removed node: too many secrets$/])
  isFull = false
  t.same(await attempt(), [])
})
