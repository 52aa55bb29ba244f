/**
 * Goal: the value of a secret is found only in the roles that may read it, after a busy life of the cluster. Method:
 * real agents and commands; then every file, export and process is searched for the value and for the key.
 *
 * Roles: fleet.
 */
import { createHash, randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { expectOk, freePort, run, Site, startCommand, until } from '../rig/index.ts'

const site = new Site({ t })
t.teardown(async () => {
  // The site does not know those that a command has started again.
  for (const { dataDir } of site.nodes.values()) await run(['agent', 'stop', '--data-dir', dataDir])
})

const NODES = ['a', 'b', 'c', 'd'] as const
type Name = (typeof NODES)[number]
const values = Array.from({ length: 4 }, () => `value-${randomBytes(12).toString('hex')}`)
const recoveryKeys: string[] = []

const json = async (name: Name, words: readonly string[]) =>
  (await site.node(name).json(words)) as {
    readonly item: Readonly<Record<string, never>>
    readonly items: ReadonlyArray<Readonly<Record<string, unknown>>>
  }

const digest = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 16)
/** The role writes the value to a file as well, so that the search is known to find it. */
const seen = site.path('seen')
const ROLE = `import { createHash } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'

export const role = defineRole({
  name: 'fleet', version: '1.0.0', holders: 'every', degraded: 'continue', secrets: ['token'],
  config: z.object({ seen: z.string() }), samples: [],
  select: () => null,
  async reconcile (_view, { secret, report, self, config }) {
    const value = await secret('token')
    if (self.name === 'd') await writeFile(config.seen, value)
    report(createHash('sha256').update(value).digest('hex').slice(0, 16))
  }
})
`

const reads = async (name: Name, value: string): Promise<void> => {
  await until(`the role on ${name} has the value`, async () =>
    (await site.node(name).run('role show fleet')).includes(digest(value))
  )
}

t.test('a secret reaches the role on every node, and each change of it', async t => {
  await site.init('a')
  await site.join('b', 'a', ['--voter'])
  await site.join('c', 'a', ['--voter'])
  await site.join('d', 'a')
  const directory = site.path('role')
  mkdirSync(directory)
  writeFileSync(join(directory, 'index.ts'), ROLE)
  t.match(expectOk(await site.a.try('role enable', directory, '--config', JSON.stringify({ seen }))), {
    stderr: /will start once it can read this secret: hivemind secret set token --add-roles fleet/
  })
  await until('the role misses the secret', async () =>
    (await site.d.run('role show fleet')).includes('there is no secret "token"')
  )

  t.match(await site.d.try('secret set token', { input: 'x\n' }), { code: 9, stderr: /HIVE_WRITE_DENIED/ })
  await site.b.run('secret set token', { input: `${values[0]}\n` })
  await until('the role may not read it', async () =>
    (await site.d.run('role show fleet')).includes('--keep-value --add-roles fleet')
  )
  await site.b.run('secret set token --keep-value --roles fleet')
  for (const name of NODES) await reads(name, values[0] ?? '')
  await site.c.run('secret set token --file -', { input: values[1] ?? '' })
  for (const name of NODES) await reads(name, values[1] ?? '')
  t.same(
    (await json('d', ['secret', 'list'])).items.map(({ name, version, roles, readable }) => ({
      name,
      version,
      roles,
      readable
    })),
    [{ name: 'token', version: 3, roles: ['fleet'], readable: true }]
  )
})

t.test('the key changes, and follows the voters', async t => {
  const {
    item: { recoveryKey }
  } = await json('b', ['secret', 'rotate'])
  recoveryKeys.push(recoveryKey ?? '')
  await site.b.run('cp replace a d --yes')
  const keyFile = (name: Name): string => join(site.node(name).dataDir, 'secrets.key')
  await until('only voters have the key', async () => !existsSync(keyFile('a')) && existsSync(keyFile('d')))
  for (const name of ['b', 'c', 'd'] as const) t.equal(statSync(keyFile(name)).mode & 0o777, 0o600, name)
  await site.b.run('secret set token', { input: `${values[2]}\r\n` })
  for (const name of NODES) await reads(name, values[2] ?? '')
})

t.test('a typed value is not shown', async t => {
  const { child, written, ended } = startCommand(['secret', 'set', 'token', '--data-dir', site.b.dataDir], 'terminal')
  await until('the prompt', async () => written().includes('it is not shown'))
  child.stdin?.write(`${values[3]}\r`)
  await ended
  t.match(written(), /set token, version 5/)
  t.match(written(), 'it replaced the earlier value')
  t.notMatch(written(), values[3])
  for (const name of NODES) await reads(name, values[3] ?? '')
})

