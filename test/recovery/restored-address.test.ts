/**
 * Goal: a restored copy of a cluster leaves the floating address of its original alone, until somebody moves it.
 * Method: real agents in network namespaces.
 *
 * Roles: floating-ip.
 */
import { execFileSync } from 'node:child_process'
import t from 'tap'
import { expectOk, networkUnavailable, run, Site, unavailable, until } from '../rig/index.ts'

const ADDRESS = '198.18.0.100'
const skip = networkUnavailable() || unavailable('perl')

t.test('a restored cluster takes a floating address only when it is moved there', { skip }, async t => {
  const site = new Site({ t, network: { hosts: ['a', 'copy'] } })
  const { network } = site
  const onCopy = async (line: string) =>
    expectOk(
      await run([...line.split(' '), '--data-dir', site.path('copy')], undefined, {
        prefix: network.prefix('copy')
      })
    )
  const hasAddress = (node: string): boolean => {
    const [command = '', ...words] = [...network.prefix(node), 'ip', 'address']
    return execFileSync(command, words).includes(`${ADDRESS}/`)
  }

  await site.init('a')
  await site.a.run('role enable floating-ip')
  await site.a.run(`address add ${ADDRESS}/24`)
  await until('the address on the original', async () => hasAddress('a'))
  const file = site.path('backup')
  await site.a.run(`backup save ${file}`)
  await onCopy(`backup restore ${file} --name copy --listen ${network.address('copy')}`)
  await onCopy('agent start')
  try {
    await until('the problem', async () =>
      (await onCopy('address list -o json')).stdout.includes('the original cluster may')
    )
    await site.a.run('agent stop')
    t.equal(hasAddress('copy'), false)
    await onCopy(`address move ${ADDRESS} --to copy`)
    await until('the address on the copy', async () => hasAddress('copy'))
    t.match((await onCopy('address list -o json')).stdout, /an operator moved it/)
  } finally {
    await onCopy('agent stop')
  }
})
