/** Goal: the history says where a release came from, and a plan says what it gives up. */
import t from 'tap'
import { Deployer, OPERATOR } from '../deployer.ts'

t.test('a release has its commit and reason, and a rollback the commit that it repeats', async t => {
  const deployer = new Deployer()
  await deployer.apply({ web: {} }, { commit: 'aaaaaaa' }, { ...OPERATOR, reason: 'launch' })
  deployer.end('succeeded')
  t.equal((await deployer.apply({ web: {} }, { commit: 'bbbbbbb' })).changed, false, 'a commit alone changes nothing')
  await deployer.apply({ web: { content: 'v2' } }, { commit: 'ccccccc-dirty' })
  deployer.end('succeeded')
  await deployer.order('rollback', {}, { ...OPERATOR, reason: 'too slow' })
  t.strictSame(
    (await deployer.show()).releases.map(({ commit, message }) => [commit, message]),
    [
      ['aaaaaaa', 'too slow'],
      ['ccccccc-dirty', ''],
      ['aaaaaaa', 'launch']
    ]
  )
})

t.test('a plan names the hosts and ports that no service has any more', async t => {
  const routes = (...hosts: readonly string[]) => ({ routes: hosts.map(host => ({ host, path: '/', port: 80 })) })
  const deployer = new Deployer()
  await deployer.deploy({ web: { ...routes('a.test', 'b.test', 'c.test'), ports: [{ published: 8080, target: 80 }] } })
  const { notes } = await deployer.plan({ web: routes('a.test'), api: routes('b.test') })
  t.strictSame(notes, ['this release gives up these hosts and ports: c.test/, tcp:8080'])
})
