/**
 * Goal: a new name, another token and a restore leave a machine alone, and its join token ends with it. Method: a real
 * agent, and a provider whose projects are folders and whose machines never boot.
 *
 * Roles: fleet.
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { expectOk, freePort, run, Site, until } from '../rig/index.ts'

const site = new Site({ t })
const own = site.path('own-project')
const other = site.path('other-project')
const copy = site.path('copy')
t.teardown(async () => await run(['agent', 'stop', '--data-dir', copy]))

const { dataDir } = await site.init('a')
const type = async (line: string, on = dataDir) => expectOk(await run([...line.split(' '), '--data-dir', on]))

async function setSecret(name: string, value: string, on = dataDir): Promise<void> {
  site.write('secret', value)
  await type(`secret set ${name} --roles fleet --file ${site.path('secret')}`, on)
}

/** Wait for a problem. @returns the last command of its remedy */
const remedyOf = async (wanted: string, on = dataDir): Promise<string> =>
  await until(wanted, async () => {
    const { stdout } = await run(['problems', '-o', 'json', '--data-dir', on])
    const { items } = JSON.parse(stdout) as { items: Array<{ type: string; remedy: string }> }
    return items
      .find(({ type }) => type === wanted)
      ?.remedy.split('hivemind ')
      .at(-1)
  })

for (const project of [own, other]) mkdirSync(project)
writeFileSync(
  site.path('provider.mjs'),
  `import { readdirSync, rmSync, writeFileSync } from 'node:fs'
export const list = async (_, { secret }) => readdirSync(await secret()).map(id => ({ id, machine: id }))
export const remove = async (id, { secret }) => rmSync(await secret() + '/' + id, { force: true })
export async function create ({ machine, userData }, { secret }) {
  writeFileSync(await secret() + '/' + machine, userData)
  return { id: machine }
}`
)
await setSecret('fleet-provider-acme', own)
await setSecret('fleet-user-data', '{{peers}} --token {{token}}')
const enable = `role enable fleet --set providers.acme.module=${site.path('provider.mjs')} --set reportSeconds=1`
await type(enable)
await type('pool add px --provider acme --region north --size small --image debian --minimum 1 --maximum 1')
const machine = await until('a machine', async () => /(px-\w+) +booting/.exec((await type('fleet list')).stdout)?.[1])

t.test('a pool that is renamed while the role is off keeps its machine', async t => {
  await type('role disable fleet --yes')
  await type('resource change pool/px --name edge')
  await type(enable)
  await type(await remedyOf('invalid-pool'))
  t.match((await type('fleet list')).stdout, new RegExp(`${machine} +booting`))
  t.same(readdirSync(own), [machine])
})

t.test('the token of another project is reported', async t => {
  await setSecret('fleet-provider-acme', other)
  t.equal(await remedyOf('machine-not-listed'), `fleet delete ${machine} --force`)
  await setSecret('fleet-provider-acme', own)
})

t.test('a restored cluster scales its pools only after a confirmation', async t => {
  await type(`backup save ${site.path('backup')}`)
  await type(`backup restore ${site.path('backup')} --name copy --listen 127.0.0.1:${await freePort()}`, copy)
  await type('agent start', copy)
  const remedy = await remedyOf('fleet-unconfirmed', copy)
  t.match((await type('pool list -o json', copy)).stdout, /may be a copy/)
  await type(`${remedy} --detach`, copy) // Without the recovery key, the role cannot reach its provider.
  await until('the confirmation', async () => !(await type('pool list -o json', copy)).stdout.includes('may be a copy'))
})

t.test('the join token of a deleted machine admits nobody', async t => {
  const words = readFileSync(join(own, machine), 'utf8').split(' ')
  t.match((await type('pool remove px')).stderr, /warning: this drains and deletes 1 machine of pool px/)
  await until('the deletion', async () => readdirSync(own).length === 0)
  const late = ['--data-dir', site.path('late')]
  t.teardown(() => run(['agent', 'stop', ...late]))
  const joined = await run(['join', ...words, '--name', 'late', '--listen', `127.0.0.1:${await freePort()}`, ...late])
  t.match(joined.stderr, /HIVE_TOKEN_(REVOKED|UNKNOWN)/)
})
