/** The search for the cluster at remembered addresses, with a transport that answers at once. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { nodeId } from '@hivemind/base'
import type { Kernel } from '@hivemind/kernel'
import t from 'tap'
import { PeerSearch } from '../../src/addresses/peer-search.ts'
import { readSettings } from '../../src/settings.ts'
import { DataDirectory } from '../../src/storage/data-directory.ts'

t.test('an agent believes the members at addresses that an operator named, but not others', async t => {
  const dataDirectory = t.testdir()
  const start = {
    type: 'join',
    peers: ['10.0.0.7', '10.0.0.8:7400'],
    vouched: ['10.0.0.7'],
    voter: true
  }
  writeFileSync(join(dataDirectory, 'agent.json'), JSON.stringify({ name: 'b', start }))
  const fed: unknown[] = []
  const upstream = { leader: null as string | null, commit: 5 }
  const control = { cluster: null, members: new Map(), voters: ['a'], outgoing: [], appliedIndex: 4 }
  const search = new PeerSearch({
    directory: new DataDirectory(dataDirectory),
    kernel: { phase: 'member', mode: 'follow', upstream, control, lag: {} } as unknown as Kernel,
    net: { self: nodeId('b'), connect: async address => nodeId(`node at ${address}`), peers: () => [] },
    runtime: {
      feed: input => {
        fed.push(input)
      }
    },
    log: { info: () => {}, warn: () => {} }
  })
  await search.run()
  t.same(fed, [{ type: 'vouched', peer: 'node at 10.0.0.7:7400' }])
  upstream.leader = 'a'
  await search.run()
  t.same(readSettings(dataDirectory).start.vouched, ['10.0.0.7:7400'], 'also while it catches up')
  control.appliedIndex = 5
  await search.run()
  const { vouched, peers } = readSettings(dataDirectory).start
  t.same([vouched, peers?.length], [undefined, 2], 'and no longer')
})
