/**
 * Goal: `role enable` loses nothing between a command line and an agent of different releases. Method: a real voter of
 * release 0.1.8, which is then upgraded.
 */
import { chmodSync } from 'node:fs'
import t from 'tap'
import { stopAgent } from '../rig/fixtures/roles/ledger.ts'
import { expectOk, HIVEMIND, run, startSite, until } from '../rig/index.ts'
import { oldRelease, RELEASES } from '../rig/old-release.ts'

const old = oldRelease(RELEASES['0.1.8'])
const skip = old === null ? 'the history does not contain the commit' : process.getuid?.() !== 0 && 'needs root'

const CODE = `import { defineRole } from '@hivemind/role'
  import { z } from 'zod'
  export const role = defineRole({
    name: 'till', version: '1.0.0', holders: 'every', select: () => 0, reconcile() {},
    config: z.object({ price: z.int().default(1), tax: z.int().default(0) })
  })`

t.test(
  'a role keeps its setup in both directions, and through role disable after upgrade finish',
  { skip },
  async t => {
    if (old === null) return
    const site = await startSite({ t, each: () => ({ hivemind: old.hivemind }), nodes: { a: {} } })
    chmodSync(site.directory, 0o755)
    const type = (line: string, program = HIVEMIND) => run([...line.split(' '), '--data-dir', site.a.dataDir], program)
    const setup = async (): Promise<unknown> => {
      const { config, members, user } = JSON.parse(expectOk(await type('role show till -o json')).stdout).item
      return { ...config, members, user }
    }
    const kept = { price: 5, members: ['a'], user: 'nobody' }
    const enable = `role enable ${site.write('till.ts', CODE)} --detach`
    expectOk(await type(`${enable} --on a --user nobody --set price=5`, old.hivemind))
    expectOk(await type(`${enable} --set tax=7`))
    t.match(await type(`${enable} --reset`), { code: 6, stderr: 'unprotects:till' })
    t.strictSame(await setup(), { ...kept, tax: 7 })

    await stopAgent(site, 'a')
    await site.a.start()
    await until('the upgrade', async () => (await site.a.client.members()).every(({ version }) => version !== '0.1.8'))
    expectOk(await type(`${enable} --set tax=9`, old.hivemind))
    t.strictSame(await setup(), { ...kept, tax: 9 })
    t.match(await type('role disable till'), { code: 6, stderr: 'forget its settings, account, nodes' })

    expectOk(await type('upgrade finish'))
    expectOk(await type('role disable till --yes'))
    expectOk(await type(enable))
    t.strictSame(await setup(), { ...kept, tax: 9 })
  }
)
