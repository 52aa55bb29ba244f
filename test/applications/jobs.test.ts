/**
 * Goal: people and schedules run commands in new containers of an application. Method: a real agent with runc. The
 * deployer's model has the cases with several nodes and long times.
 *
 * Roles: certificates, deployer, hypervisor, nginx.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { isOpenRun, type RunStatus } from '@hivemind/contracts'
import t from 'tap'
import { APP, Shop } from '../rig/fixtures/shop.ts'
import { type CommandResult, enterOwnNetwork, expectOk, run, startCommand, until } from '../rig/index.ts'
import { applyFile, appSite, appsUnavailable, jobRuns } from '../rig/steps/applications.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })
const { file } = new Shop(site.directory)

writeFileSync(
  file,
  `name: ${APP}
x-base: &base { build: image, mem_limit: 64M, storage_opt: { size: 64M }, stop_grace_period: 1s }
services:
  db:
    <<: *base
    command: ["sh", "-c", "echo 42 rows > /data/index.html; exec httpd -f -p 8000 -h /data"]
    environment: { PASSWORD: hunter2 }
    volumes: ["data:/data"]
  report:
    <<: *base
    command: ["sh", "-c", "wget -q -O - http://db:8000/"]
    depends_on: [db]
    x-hivemind: { schedule: "* * * * *", time_zone: Asia/Kathmandu }
  stuck:
    <<: *base
    command: ["sh", "-c", "echo FATAL: no lock; sleep 1000"]
    x-hivemind: { schedule: "0 0 29 2 *", timeout: 2s }
volumes: { data: { x-hivemind: { size: 64M } } }
`
)

const runWords = (...words: readonly string[]): string[] => [
  'app',
  'run',
  '--data-dir',
  site.living.dataDir,
  '--timeout',
  '60s',
  APP,
  'db',
  ...words
]
const shell = async (script: string, options: readonly string[] = [], input = ''): Promise<CommandResult> =>
  await run(runWords(...options, '--', 'sh', '-c', script), undefined, { input })

/** The last run of a service, once it has ended. */
const result = async (service: string): Promise<RunStatus> =>
  await until('the end of the run', async () => {
    const [last] = await jobRuns(site, APP, service)
    return last !== undefined && !isOpenRun(last) && last
  })
const outputOf = async ({ replica }: RunStatus): Promise<string> =>
  await site.run('app logs', APP, '--replica', replica)

t.before(async () => {
  await site.init('a')
  expectOk(await applyFile(site, file, ['--yes']))
})

t.test('a command gets stdin, the environment and the network, and ends with its exit code', async t => {
  const input = 'many rows\n'.repeat(200_000)
  const { code, stdout, stderr } = await shell('echo $PASSWORD $(wget -q -O - db:8000) >&2; cat; exit 7', [], input)
  t.same([code, stdout === input], [7, true])
  t.match(stderr, 'hunter2 42 rows')
  t.match(await result('db'), { state: 'failed', exitCode: 7 })
})

t.test('-e sets variables as in Compose, and -T and --rm are accepted', async t => {
  const options = ['--rm', '-T', '-e', 'PASSWORD=a=b, c', '-e', 'FROM_SHELL', '-e', 'NOWHERE']
  const words = runWords(...options, '--', 'sh', '-c', 'env | grep -E "^(PASSWORD|FROM_SHELL|NOWHERE)=" | sort')
  const { stdout } = expectOk(await run(words, undefined, { env: { FROM_SHELL: 'yes' } }))
  t.equal(stdout, 'FROM_SHELL=yes\nPASSWORD=a=b, c\n')
  t.match(await shell('true', ['-e', 'A=b', '--detach']), { code: 2, stderr: /cannot be used with --detach/ })
})

t.test('a volume that a replica writes is read-only unless asked', async t => {
  t.match(await shell('cat /data/index.html; touch /data/x'), { code: 1, stdout: '42 rows', stderr: 'Read-only file' })
  t.match(await shell('touch /data/x', ['--write-volumes']), { code: 0 })
  t.match(await result('db'), { state: 'succeeded', exitCode: 0 })
})

t.test('a program that does not exist gives exit code 127', async t => {
  t.match(await run(runWords('--', 'nowhere')), { code: 127, stderr: /could not start.*nowhere/s })
})

t.test('on a terminal, the command has a terminal too', async t => {
  const { child, written, ended } = startCommand(runWords('--', 'sh'), 'terminal')
  await until('the prompt', async () => written().includes('/ #'))
  child.stdin?.write('test -t 0 && exit 9; exit 1\n')
  await ended
  t.equal(child.exitCode, 9)
})

t.test('a command ends with its client', async t => {
  const { child, written } = startCommand(runWords('--', 'sh', '-c', 'echo began; sleep 1000'))
  await until('its start', async () => written().includes('began'))
  child.kill('SIGKILL')
  t.match(await result('db'), { state: 'failed' })
})

t.test('a detached command goes on until it is cancelled, and its output stays', async t => {
  expectOk(await shell('echo began; sleep 1000', ['--detach']))
  const { run } = await until('its start', async () =>
    (await jobRuns(site, APP, 'db')).find(one => isOpenRun(one) && one.guest !== undefined)
  )
  await site.run('app cancel', APP, 'db', String(run))
  const ended = await result('db')
  t.match([ended.state, await outputOf(ended)], ['cancelled', 'began'])
})

t.test('a token with the grant runs a command over HTTPS', async t => {
  const body = { on: true, listen: `${site.network.ip('a')}:7443` }
  const {
    item: { url, pin }
  } = await site.living.client.call('https-set', { body })
  const scope = ['--permission', 'deployer', '--accept', 'unprotects:nodes', '--apps', APP, '--grant', 'run']
  const token = await site.run('access-token create ci', ...scope)
  const env = { HOME: site.path('runner'), HIVEMIND_TOKEN: token.trim() }
  mkdirSync(env.HOME)
  expectOk(await run(['context', 'add', 'ci', `${url}/#${pin}`], undefined, { env }))
  const words = ['app', 'run', APP, 'db', '--timeout', '60s', '--', 'sh']
  t.match(await run(words, undefined, { env, input: 'echo $PASSWORD' }), { code: 0, stdout: 'hunter2' })
})

t.test('a job that exceeds its timeout is stopped, and is a problem', async t => {
  await site.run('app trigger', APP, 'stuck')
  t.match(await result('stuck'), { state: 'failed', note: /timeout of 2 s/ })
  await until('the problem', async () => (await site.try('problems --json')).stdout.includes('job-failed'))
  t.match(await site.run('why', `app/${APP}/stuck`), /has failed.*\n.* logs: FATAL: no lock/)
})

t.test('a scheduled job runs by itself, and its output stays', async t => {
  const done = await until('a run', async () => (await jobRuns(site, APP, 'report')).find(one => one.exitCode === 0))
  t.match([done, await outputOf(done)], [{ by: 'schedule', state: 'succeeded' }, '42 rows'])
})
