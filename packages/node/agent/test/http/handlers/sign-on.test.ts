/** Single sign-on through a node that does not vote. */
import { connect } from '@hivemind/api'
import { newAccessToken } from '@hivemind/api/internal'
import { type NodeId, nodeId } from '@hivemind/base'
import t from 'tap'
import type { DelegatedCall } from '../../../src/http/call/delegation.ts'
import { startHttp } from '../../../src/http/server.ts'
import type { Applied } from '../../../src/status/local-node.ts'
import { FakeNode } from '../fixtures/fake-node.ts'
import { newDirectory, newSocketPath } from '../fixtures/server.ts'

const { hash } = newAccessToken('x')
const ignore = (): void => undefined

t.test('a node that does not vote lets the voter finish a sign-on', async t => {
  const node = new FakeNode()
  const voter = nodeId('12D3KooWb')
  const control = { ...node.control(), voters: [voter] } as Applied
  node.control = () => control
  const asked: DelegatedCall[] = []
  const calls = {
    tunnel: () => Promise.reject(new Error('signing on needs no tunnel')),
    ask: () => {
      throw new Error('a delegated call counts for its caller')
    },
    async *stream(_to: NodeId, _name: string, input: unknown) {
      asked.push(input as DelegatedCall)
      yield {} as never
    }
  }
  const socketPath = newSocketPath()
  const server = await startHttp({
    node,
    socketPath,
    directory: newDirectory(),
    log: { debug: ignore, info: ignore, warn: ignore, error: ignore },
    peers: { calls, voters: () => [voter], leader: () => voter }
  })
  const client = connect({ addr: `unix://${socketPath}` })
  t.teardown(async () => {
    client.close()
    await server.stop(0)
  })
  const late = { deadlineMs: 60_000 } // The first call loads the application.
  await client.call('sign-on-finish', { params: { id: 'A'.repeat(43) }, body: { hash } }, late)
  t.match(asked, [{ route: 'sign-on-finish' }])
})
