/**
 * Goal: the upgrade from 0.1.8 restarts no replica whose command has a password, and asks to change that password.
 * Method: one real agent of 0.1.8, which is upgraded.
 *
 * Roles: deployer, hypervisor.
 */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: they are those of Compose.
import t from 'tap'
import { type CommandResult, enterOwnNetwork, expectOk, HIVEMIND, run, until } from '../rig/index.ts'
import { oldRelease, RELEASES } from '../rig/old-release.ts'
import { appSite, appsUnavailable } from '../rig/steps/applications.ts'
import { applyWeb, importImage, inWeb } from './writing-service.ts'

const old = oldRelease(RELEASES['0.1.8'])
const skip = appsUnavailable() || (old === null && 'the history does not have release 0.1.8')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t, hivemind: old?.hivemind })
const WEB = { image: 'box', command: `/bin/sh -c 'while :; do sleep 1; done' sh --requirepass \${REDIS_PASSWORD}` }
const REFUSED = { code: 6, stderr: /reveals:cache\/web .*hivemind upgrade finish/s }

async function apply(password: string): Promise<CommandResult> {
  site.write('projects/cache/.env', `REDIS_PASSWORD=${password}\n`)
  return await applyWeb(site, 'cache', WEB)
}

/** The start time and the last argument of its first process. */
const identity = async (): Promise<string> =>
  await until(
    'the replica',
    async () => await inWeb(site, 'cache', 'cut -d" " -f22 /proc/1/stat; tr "\\0" "\\n" < /proc/1/cmdline | tail -1')
  )

const revealing = async (): Promise<string[]> =>
  (await site.a.problems()).flatMap(({ type, object }) => (type.endsWith('reveals-secret') ? object : [])).sort()

t.test('the new command line refuses a new password against a deployer of 0.1.8', async t => {
  await site.init('a')
  await site.run('role enable hypervisor')
  await importImage(site, 'box')
  expectOk(await apply('hunter2'))
  await site.run('vm define legacy --driver container --image box --environment DB_PASSWORD=hunter2')
  const words = ['apply', '--yes', '-f', site.path('projects/cache/compose.yaml'), '--data-dir', site.a.dataDir]
  t.match(await run(words), { code: 0, stdout: /nothing changes/ })
  site.write('projects/cache/.env', 'REDIS_PASSWORD=hunter3\n')
  t.match(await run(words), REFUSED)
})

t.test('an unchanged file restarts no replica, before and after the upgrade is finished', async t => {
  const before = await identity()
  await site.a.restart()
  site.a.hivemind = HIVEMIND
  t.match(await apply('hunter2'), { code: 0, stdout: /release 1: nothing changes/ })
  t.match(await apply('hunter3'), REFUSED)
  await site.run('upgrade finish')
  t.match(await apply('hunter2'), { code: 0, stdout: /release 1: nothing changes/ })
  t.equal(await identity(), before)
})

t.test('problems name the service and the guest until their passwords change', async t => {
  await until('both problems', async () => (await revealing()).length === 2)
  t.strictSame(await revealing(), ['app/cache/web', 'vm/legacy'])
  t.notMatch(JSON.stringify(await site.a.problems()), 'hunter')
  await site.run('vm define legacy --memory 64M')
  expectOk(await apply('hunter3'))
  t.match(await identity(), /\nhunter3\n$/)
  await site.run('vm define legacy --environment TZ=UTC')
  await until('the end of both problems', async () => (await revealing()).length === 0)
  t.notMatch(await site.run('log export'), 'hunter3')
})
