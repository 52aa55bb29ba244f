/** The stream of changes names what has changed, and nothing else. */
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { createInterface } from 'node:readline'
import type { Changes, ClusterProblem } from '@hivemind/api'
import { index, nodeId, wallMs } from '@hivemind/base'
import type { Resource } from '@hivemind/control'
import t, { type Test } from 'tap'
import { ChangeWatcher } from '../../../src/http/streams/change-watcher.ts'
import { quietMonitor } from '../fixtures/fake-monitor.ts'
import { FakeNode, joinRequest } from '../fixtures/fake-node.ts'
import { startServer } from '../fixtures/server.ts'

/** @returns a function that waits for the next event with topics */
async function follow(t: Test, socketPath: string): Promise<() => Promise<Changes>> {
  const sent = request({ socketPath, path: '/v1/changes', agent: false }).end()
  const [response] = (await once(sent, 'response')) as [IncomingMessage]
  t.teardown(() => {
    sent.destroy()
  })
  t.equal(response.headers['x-accel-buffering'], 'no', 'a proxy is told to pass it on at once')
  const lines = createInterface({ input: response })
    .on('error', () => {})
    [Symbol.asyncIterator]()
  return async () => {
    for (;;) {
      const line = String((await lines.next()).value)
      const event = line.startsWith('data: ') ? (JSON.parse(line.slice('data: '.length)) as Changes) : null
      if (event !== null && event.topics.length > 0) return event
    }
  }
}

const PROBLEM = {
  role: '',
  type: 'disk-full',
  object: 'node/b',
  severity: 'critical',
  cause: 'full',
  remedy: 'delete files',
  since: 0,
  nodes: ['b'],
  nodeCount: 1
} as const satisfies Omit<ClusterProblem, 'since'> & { readonly since: number }

t.test('each change is reported under its topic', async t => {
  const { node, socketPath } = await startServer(t)
  const monitor = Object.assign(node, { monitor: { ...quietMonitor } }).monitor
  const next = await follow(t, socketPath)
  t.same((await next()).topics, ['problems'], 'they were unknown at first')
  const resources = node.control().resources as Map<string, Resource>
  const guest = resources.get('R1') as Resource
  const write = (change: () => unknown) => (): void => {
    change()
    node.event('tick', 1)
  }
  const members = node.members.map(one => (one.name === 'b' ? { ...one, condition: 'unreachable' as const } : one))
  const changes: ReadonlyArray<readonly [topics: string, change: () => unknown]> = [
    ['log', () => node.event('tick', 1)],
    ['members', () => node.change({ members })],
    ['status', () => node.change({ degraded: true })],
    ['join-requests', () => node.requests.push(joinRequest('j1'))],
    ['log resources/vm', write(() => resources.set('R1', { ...guest, changedIndex: index(9), changedAt: wallMs(9) }))],
    ['log resources/site', write(() => resources.delete('R2'))],
    [
      'problems',
      () => {
        monitor.problems = async () => ({ problems: [PROBLEM], complete: true })
      }
    ],
    [
      'facts/hosts',
      () => {
        monitor.factVersions = () => new Map([['hosts', '1']])
      }
    ]
  ]
  for (const [topics, change] of changes) {
    change()
    t.equal((await next()).topics.join(' '), topics)
  }
})

t.test('listeners share one poll, which stops without them and ignores the age of a condition', async t => {
  const node = new FakeNode()
  const [member] = node.members
  let looks = 0
  const view = node.view.bind(node)
  node.view = () => {
    looks++
    const many = Array.from({ length: 500 }, (_, at) => ({ ...member!, id: nodeId(`n${at}`), conditionTicks: looks }))
    return { ...view(), members: many }
  }
  const looking = t.capture(globalThis, 'setInterval', () => ({ unref: () => 1 }))
  const stopped = t.capture(globalThis, 'clearInterval')
  const watcher = new ChangeWatcher(node)
  const heard: string[] = []
  const stops = Array.from({ length: 10 }, () =>
    watcher.listen(topics => {
      heard.push(...topics)
    })
  )
  const timers = looking()
  t.equal(timers.length, 1)
  ;(timers[0]!.args[0] as () => void)()
  t.same({ looks, heard }, { looks: 2, heard: [] })
  for (const stop of stops) stop()
  t.equal(stopped().length, 1)
})

t.test('a deployer hears only of the resources of its applications', async t => {
  const node = new FakeNode()
  const looking = t.capture(globalThis, 'setInterval', () => ({ unref: () => 1 }))
  const heard: string[] = []
  new ChangeWatcher(node).within({ apps: ['shop'], hosts: [], grants: [], memoryMiB: 1, diskMiB: 1 }).listen(topics => {
    heard.push(...topics)
  })
  const poll = looking()[0]!.args[0] as () => void
  const resources = node.control().resources as Map<string, Resource>
  node.requests.push(joinRequest('j1'))
  for (const [app, topics] of [
    ['bank', []],
    ['shop', ['log', 'resources/vm']]
  ] as const) {
    resources.set('R1', { ...(resources.get('R1') as Resource), tags: { 'hivemind-app': app }, changedIndex: index(9) })
    node.event('tick', 1)
    poll()
    t.strictSame(heard, topics, app)
  }
})
