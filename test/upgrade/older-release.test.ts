/**
 * Goal: a release before the last one is no neighbour, but its cluster comes back whole if all nodes are stopped and
 * upgraded at once. Method: three real voters of release 0.1.7, and a fourth node of that release that tries to join.
 */
import t from 'tap'
import { stopAgent } from '../rig/fixtures/roles/ledger.ts'
import { HIVEMIND, startSite, until } from '../rig/index.ts'
import { oldRelease, RELEASES } from '../rig/old-release.ts'

const old = oldRelease(RELEASES['0.1.7'])
const skip = old === null && 'the history does not contain the commit'

t.test('a stopped cluster of 0.1.7 is upgraded at once, and then refuses a node of 0.1.7', { skip }, async t => {
  if (old === null) return
  const each = () => ({ hivemind: old.hivemind })
  const site = await startSite({ t, each, nodes: { a: {}, b: {}, c: {} }, timeout: '60s' })
  const nodes = [site.a, site.b, site.c]
  await site.a.run('resource create guest ada')
  await site.a.run('secret set token', { input: 'kept' })
  await site.a.run('log append --type counted -', { input: '1\n2\n3' })
  const stored = async (): Promise<unknown> => [
    (await site.a.json('resource list')).items.map(({ id, name }: Record<string, string>) => [id, name]),
    (await site.a.json('secret list')).items.map(({ name }: Record<string, string>) => name),
    (await site.a.json('log tail --type counted')).items.map(({ payload }: Record<string, unknown>) => payload)
  ]
  const before = await stored()

  for (const { name } of nodes) await stopAgent(site, name)
  for (const node of nodes) node.hivemind = HIVEMIND
  await Promise.all(nodes.map(async node => await node.start()))
  await until('the new release on all nodes', async () =>
    (await site.a.client.members()).every(({ version }) => version !== '0.1.7')
  )
  await site.b.run('upgrade finish')
  t.strictSame(await stored(), before)
  await t.resolves(site.c.run('secret rotate'), 'the secret can still be decrypted')

  const { result } = await site.tryJoin('d', 'a', ['--token', await site.token()])
  t.not(result.code, 0)
  t.match(result.stderr, /0\.1\.8/)
  t.match(result.stderr, /at once/)
  t.equal((await site.a.client.members()).length, 3)
})
