/**
 * Goal: a cluster that is restored with --paused does no work beside the real one until an operator starts it, and one
 * without that option says what it starts. Method: a real agent with a role and a job, and its backup.
 *
 * Roles: certificates, host.
 */
import t from 'tap'
import { writeIdleRole } from '../rig/fixtures/roles/idle-role.ts'
import { freePort, expectOk as ok, run, Site, until } from '../rig/index.ts'

const site = new Site({ t })

t.test('a paused restore runs no roles and jobs until they are started', async t => {
  await site.init('a')
  const source = writeIdleRole(site.directory)
  ok(await site.a.try('role enable', source, '--config', '{"level":"debug"}', '--timeout', '60s'))
  ok(await site.a.try('cron add beat', '* * * * * *', 'idle', 'rest'))
  ok(await site.a.try('role enable host --on a --detach'))
  ok(await site.a.try('role enable certificates -l zone!=ams --detach'))
  const file = site.path('x.hivebak')
  ok(await site.a.try('backup save', file))

  const restore = async (name: string, words: readonly string[]) =>
    ok(
      await run([
        'backup',
        'restore',
        file,
        '--data-dir',
        site.path(name),
        '--name',
        name,
        '--listen',
        `127.0.0.1:${await freePort()}`,
        ...words
      ])
    )
  const plain = await restore('plain', [])
  t.match(plain.stdout, /starts +roles (idle, certificates|certificates, idle)\n/)
  t.match(plain.stdout, /on hold +consumers and schedules of idle; jobs beat\nnowhere +roles host: /)
  t.match(plain.stderr, /role that has none.*hivemind node add NODE --role ROLE/)
  t.match(plain.stderr, /restore with --paused/)
  t.match((await restore('n', ['--paused'])).stdout, /paused +roles (idle, certificates|certificates, idle); jobs beat/)

  const dataDir = site.path('n')
  const command = (words: readonly string[]) => run([...words, '--data-dir', dataDir])
  ok(await command(['agent', 'start']))
  t.teardown(() => command(['agent', 'stop']))
  const shown = async (words: readonly string[]) =>
    (JSON.parse(ok(await command([...words, '-o', 'json'])).stdout) as { item: Record<string, unknown> }).item
  await until('the end of the hold', async () => (await command(['backup', 'resume'])).code === 0)
  await until('a leader', async () => (await command(['status'])).code === 0)
  t.match(await shown(['role', 'show', 'idle']), { here: null, holdingCount: 0, config: { level: 'debug' } })
  t.match(await shown(['role', 'show', 'certificates']), { here: null, holdingCount: 0 }, 'its tags fit the new node')
  const job = await shown(['cron', 'show', 'beat'])
  t.equal(job['paused'], true)

  ok(await command(['node', 'add', 'n', '--role', 'idle']))
  await until('the role to work', async () => (await shown(['role', 'show', 'idle']))['here'] !== null)
  t.equal((await shown(['cron', 'show', 'beat']))['runs'], job['runs'], 'the job did not run')
  ok(await command(['cron', 'resume', 'beat']))
  await until(
    'a run of the job',
    async () => Number((await shown(['cron', 'show', 'beat']))['runs']) > Number(job['runs'])
  )
})
