/**
 * Goal: single files come back from a backup to a laptop, and a damaged backup gives all that is still readable.
 * Method: one real agent with btrfs, and restic with a repository in a folder.
 *
 * Roles: backup, deployer, hypervisor.
 */
import { hash } from 'node:crypto'
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { type CommandResult, enterOwnNetwork, expectOk, run, unavailable, until } from '../rig/index.ts'
import { applyFile, appSite, appsUnavailable } from '../rig/steps/applications.ts'
import { flipByte, packsOf } from './packs.ts'

const skip = appsUnavailable() || unavailable('restic', 'mkfs.btrfs')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })
const tokens = { admin: '', operator: '' }
const ODD = '-Grüße [a]*'

const COMPOSE = `name: shop
services:
  web:
    build: .
    command: [sh, -c, "trap exit TERM; sleep 999 & wait"]
    volumes: ["uploads:/uploads", "plain:/plain"]
    storage_opt: { size: 16M }
volumes:
  uploads: { x-hivemind: { backup: daily, size: 16M } }
  plain: { external: true }
`
const FILES = `cd /uploads; mkdir -p invoices './${ODD}/sub'; head -c 3000000 /dev/urandom |
  tee /plain/big > invoices/7.pdf
  echo whole | tee /plain/small > invoices/8.pdf; cd './${ODD}'; echo odd > 'sub/a b?'; mkfifo pipe; ln -s /etc out
  ln -s 'sub/a b?' in; truncate -s 9M sparse; sync`

const inside = async (script: string): Promise<string> => await site.a.run('app exec shop web -- sh -c', script)
const laptop = async (words: readonly string[], token = tokens.admin): Promise<CommandResult> =>
  await run([...words, '--timeout', '60s', ...(words[0] === 'context' ? [] : ['--context', 'prod'])], undefined, {
    env: { HOME: site.path('laptop'), HIVEMIND_TOKEN: token }
  })
const fetchTo = async (
  to: string,
  path: string,
  more: readonly string[] = [],
  token?: string
): Promise<CommandResult> =>
  await laptop(['app', 'restore', 'shop', '--volume', 'uploads', `--path=${path}`, '--to', to, ...more], token)

t.before(async () => {
  await site.init('a')
  for (const folder of ['shop', 'laptop', 'repository']) mkdirSync(site.path(folder))
  copyFileSync('/bin/busybox', site.path('shop/busybox'))
  site.write('shop/Dockerfile', 'FROM scratch\nCOPY busybox /bin/busybox\nCOPY busybox /bin/sh\n')
  site.write('shop/compose.yaml', COMPOSE)
  for (const role of ['hypervisor', 'placement']) await site.run(`role enable ${role}`)
  await site.run('volume define plain --size 16M --backup daily')
  expectOk(await applyFile(site, site.path('shop/compose.yaml'), ['--yes']))
  await inside(FILES)
  const { recoveryKey } = (await site.json('secret rotate')).item
  await site.a.run('backup enable', site.path('repository'), '--recovery-key-file', '-', { input: recoveryKey })
  const body = { on: true, listen: `${site.network.ip('a')}:7443` }
  const {
    item: { url, pin }
  } = await site.living.client.call('https-set', { body })
  for (const name of ['admin', 'operator'] as const)
    tokens[name] = (await site.run(`access-token create ${name} --permission ${name}`)).trim()
  expectOk(await laptop(['context', 'add', 'prod', `${url}/#${pin}`]))
  for (const volume of ['shop_uploads', 'plain'])
    await until(`a backup of ${volume}`, async () => (await site.run('backup list -o json')).includes(`"${volume}"`))
})

t.test('an admin fetches a file through a context, which is audited, and replaces nothing', async t => {
  const to = t.testdir()
  t.match(await fetchTo(to, 'invoices/7.pdf'), { code: 0, stdout: /7\.pdf: 1 file with .* from the backup of/ })
  t.equal(
    `${hash('sha256', readFileSync(join(to, '7.pdf')))}  -\n`,
    await inside('sha256sum < /uploads/invoices/7.pdf')
  )
  t.match(await fetchTo(to, 'invoices/7.pdf'), { code: 6, stderr: /exists already/ })
  t.match(readFileSync(join(site.a.dataDir, 'audit.log'), 'utf8'), 'app-files shop uploads /invoices/7.pdf')
})

