/**
 * Goal: a write counts as slower if the candidate is slow, and not if the role is busy. Method: a server in a thread.
 */
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { readDefinition, SHADOW, type ShadowDefinition } from '@hivemind/contracts'
import t from 'tap'
import { CopyClient, type Delivery } from '../../src/shadow/copy-client.ts'
import { Examiner } from '../../src/shadow/examiner.ts'
import { Tally } from '../../src/shadow/tally.ts'
import type { TappedRequest } from '../../src/taps/tap-queue.ts'
import { route } from '../nginx.ts'

const ORIGINAL_MS = 100
const BUSY_MS = 300
const server = new Worker(
  `process.getBuiltinModule('node:http')
  .createServer((request, response) => setTimeout(() => response.end(), Number(request.url.slice(1))))
  .listen(0, '127.0.0.1', function () {
    process.getBuiltinModule('node:worker_threads').parentPort.postMessage(this.address().port)
  })`,
  { eval: true, execArgv: [] }
)
const [port] = await once(server, 'message')
const client = new CopyClient()
const work = setInterval(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, BUSY_MS), 1)
t.teardown(async () => {
  clearInterval(work)
  client.close()
  await server.terminate()
})

const examiner = new Examiner(
  {
    definition: () =>
      readDefinition(SHADOW, {
        route: 'shop',
        to: ['service:next'],
        until: '2999-01-01T00:00:00Z',
        isolated: true
      }) as ShadowDefinition,
    route: () => route('shop', '/', 'service:shop'),
    askOld: async () => 'a write is not repeated',
    askCandidate: async ({ method, target: path }) =>
      await client.send({
        instance: { address: '127.0.0.1', port },
        encryption: null,
        isRead: false,
        timeoutMs: 30_000,
        copy: { method, path, headers: {}, body: '' }
      } as Delivery)
  },
  new Tally()
)

t.test('a busy role tells an equal candidate from a slower one', async t => {
  const findings = await Promise.all(
    [20, 2_000].map(
      async ms =>
        await examiner.write({
          name: 'POST /',
          method: 'POST',
          target: `/${ms}`,
          status: 200,
          startMs: 0,
          endMs: ORIGINAL_MS,
          answer: { body: '' },
          variables: {}
        } as unknown as TappedRequest)
    )
  )
  t.strictSame(
    findings.map(finding => [finding?.odd.size, finding?.isSlower]),
    [
      [0, false],
      [0, true]
    ]
  )
})
