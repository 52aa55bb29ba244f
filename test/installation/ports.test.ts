/** Goal: `setup` finds the closed ports between machines. Method: its scripts run in two network namespaces. */
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import t from 'tap'
import type { Machine } from '../../packages/sdk/installer/src/machine/machine.ts'
import { probeLinks } from '../../packages/sdk/installer/src/machine/reachability.ts'
import { empty } from '../../packages/sdk/installer/test/machines.ts'
import { Network } from '../rig/hosts/network.ts'
import { Cleanup, networkUnavailable, runSystem } from '../rig/index.ts'

t.test('the ports of hypervisors are tested in each direction', { skip: networkUnavailable() }, async t => {
  const cleanup = new Cleanup()
  t.teardown(() => cleanup.run())
  const network = new Network(cleanup, ['a', 'b'])
  const machines = ['a', 'b'].map(
    host =>
      ({
        ...empty(host, { addresses: [network.ip(host)] }),
        async run(script: string, options?: { input: Readable; onLine: (line: string) => void }) {
          const child = spawn('env', [...network.prefix(host), 'sh', '-c', script])
          options?.input.pipe(child.stdin)
          createInterface(child.stderr).on('line', line => options?.onLine(line))
          return await buffer(child.stdout)
        }
      }) as unknown as Machine
  )
  runSystem(
    ...network.prefix('b'),
    'nft',
    'add table ip t; add chain ip t c { type filter hook input priority 0; }; ' +
      'add rule ip t c meta l4proto udp drop; add rule ip t c tcp dport 7456 drop'
  )
  t.strictSame(
    (await probeLinks(machines, [])).map(({ to, state, closed }) => [to, state, closed]),
    [
      ['b', 'open', ['TCP 7456', 'UDP 7457']],
      ['a', 'open', []]
    ]
  )
})