t.test('a folder with an odd name arrives, with a list of what cannot', async t => {
  const to = t.testdir()
  const { code, stdout, stderr } = await fetchTo(to, ODD, ['-o', 'json'])
  t.equal(code, 10, stderr)
  t.strictSame(
    JSON.parse(stdout).item.leftOut.map(({ path }: { path: string }) => path),
    ['pipe', 'sparse', 'out'].map(name => `${ODD}/${name}`)
  )
  t.strictSame(readdirSync(join(to, ODD), { recursive: true }).sort(), ['in', 'sub', 'sub/a b?'])
  t.equal(readFileSync(join(to, ODD, 'in'), 'utf8'), 'odd\n')
})

t.test('an operator and bad input get an error, and no file', async t => {
  const to = t.testdir()
  t.match(await fetchTo(to, 'invoices', [], tokens.operator), { code: 4, stderr: /admin/ })
  t.match(await fetchTo(to, 'invoices/*'), { code: 5, stderr: /the backup has no "invoices\/\*"/ })
  t.match(await fetchTo(to, '../holes'), { code: 2, stderr: /cannot contain/ })
  t.match(await fetchTo(to, 'invoices', ['--at', '2020-01-01']), { stderr: /there is no backup of/ })
  t.match(await fetchTo(to, 'invoices', ['--undo']), { code: 2, stderr: /cannot be combined/ })
  t.match(await laptop(['app', 'restore', 'shop', '--to', to, '--yes']), { code: 2, stderr: /--path must name/ })
  t.strictSame(readdirSync(to), [])
})

t.test('a deployer with the grant exec fetches a file of its application, unless that is admin-only', async t => {
  const file = site.path('shop/blog.yaml')
  writeFileSync(file, COMPOSE.replace(', "plain:/plain"', '').replace('trap', 'echo post > /uploads/1; sync; trap'))
  expectOk(await applyFile(site, file, ['-p', 'blog', '--yes']))
  await site.run('app backup blog')
  const token = (
    await site.run(
      'access-token create dev --permission deployer --accept unprotects:nodes --apps shop,blog --grant exec'
    )
  ).trim()
  const to = t.testdir()
  t.match(await fetchTo(to, 'invoices', [], token), { code: 4, stderr: /only an admin may do this in shop/ })
  expectOk(await laptop(['app', 'restore', 'blog', '--volume', 'uploads', '--path', '1', '--to', to], token))
  t.equal(readFileSync(join(to, '1'), 'utf8'), 'post\n')
  const { items } = JSON.parse(expectOk(await laptop(['backup', 'list', '-o', 'json'], token)).stdout)
  t.strictSame([...new Set(items.map(({ subject }: { subject: string }) => subject))].sort(), ['app/blog', 'app/shop'])
})

const damageProblem = async (subject: string): Promise<unknown> =>
  await until(`the damage of ${subject}`, async () => {
    const { items } = JSON.parse((await site.try('problems -o json')).stdout)
    return items.some(({ type, object }: Record<string, string>) => type === 'backup-damaged' && object === subject)
  })

t.test('damage fails a fetch and a restore, which name the option that restores the rest', async t => {
  const to = t.testdir()
  flipByte(packsOf(site.path('repository/app/shop'))[0] ?? '')
  t.match(await fetchTo(to, 'invoices'), { stderr: /is damaged.*--salvage/s })
  t.strictSame(readdirSync(to), [])
  await damageProblem('app/shop')
  t.match(await site.try('app restore shop --yes'), { code: 1, stdout: /is damaged.*--salvage/ })
  t.match(await site.try('app restore shop --salvage --yes'), {
    code: 10,
    stdout: /unreadable in its backup:\n {2}invoices\/7\.pdf\n\S+ shop is restored/
  })
  t.equal(await inside('cd /uploads/invoices; ls; cat 8.pdf'), '8.pdf\nwhole\n')
})

t.test('a volume of no application is salvaged too, and its damage becomes a problem', async t => {
  flipByte(packsOf(site.path('repository/volume/plain'))[0] ?? '')
  t.match(await site.try('volume restore plain --salvage --yes'), {
    code: 10,
    stdout: /unreadable in its backup:\n\s*big\n/
  })
  t.equal(await inside('cd /plain; ls; cat small'), 'small\nwhole\n')
  await damageProblem('volume/plain')
})
