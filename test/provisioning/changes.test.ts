/**
 * Goal: a node stays set up when it is replaced, and when its preparing role is renamed. Method: real agents, and a
 * role that is selected by a tag and keeps one file for each node.
 */
import { existsSync, rmSync } from 'node:fs'
import t from 'tap'
import { startSite, until } from '../rig/index.ts'

const site = await startSite({ t, nodes: 'a', timeout: '60s' })

const roleNamed = (name: string): string =>
  site.write(
    `${name}.ts`,
    `import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { defineRole } from '@hivemind/role'
const fileOf = ({ self }) => '${site.path('firewall-')}' + self.id
export const role = defineRole({
  name: '${name}', version: '1.0.0', holders: 'every', prepares: true,
  reconcile: (_view, context) => writeFileSync(fileOf(context), ''),
  ready: context => existsSync(fileOf(context)),
  release(reason, context) {
    if (reason !== 'removed') return
    if (existsSync('${site.path('outage')}')) throw new Error('the registry is down')
    rmSync(fileOf(context), { force: true })
    writeFileSync('${site.path('released')}', '')
  }
})`
  )

const memberOf = async (name: string) => (await site.a.client.members()).find(member => member.name === name)
const isSetUp = async (name: string): Promise<boolean> =>
  existsSync(site.path(`firewall-${(await memberOf(name))?.id}`))

await site.a.run('node tag a fw=yes')
await site.a.run('role enable -l fw', roleNamed('setup'))

t.test('a late cleanup of the old role is a problem, and does not undo the setup of the new one', async t => {
  site.write('outage', '')
  await site.a.run('role enable -l fw', roleNamed('base'))
  await site.a.run('role disable setup --yes')
  const [problem] = await until('the problem', async () => {
    const found = await site.a.problems('cleanup-fails')
    return found.length > 0 && found
  })
  t.match(problem, { cause: 'role setup could not clean up on a' })
  rmSync(site.path('outage'))
  await until('the cleanup', () => existsSync(site.path('released')))
  await until('the setup', async () => await isSetUp('a'))
  await until('the end of the problem', async () => (await site.a.problems('cleanup-fails')).length === 0)
})

t.test('a replacement has the tags of the old node, and so is set up before it serves', async t => {
  const b = await site.join('b', 'a')
  await site.a.run('node tag b fw=yes')
  await b.kill()
  await until('its failure', async () => (await memberOf('b'))?.condition === 'unreachable')
  await site.join('b2', 'a', ['--name', 'b', '--replace', 'b'])
  t.match(await memberOf('b'), { tags: { fw: 'yes' } })
  t.ok(await isSetUp('b'))
})