t.test('a role gets a secret without a quorum, as long as a voter answers', async t => {
  for (const name of ['a', 'b', 'c'] as const) await site.node(name).run('agent stop')
  await site.d.run('agent stop')
  await site.d.run('agent start')
  await reads('d', values[3] ?? '')
  const refused = await site.d.try('secret set token', {
    input: 'x'
  })
  t.match(refused, { code: 7, stderr: /HIVE_DEGRADED/ })
  for (const name of ['a', 'b', 'c'] as const) await site.node(name).run('agent start')
  for (const name of NODES) await reads(name, values[3] ?? '')
})

t.test('a backup has readable secrets only with the recovery key', async t => {
  const backup = site.path('x.hivebak')
  const keyFile = site.path('recovery.key')
  await site.b.run('backup save', backup)
  writeFileSync(keyFile, `recovery key  ${recoveryKeys[0]}\r\n`) // The line as it was printed.
  for (const [name, more, readable] of [
    ['with', ['--recovery-key-file', keyFile], true],
    ['without', [], false]
  ] as const) {
    const place = ['--data-dir', site.path(name)]
    const listen = `127.0.0.1:${await freePort()}`
    expectOk(
      await run(['backup', 'restore', backup, '--name', name, '--listen', listen, '--paused', ...more, ...place])
    )
    expectOk(await run(['agent', 'start', ...place]))
    t.teardown(async () => {
      await run(['agent', 'stop', ...place])
    })
    const isReadable = async (): Promise<unknown> =>
      JSON.parse(expectOk(await run(['secret', 'list', '-o', 'json', ...place])).stdout).items[0].readable
    t.equal(await isReadable(), readable, name)
    if (readable) continue
    expectOk(await run(['secret', 'unlock', ...place], undefined, { input: `${recoveryKeys[0]}\n` }))
    t.equal(await isReadable(), true, 'after unlock')
  }
  writeFileSync(keyFile, '')
})

/** Texts that would tell a value or a key, and what each one is. */
function traces(): ReadonlyArray<readonly [what: string, text: Buffer]> {
  const forms = (what: string, bytes: Buffer): Array<readonly [string, Buffer]> =>
    [
      ['as it is', bytes],
      ...(['base64', 'base64url', 'hex'] as const).map(
        form => [form, Buffer.from(bytes.toString(form).replace(/=+$/, ''))] as const
      )
    ].map(([form, text]) => [`${what}, ${form}`, text as Buffer] as const)
  const { keys } = JSON.parse(readFileSync(join(site.b.dataDir, 'secrets.key'), 'utf8')) as { keys: string[] }
  return [
    ...values.flatMap((value, at) => forms(`value ${at}`, Buffer.from(value))),
    ...keys.flatMap((key, at) => forms(`key ${at}`, Buffer.from(key, 'base64')))
  ]
}

function searchFiles(t: Test, texts: ReturnType<typeof traces>): readonly string[] {
  const files = readdirSync(site.directory, { recursive: true, withFileTypes: true }).filter(entry => entry.isFile())
  t.ok(files.length > 30, `${files.length} files`)
  return files
    .flatMap(({ parentPath, name }) => {
      const path = join(parentPath, name)
      const content = readFileSync(path)
      const found = texts.filter(([, text]) => content.includes(text)).map(([what]) => what.replace(/ \d+, .*/, ''))
      return [...new Set(found)].map(what => `${path.slice(site.directory.length + 1)}: ${what}`)
    })
    .sort()
}

t.test('values and keys are only where they may be', async t => {
  for (const name of NODES) {
    site.write(`${name}.log.json`, await site.node(name).run('log export'))
    site.write(`${name}.state.json`, await site.node(name).run('state export'))
  }
  const texts = traces()
  t.same(searchFiles(t, texts), [
    'b/secrets.key: key',
    'c/secrets.key: key',
    'd/secrets.key: key',
    'seen: value',
    'with/secrets.key: key',
    'without/secrets.key: key'
  ])
  const processes = [...NODES].flatMap(name => {
    const pid = readFileSync(join(site.node(name).dataDir, 'agent.pid'), 'utf8').trim()
    return [
      pid,
      ...readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')
        .split(' ')
        .filter(word => word !== '')
    ]
  })
  t.ok(processes.length >= 2 * NODES.length, 'agents and roles')
  for (const pid of processes) {
    const shown = Buffer.concat(['cmdline', 'environ'].map(file => readFileSync(`/proc/${pid}/${file}`)))
    t.same(
      texts.filter(([, text]) => shown.includes(text)),
      [],
      `process ${pid}`
    )
  }
})
