/**
 * Goal: a secondary never gets a zone that lacks a running service. Method: Knot copies the zone from node `b`, whose
 * agent restarts 30 times, with and without its peers, and in some rounds on a busy machine. A second client asks for a
 * transfer all the time, and so also sees the zones that Knot happens to miss.
 *
 * Roles: dns, host, nginx.
 */
import { execFile, spawn } from 'node:child_process'
import { availableParallelism } from 'node:os'
import { promisify } from 'node:util'
import t, { type Test } from 'tap'
import { Knot } from '../../packages/roles/dns/test/knot.ts'
import { cutsBetween } from '../rig/hosts/network.ts'
import { enterOwnNetwork, type Site, until } from '../rig/index.ts'
import { DNS_PORT, instancesAt, outageSite, resolverAt, resultsDuring, siteUnavailable } from './site.ts'

const skip = siteUnavailable('knotd', 'dig')
if (!skip) enterOwnNetwork({ hidesMounts: true })

const RESTARTS = 30
const NODES = ['a', 'b', 'c']
const SERVICES = [...NODES.map(node => `on-${node}`), 'web']
const WITHOUT_PEERS = cutsBetween(['b'], NODES)

let site: Site

const serialAt = async (server: string): Promise<number> =>
  (await resolverAt(site, server).resolveSoa('hive.internal')).serial

async function transfer(): Promise<string> {
  const words = [`@${site.network.ip('b')}`, '-p', String(DNS_PORT), '+tries=1', 'hive.internal', 'AXFR']
  const { stdout } = await promisify(execFile)('dig', words).catch(() => ({ stdout: '' }))
  if (!stdout.includes('XFR size')) return 'no transfer'
  const missing = SERVICES.filter(
    name => !new RegExp(`^${name}\\.service\\.\\S+\\s+\\d+\\s+IN\\s+A\\s`, 'm').test(stdout)
  )
  return missing.length === 0 ? 'complete' : `a transfer lacks ${missing.join()}`
}

async function askKnot(): Promise<string> {
  const answers = await Promise.all(SERVICES.map(async name => await instancesAt(site, 'client', name)))
  return answers.every(answer => /:\d+$|ETIMEOUT/.test(answer)) ? 'complete' : `Knot answers ${answers.join()}`
}

async function restart(t: Test, hasPeers: boolean): Promise<void> {
  const before = await serialAt('client')
  if (!hasPeers) site.network.cut(WITHOUT_PEERS)
  await site.b.restart()
  if (!hasPeers) {
    // That is longer than a server in contact with a leader waits.
    await until('five seconds without a quorum', async () =>
      /quorum no, for ([5-9]|\d\d+) s/.test(String(await resolverAt(site, 'b').resolveTxt('_age.hive.internal')))
    )
    t.strictSame(
      [await instancesAt(site, 'b', 'on-a'), await instancesAt(site, 'b', 'none'), await transfer()],
      ['a:8080', 'ESERVFAIL', 'no transfer']
    )
    site.network.cut([])
  }
  await until('a new copy', async () => (await serialAt('client')) > before && (await transfer()) === 'complete')
}

t.test('Knot keeps every running service while its primary restarts', { skip }, async t => {
  site = outageSite(t)
  const hosts = { own: site.network.ip('client'), primary: site.network.ip('b') }
  await site.voters(3)
  await site.a.run('role enable host')
  // The balancer's instance is ready before those of `host`, and must not displace them.
  await site.a.run('role enable nginx --on b')
  for (const node of NODES) await site.node(node).run(`service register on-${node} --port 8080`)
  await site.a.run(
    `role enable dns --on b --set transfer.allow=${hosts.own} --set transfer.notify=${hosts.own}:${DNS_PORT}`
  )
  const knot = new Knot({ port: DNS_PORT, primary: DNS_PORT, zones: ['hive.internal'], hosts })
  t.teardown(async () => await knot.stop())
  await until('the first copy', async () => await serialAt('client'))

  const results = await resultsDuring([transfer, askKnot], 200, async () => {
    for (let round = 0; round < RESTARTS; round++) {
      const length = round % 5 === 0 ? availableParallelism() : 0
      const load = Array.from({ length }, () => spawn('sh', ['-c', 'while :; do :; done'], { stdio: 'ignore' }))
      await restart(t, round % 3 > 0).finally(() => {
        for (const child of load) child.kill()
      })
    }
  })
  t.strictSame(results, ['complete', 'no transfer'])
})
