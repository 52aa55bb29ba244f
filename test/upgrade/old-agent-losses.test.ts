/**
 * Goal: this release's command line loses nothing against an agent of 0.1.8, which refuses no loss itself. Method: one
 * old node, and commands and a file that would open a route or enable a user.
 *
 * Roles: nginx, ssh-proxy.
 */
import t from 'tap'
import { freePort, run, Site, unavailable } from '../rig/index.ts'
import { Installations } from '../rig/installations.ts'
import { oldRelease, RELEASES } from '../rig/old-release.ts'

const old = oldRelease(RELEASES['0.1.8'])
const skip = unavailable('nginx') || (old === null && 'the history does not contain the commit')

const site: Site = new Site({ t, timeout: '60s', each: name => ({ hivemind: programs.hivemind(name) }) })
const programs = new Installations(site.directory)
t.teardown(async () => await site.stopProcesses())

const typeNew = async (...words: readonly string[]) => await run([...words, '--data-dir', site.a.dataDir])

t.test('the command refuses what the old roles only announce', { skip }, async t => {
  await programs.assemble('old', old?.root ?? '')
  programs.install('a', 'old')
  await site.init('a')
  const nginx = { address: '127.0.0.1', port: await freePort(), httpsPort: await freePort() }
  await site.a.run('role enable nginx --config', JSON.stringify(nginx))
  await site.a.run('role enable accounts')
  await site.a.run('route add a.test --to service:shop --allow 192.0.2.0/24')
  await site.a.run('user add ada --quota 1GB/day')
  await site.a.run('user disable ada')
  const apply = async (sections: object, ...more: readonly string[]) =>
    await typeNew('apply', '-f', site.write('hivemind.yaml', JSON.stringify({ hivemind: 1, ...sections })), ...more)

  const opening = ['route', 'change', 'a.test', '--allow', '']
  t.match(await typeNew(...opening, '--yes'), { code: 6, stderr: /--accept opens:a\.test$/m })
  t.match(await apply({ users: { ada: { quota: '1GB/day' } } }), { code: 0, stdout: /^nothing to change/ })
  const file = { routes: { 'a.test': { to: ['service:shop'] } }, users: { ada: { enabled: true } } }
  const losses = 'opens:a.test,opens:user/ada,unprotects:user/ada'
  t.match(await apply(file, '--yes'), { code: 6, stderr: `--accept ${losses}\n` })
  t.match(await apply(file, '--accept', losses), { code: 0, stdout: /2 changed/ })
})
