/** What `bench -- sizes` times: all routes and commands that read, taken from their tables, and the usual writes. */
import { once } from 'node:events'
import { statSync } from 'node:fs'
import { type IncomingMessage, request } from 'node:http'
import type { RouteName } from '@hivemind/api'
import { PATHS, STREAM_ROUTES } from '@hivemind/api/internal'
import { requestFor } from '../../../packages/sdk/api/src/client/call.ts'
import { readingCommands } from '../../../test/commands/reading-commands.ts'
import type { Node, Site } from '../../../test/rig/index.ts'
import { userTable } from '../../../test/rig/steps/user-imports.ts'
import { composeFile, PATIENT, tokenNamed } from './state.ts'

export interface Answer {
  readonly bytes: number
  /** The error code; empty for a success. A call for an object that the state lacks is timed too. */
  readonly error: string
}

export interface Call {
  readonly name: string
  readonly run: () => Promise<Answer>
}

type Arguments = Parameters<typeof requestFor>[1]

/** The name of an object in the state, by the first word of a command or route. */
const OBJECTS: Readonly<Record<string, string>> = {
  app: 'app-0',
  dns: 'host-0.hive.internal',
  image: 'box',
  key: 'name-item/item-0',
  kind: 'item',
  log: '1',
  member: 'b',
  node: 'b',
  resource: 'item-0',
  role: 'chores',
  route: 'site-0.test',
  task: 'task-0',
  user: 'user-0',
  why: 'item-0'
}

/** Routes that need a query, and further uses of a route. */
const QUERIES: ReadonlyArray<readonly [RouteName, Arguments]> = [
  ['why', { query: { object: 'item-0' } }],
  ['resource-list', { query: { kind: 'order' } }],
  ['resource-list', { query: { selector: 'zone=none', inherited: 'true' } }],
  ['log-search', { query: { object: 'item-0' } }]
]

/** A stream without an answer by then has nothing to say. */
const FIRST_ANSWER_MS = 1_000

export async function get({ dataDir }: Node, name: RouteName, args: Arguments, token = ''): Promise<Answer> {
  const isStream = STREAM_ROUTES.has(name)
  const headers = { ...(token !== '' && { authorization: `Bearer ${token}` }) }
  const signal = AbortSignal.timeout(isStream && name !== 'backup-save' ? FIRST_ANSWER_MS : PATIENT.deadlineMs)
  const sent = request({ socketPath: `${dataDir}/agent.sock`, path: requestFor(name, args).path, headers, signal })
  let bytes = 0
  try {
    const [response] = (await once(sent.end(), 'response')) as [IncomingMessage]
    for await (const chunk of response as AsyncIterable<Buffer>) {
      bytes += chunk.length
      if (isStream) break
    }
    return { bytes, error: response.statusCode === 200 ? '' : String(response.statusCode) }
  } catch (error) {
    return { bytes, error: isStream && signal.aborted ? '' : (error as Error).message }
  }
}

function routeCalls(node: Node): Call[] {
  const plain = (Object.keys(PATHS) as RouteName[])
    .filter(name => PATHS[name].method === 'GET')
    .map((name): readonly [RouteName, Arguments] => {
      const object = OBJECTS[name.split('-')[0] ?? ''] ?? 'none'
      const keys = PATHS[name].path.matchAll(/\{(\w+)\}/g).map(([, key]) => [key, object])
      return [name, { params: Object.fromEntries(keys) }]
    })
  return [...plain, ...QUERIES].map(([name, args]) => ({
    name: `GET ${decodeURIComponent(requestFor(name, args).path)}`,
    run: () => get(node, name, args)
  }))
}

const answerOf = ({ code, stdout, stderr }: Awaited<ReturnType<Node['try']>>): Answer => ({
  bytes: stdout.length,
  error: code === 0 ? '' : (/HIVE_\w+/.exec(stderr)?.[0] ?? `exit ${code}`)
})

async function commandCalls(site: Site, node: Node): Promise<Call[]> {
  const file = { hivemind: 1, source: 'few', resources: { item: { 'item-0': { number: -1 }, more: { number: 1 } } } }
  const given: Readonly<Record<string, readonly string[]>> = {
    plan: [`-f ${site.write('few.yaml', JSON.stringify(file))}`, `-f ${composeFile(site, 'app-0', 2)}`],
    export: ['', '--kinds item'],
    'log search': ['--since 2h', '--object item-0'],
    'log tail': ['', '--type role-enabled'],
    'route test': ['http://site-0.test/'],
    'task wait': ['none']
  }
  let files = 0
  return (await readingCommands()).flatMap(({ name, operands }) => {
    const object = OBJECTS[name.split(' ')[0] ?? ''] ?? 'none'
    const writesFile = name === 'backup save' || name === 'debug bundle'
    const needed = operands.filter(({ optional }) => optional !== true && !writesFile).map(() => object)
    return (given[name] ?? [needed.join(' ')]).map(words => ({
      name: `${name} ${words.replace(`${site.directory}/`, '')}`.trim(),
      async run() {
        const line = `${name} ${words}`.trim()
        if (!writesFile) return answerOf(await node.try(line))
        const path = site.path(`${name.replace(' ', '-')}-${++files}`)
        const answer = answerOf(await node.try(line, path))
        return { ...answer, bytes: statSync(path, { throwIfNoEntry: false })?.size ?? 0 }
      }
    }))
  })
}

function writeCalls(site: Site, node: Node): Call[] {
  const { client } = node
  const nextName = (): string => `new-${crypto.randomUUID()}`.slice(0, 12)
  const typed = (line: () => string, input = (): string => ''): Call['run'] => {
    return async () => answerOf(await node.try(line(), { input: input() }))
  }
  const done = (write: () => Promise<unknown>): Call['run'] => {
    return async () => await write().then(() => ({ bytes: 0, error: '' }))
  }
  const create = async (body: { kind: string; name: string; definition: Record<string, string | number> }) =>
    await client.call('resource-create', { body }, PATIENT)
  const writes: Record<string, Call['run']> = {
    'SDK: append an event': done(() => client.log.append({ type: 'bench.write', payload: 1 })),
    'SDK: create a resource': done(() => create({ kind: 'item', name: nextName(), definition: {} })),
    'SDK: create a checked resource': done(() =>
      create({ kind: 'order', name: nextName(), definition: { number: 1 } })
    ),
    'SDK: change a resource': done(() =>
      client.call('resource-change', { params: { name: 'item-1' }, body: { definition: { at: nextName() } } }, PATIENT)
    ),
    'task run': typed(() => 'task run chores pass'),
    'user import, one': typed(
      () => 'user import -',
      () => userTable(nextName(), 1)
    ),
    'dns set': typed(() => `dns set ${nextName()}.hive.internal A 10.9.9.9`),
    'route add': typed(() => `route add ${nextName()}.test --to redirect:https://example.test`),
    'access-token create': typed(() => `access-token create ${nextName()} --permission viewer`),
    async 'access-token revoke'() {
      const token = tokenNamed(nextName())
      await create(token)
      return answerOf(await node.try('access-token revoke', token.name))
    },
    apply: typed(() => `apply --yes -f ${composeFile(site, 'app-1', Date.now())}`)
  }
  return Object.entries(writes).map(([name, run]) => ({ name, run }))
}

export const allCalls = async (site: Site, node: Node): Promise<Call[]> => [
  ...routeCalls(node),
  ...(await commandCalls(site, node)),
  ...writeCalls(site, node)
]
