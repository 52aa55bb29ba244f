/**
 * Goal: a backup taken under load is a complete history up to one index; a cluster restored from it has that history in
 * a new epoch; a modified backup is refused and leaves no files. Method: real agents.
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { gunzipSync } from 'node:zlib'
import t from 'tap'
import { exportLog } from '../rig/clients/logs.ts'
import { appendNumbers, newLedger } from '../rig/clients/writers.ts'
import { freePort, run, Site, startCommand } from '../rig/index.ts'

const site = new Site({ t })

interface Saved {
  readonly meta: { readonly index: number; readonly chain: string; readonly members: number }
  readonly replayed: boolean
}

t.test('a backup taken under load can be verified and restored elsewhere', async t => {
  const a = await site.init('a')
  await site.join('b', 'a')
  const token = await site.token()
  const ledger = newLedger()
  const file = site.path('x.hivebak')
  const writing = appendNumbers([a.client], ledger, {
    first: 0,
    count: 5_000,
    inFlight: 64,
    deadlineMs: 60_000,
    pad: 'x'.repeat(500)
  })
  const saved = await site.a.try('backup save', file, '-o', 'json')
  await writing
  t.equal(saved.code, 0, saved.stderr)
  const { meta, replayed } = (JSON.parse(saved.stdout) as { readonly item: Saved }).item
  t.ok(replayed, 'the state follows from the history in the backup')
  t.equal((await site.a.try('backup save', file)).code, 6, 'an existing file is not overwritten')

  const before = readdirSync(tmpdir()).filter(name => name.startsWith('hivemind-verify-')).length
  const verified = await run(['backup', 'verify', file])
  t.equal(verified.code, 0, verified.stdout + verified.stderr)
  t.equal(
    readdirSync(tmpdir()).filter(name => name.startsWith('hivemind-verify-')).length,
    before,
    'no temporary files remain'
  )
  const elsewhere = await run(['backup', 'verify', file], undefined, {
    env: { TMPDIR: site.path('missing') }
  })
  t.equal(elsewhere.code, 0, `a backup is verified without a writable /tmp: ${elsewhere.stderr}`)

  const dataDir = site.path('n')
  const listen = `127.0.0.1:${await freePort()}`
  const restored = await run([
    'backup',
    'restore',
    file,
    '--data-dir',
    dataDir,
    '--name',
    'n',
    '--listen',
    listen,
    '--reason',
    'drill'
  ])
  t.equal(restored.code, 0, restored.stderr)
  t.equal((await run(['agent', 'start', '--data-dir', dataDir])).code, 0)
  t.teardown(() => run(['agent', 'stop', '--data-dir', dataDir]))
  const there = (await run(['log', 'export', '--data-dir', dataDir])).stdout.trim().split('\n')
  const here = (await exportLog(a)).slice(0, meta.index).map(row => JSON.stringify(row))
  t.same(there.slice(0, meta.index), here, 'the exports are equal')
  const told = JSON.parse((await run(['status', '--data-dir', dataDir, '-o', 'json'])).stdout) as {
    readonly item: { readonly epoch: number }
  }
  t.equal(told.item.epoch, 2, 'the cluster is in a new epoch')

  const stranger = await run([
    'join',
    listen,
    '--name',
    'z',
    '--data-dir',
    site.path('z'),
    '--listen',
    `127.0.0.1:${await freePort()}`,
    '--token',
    token
  ])
  t.equal(stranger.code, 9, 'tokens of the old cluster are invalid')
})

t.test('a modified backup is refused, and the target stays empty', async t => {
  const file = site.path('x.hivebak')
  const bytes = readFileSync(file)
  const bad = site.path('bad.hivebak')
  const target = site.path('never')
  for (const [what, changed] of [
    ['one bit', Buffer.from(bytes.map((byte, at) => (at === bytes.length >> 1 ? byte ^ 1 : byte)))],
    ['a truncated file', bytes.subarray(0, -1)],
    ['extra bytes at the end', Buffer.concat([bytes, Buffer.from('x')])]
  ] as const) {
    writeFileSync(bad, changed)
    const result = await run(['backup', 'restore', bad, '--data-dir', target, '--name', 'n', '--listen', '127.0.0.1:1'])
    t.equal(result.code, 1, what)
    t.match(result.stderr, /HIVE_BACKUP_DAMAGED/)
    t.notOk(existsSync(target))
  }
  writeFileSync(bad, 'no backup at all')
  t.equal((await run(['backup', 'inspect', bad])).code, 2, 'another file is not accepted as a backup')
})

t.test('an exported state becomes a cluster without history', async t => {
  const file = site.path('state.json')
  const result = await site.a.try('state export')
  t.equal(result.code, 0, result.stderr)
  writeFileSync(file, result.stdout)
  const { item } = JSON.parse(result.stdout) as {
    readonly item: { readonly state: { readonly appliedIndex: number; readonly members: readonly unknown[] } }
  }
  t.equal(item.state.members.length, 2)
  const dataDir = site.path('i')
  const made = await run([
    'state',
    'import',
    file,
    '--data-dir',
    dataDir,
    '--name',
    'i',
    '--listen',
    `127.0.0.1:${await freePort()}`
  ])
  t.equal(made.code, 0, made.stderr)
  t.equal((await run(['agent', 'start', '--data-dir', dataDir])).code, 0)
  t.teardown(() => run(['agent', 'stop', '--data-dir', dataDir]))
  const append = await run(['log', 'append', '--type', 'test.imported', '{}', '--data-dir', dataDir, '-o', 'json'])
  t.equal(append.code, 0, append.stderr)
  const show = await run(['log', 'show', String(item.state.appliedIndex), '--data-dir', dataDir])
  t.equal(show.code, 5, 'the history begins after the imported state')
})

t.test('- is stdout, which gets the content and nothing else', async t => {
  const { dataDir } = await site.init('piped')
  const inShell = async (words: string, rest: string) =>
    await site.node('piped').try(words, {
      prefix: ['bash', '-c', `cd ${site.directory}; set -o pipefail; "$@" ${rest}`, 'bash']
    })
  t.match(await inShell('backup save -', '| cat > piped.hivebak'), { code: 0, stderr: /^cluster +test/m })
  t.match(await run(['backup', 'inspect', site.path('piped.hivebak')]), { code: 0 })
  t.match(await inShell('debug bundle - -o json', '> piped.tar.gz'), { stderr: /"kind": "DebugBundle"/ })
  t.match(String(gunzipSync(readFileSync(site.path('piped.tar.gz')))), 'manifest.json')
  t.notOk(existsSync(site.path('-')))
  t.match(await inShell('backup save -', '> /dev/full'), { code: 1, stderr: /HIVE_CLI_OUTPUT/ })
  const typed = startCommand(['backup', 'save', '-', '--data-dir', dataDir], 'terminal')
  await typed.ended
  t.match(typed.written(), 'the content is binary, and stdout is a terminal')
})
