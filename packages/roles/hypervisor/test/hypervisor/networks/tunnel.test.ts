/** The WireGuard device, with a script in place of `wg`. */
import { chmodSync } from 'node:fs'
import t from 'tap'
import { connectPeers, type Tunnel } from '../../../src/hypervisor/networks/tunnel/device.ts'

t.test('the error of a wg that is killed does not quote the private key', async t => {
  const directory = t.testdir({ wg: '#!/bin/sh\nprintf "private\\tpublic\\t7457\\toff\\n"\nkill -KILL $$\n' })
  chmodSync(`${directory}/wg`, 0o755)
  process.env['PATH'] = `${directory}:${process.env['PATH']}`
  await t.rejects(connectPeers({ device: 'none' } as Tunnel, [], false), { message: /^wg was ended by SIGKILL$/ })
})
