/** What is open lasts only as long as the permission with which it began. test/gate/ has all ways in. */
import { mock } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { newAccessToken, readAccessToken } from '@hivemind/api/internal'
import { nameKey, TOKEN_KIND } from '@hivemind/control'
import t, { type Test } from 'tap'
import { ANONYMOUS, asViewer, type Caller, tokenHolder } from '../../../src/http/auth/authentication.ts'
import { Gate, type GateOptions, LOAD_LIMITS, RECHECK_MS } from '../../../src/http/gate/gate.ts'

const scope = { apps: ['shop'], hosts: [], grants: [], memoryMiB: 1_024, diskMiB: 1_024 }

function gateWithToken(t: Test, isRevoked = false) {
  mock.timers.enable({ apis: ['setInterval'] })
  t.teardown(() => mock.timers.reset())
  const token = newAccessToken('ci').text
  const definition = { hash: readAccessToken(token)?.hash, permission: 'operator', owner: '', expiresAt: 2, scope }
  const control = {
    resources: new Map([['R1', { kind: TOKEN_KIND, name: 'ci', definition }]]),
    keys: new Map([[nameKey(TOKEN_KIND, 'ci'), { resource: 'R1' }]])
  } as never
  const gate = new Gate({
    node: { control: () => control, now: () => 1 },
    tokens: { isRevoked: async () => isRevoked },
    limits: LOAD_LIMITS
  } as unknown as GateOptions)
  /** @returns whether it has ended after each of these permissions */
  async function watch(caller: Caller, ...permissions: string[]): Promise<boolean[]> {
    let hasEnded = false
    gate.watch(caller, undefined, () => (hasEnded = true))
    const ends: boolean[] = []
    for (const permission of permissions) {
      definition.permission = permission
      mock.timers.tick(RECHECK_MS)
      for (let turn = 0; turn < 3; turn++) await nextTurn()
      ends.push(hasEnded)
    }
    return ends
  }
  const holderAs = (permission: string): Caller => {
    definition.permission = permission
    return tokenHolder(token, control, 1, undefined)
  }
  return { watch, holderAs, holder: tokenHolder(token, control, 1, undefined) }
}

t.test('a stream is cut when its token permits less, and not when it permits more', async t => {
  const { watch, holder } = gateWithToken(t)
  t.strictSame(await watch(holder, 'operator', 'admin', 'operator', 'viewer'), [false, false, false, true])
})

t.test('a stream is cut when its token is no longer valid', async t => {
  const { watch, holder } = gateWithToken(t)
  t.strictSame(await watch(holder, 'none'), [true])
})

t.test('a stream on a node that is behind is cut when the leader says that its token is revoked', async t => {
  const { watch, holder } = gateWithToken(t, true)
  t.strictSame(await watch(holder, 'operator'), [true])
})

t.test('a token that this node learns of late is watched from then on', async t => {
  const { watch, holder } = gateWithToken(t)
  const unknown = { ...ANONYMOUS, shown: holder.shown } as Caller
  t.strictSame(await watch(unknown, 'none', 'operator', 'none'), [false, false, true])
})

t.test('the stream of a deployer who only reads is not cut', async t => {
  const { watch, holderAs } = gateWithToken(t)
  const reader = asViewer(holderAs('deployer'))
  t.equal(reader.permission, 'viewer')
  t.strictSame(await watch(reader, 'deployer', 'none'), [false, true])
})
