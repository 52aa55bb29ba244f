/**
 * Goal: the resolvers that people use find the same addresses: unbound, dnsmasq, `getent`, Node and Python, also when
 * an answer needs TCP or does not fit at all. Method: all of them in a network namespace, where the server has port 53.
 */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { missingProgram } from './knot.ts'
import { useTemporaryDirectory } from './temporary-directory.ts'

const { directory } = useTemporaryDirectory(t)
const NAMESPACE = ['--net', '--mount', '--propagation', 'slave', '--pid', '--fork', '--kill-child']
const CONDITIONS = process.execArgv.filter(word => word.startsWith('--conditions'))
const SETUP = `ip link set lo up && ip address add 192.0.2.1/32 dev lo && \
mount --bind resolv.conf /etc/resolv.conf && exec "$@"`

const missing =
  missingProgram('unbound', ['-V']) ??
  missingProgram('dnsmasq', ['--version']) ??
  missingProgram('python3', ['--version']) ??
  (spawnSync('unshare', [...NAMESPACE, 'ip', 'link']).status === 0 ? null : 'network namespaces need root')

t.test('all resolvers find the same addresses', missing === null ? {} : { skip: missing }, async t => {
  writeFileSync('resolv.conf', 'nameserver 127.0.0.1\n')
  const program = fileURLToPath(new URL('./resolvers-process.ts', import.meta.url))
  const env = { ...process.env, PATH: `${process.env['PATH']}:/usr/sbin:/sbin` }
  const command = ['sh', '-c', SETUP, 'sh', process.execPath, ...CONDITIONS, program, '1500']
  const child = spawn('unshare', [...NAMESPACE, ...command], {
    cwd: directory,
    env,
    stdio: ['ignore', 'pipe', 'inherit']
  })
  const [output] = await Promise.all([text(child.stdout), once(child, 'exit')])
  const found = JSON.parse(output) as Record<string, { readonly srv?: number }>
  const service = '10.0.0.0,10.0.0.1,10.0.0.2'
  t.equal(Object.keys(found).length, 6)
  for (const [resolver, { srv, ...addresses }] of Object.entries(found)) {
    t.same(addresses, { service, alias: service, aliasOfOtherZone: service, large: 1_500 }, resolver)
    // All of them need more than 64 KiB.
    if (srv !== undefined) t.ok(srv > 1_200, `${resolver} finds ${srv} of 1,500 SRV records`)
  }
})
