/**
 * Goal: any JSON is either refused before an entry is written, or comes back unchanged: at once, after a snapshot and a
 * restart, and from a restored backup.
 * Method: seeded awkward values go into every place that stores JSON, through the API and through a role on the leader.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import * as fc from 'fast-check'
import t from 'tap'
import { expectOk, run, Site, until } from '../rig/index.ts'
import { awkwardObject, nested, storedForm } from './awkward-json.ts'

const EXAMPLES = [
  '{"constructor":"a","toJSON":"b"}',
  '{"a":{"constructor":null,"toJSON":{"then":-0}}}',
  '{"__proto__":{"a":1}}',
  '{"a":{"__proto__":1}}',
  '{"cut":"\\ud83d"}',
  nested(8),
  nested(9),
  nested(64),
  nested(65),
  nested(200)
]
const VALUES = [
  ...EXAMPLES,
  ...(await fc.sample(awkwardObject, { seed: Number(process.env['SEED'] ?? 7), numRuns: 40 }))
]

/** Its action returns or writes the JSON that it gets as text. */
const roleText = (name: string): string => `
import { defineRole } from '@hivemind/role'
import { z } from 'zod'
const text = z.object({ text: z.string() })
const write = fact => ({ input: text, run: ({ text }, { propose }) =>
  propose(fact(JSON.parse(text)))
    .then(({ index }) => index, ({ code, details }) => ({ code, changed: details.changed })) })
export const role = defineRole({
  name: '${name}', version: '1.0.0', holders: 'every', config: z.object({ value: z.unknown().optional() }),
  select: () => null, reconcile () {}, proposes: { events: ['odd'] },
  actions: {
    take: { input: z.looseObject({}), run: () => null },
    give: { input: text, run: ({ text }) => JSON.parse(text) },
    append: write(payload => ({ type: 'event-appended', body: { event: 'odd', payload } })),
    flood: write(size => ({ type: 'event-appended', body: { event: 'odd', payload: 'x'.repeat(size) } }))
  }
})`

const site = new Site({ t })

type Answer = ReturnType<typeof JSON.parse>

/** Bodies are sent as text, so that no client refuses or changes them first. */
function call(node: string, method: string, path: string, body?: string) {
  const socketPath = join(site.node(node).dataDir, 'agent.sock')
  const headers = body === undefined ? {} : { 'content-type': 'application/json' }
  return new Promise<{ status: number; answer: Answer }>((resolve, reject) => {
    request({ socketPath, method, path, headers, agent: false }, response => {
      json(response).then(answer => resolve({ status: response.statusCode ?? 0, answer }), reject)
    })
      .on('error', reject)
      .end(body)
  })
}

const read = async (node: string, path: string) => (await call(node, 'GET', path)).answer
const payloadAt = async (node: string, index: number) => (await read(node, `/v1/log/${index}`)).item.payload

function roleAt(name: string): string {
  const source = site.path(name)
  mkdirSync(source)
  writeFileSync(join(source, 'index.ts'), roleText(name))
  return source
}

/** Reads a stored value from a node. */
type Reader = (node: string) => Promise<unknown>

/** @returns null if it was refused, which must not write an entry */
async function post(path: string, body: string, reader: (answer: Answer) => Reader): Promise<Reader | null> {
  const { status, answer } = await call('a', 'POST', path, body)
  if (status < 300) return reader(answer)
  if (status >= 500 || answer.changed !== 'no') throw new Error(`${body}: ${JSON.stringify(answer)}`)
  return null
}

const rowOf = async (node: string, task: string) => (await read(node, `/v1/tasks/${task}`)).item.ledger[0]

/** @returns the row of the ledger once the task has ended */
async function act(id: string, action: string, text: string) {
  await site.a.client.call('task-add', { body: { id, role: 'echo', action, input: { text } } })
  return await until(`task ${id} to end`, async () => {
    const row = await rowOf('a', id)
    return ['done', 'failed'].includes(row?.state) ? row : null
  })
}

/** Each place has the number of levels that it must accept. */
const PLACES: Record<string, readonly [levels: number, write: (text: string, id: string) => Promise<Reader | null>]> = {
  definition: [
    8,
    (text, id) =>
      post(
        '/v1/resources',
        `{"id":"${id}","kind":"note","name":"${id}","definition":${text}}`,
        () => async node => (await read(node, `/v1/resources/${id}`)).item.definition
      )
  ],
  'task input': [
    8,
    (text, id) =>
      post(
        '/v1/tasks',
        `{"id":"${id}","role":"echo","action":"take","input":${text}}`,
        () => async node => (await read(node, `/v1/tasks/${id}`)).item.input
      )
  ],
  'cron input': [
    8,
    (text, id) =>
      post(
        '/v1/cron',
        `{"name":"${id}","schedule":"@yearly","task":{"role":"echo","action":"take","input":${text}}}`,
        () => async node => (await read(node, `/v1/cron/${id}`)).item.task.input
      )
  ],
  event: [
    64,
    text =>
      post(
        '/v1/log',
        `{"events":[{"type":"odd","payload":${text}}]}`,
        ({ items: [{ index }] }) =>
          node =>
            payloadAt(node, index)
      )
  ],
  'task result': [
    8,
    async (text, id) =>
      (await act(id, 'give', text)).state === 'done' ? async node => (await rowOf(node, id)).result : null
  ],
  "role's event": [
    64,
    async (text, id) => {
      const { result } = await act(id, 'append', text)
      if (typeof result === 'number') return node => payloadAt(node, result)
      if (result?.changed !== 'no') throw new Error(`${text}: ${JSON.stringify(result)}`)
      return null
    }
  ],
  // Each needs a role of its own, whose code the agent starts, so only the first values are tried.
  setting: [
    7,
    (text, id) =>
      post(
        '/v1/roles',
        `{"source":{"type":"path","at":"${roleAt(id)}"},"selector":"never=yes","config":{"value":${text}}}`,
        () => async node => (await read(node, `/v1/roles/${id}`)).item.config.value
      )
  ]
}

const levelsOf = (value: unknown): number =>
  typeof value === 'object' && value !== null ? 1 + Math.max(0, ...Object.values(value).map(levelsOf)) : 0

/** Release 0.1.6 has stored these everywhere. fastify refuses a `prototype` inside a `constructor`. */
const isOrdinary = (text: string, levels: number): boolean =>
  !/"__proto__":|"prototype":|\\ud[89a-f]/.test(text) && levelsOf(JSON.parse(text)) <= levels

const stored: Array<{ readonly place: string; readonly text: string; readonly reader: Reader }> = []

async function changedValues(node: string): Promise<string[]> {
  const changed: string[] = []
  for (const { place, text, reader } of stored) {
    const found = JSON.stringify(await reader(node))
    if (found !== JSON.stringify(storedForm(text))) changed.push(`${place}: ${text} is ${found}`)
  }
  return changed
}

t.test('each value is refused, or stored unchanged', async t => {
  await site.init('a')
  await site.a.run('role enable', roleAt('echo'))
  for (const [nth, [place, [levels, write]]] of Object.entries(PLACES).entries()) {
    const refused: string[] = []
    for (const [at, text] of (place === 'setting' ? EXAMPLES.slice(0, 6) : VALUES).entries()) {
      const reader = await write(text, `value-${nth}-${at}`)
      if (reader === null) refused.push(text)
      else stored.push({ place, text, reader })
    }
    t.strictSame(
      refused.filter(text => isOrdinary(text, levels)),
      [],
      `${place}: ${refused.length} were refused`
    )
  }
  t.strictSame(await changedValues('a'), [])
  const { items } = await read('a', '/v1/log?limit=10000')
  t.strictSame(
    items.filter((row: Answer) => row.outcome !== undefined),
    [],
    'no entry was refused when it was applied'
  )
})

t.test("a role's event that fits into no entry is refused, and the leader goes on", async t => {
  t.strictSame((await act('flood', 'flood', '1100000')).result, { code: 'HIVE_FACT_MALFORMED', changed: 'no' })
})

t.test('the values come back from a snapshot', async t => {
  const { client, dataDir } = site.a
  const { appliedIndex } = await client.status()
  await Promise.all(Array.from({ length: 2_000 }, () => client.log.append({ type: 'filler', payload: 1 })))
  await until('a snapshot', async () => (await client.status()).snapshotIndex > appliedIndex)
  await site.a.restart()
  t.strictSame(await changedValues('a'), [])
  t.notMatch(readFileSync(join(dataDir, 'agent.log'), 'utf8'), /state is rebuilt|cannot be saved/)
})

t.test('the values come back from a backup', async t => {
  const file = site.path('cluster.hivebak')
  await site.a.run('backup save', file)
  await site.a.kill()
  const { dataDir, address } = await site.add('n')
  const target = ['--data-dir', dataDir, '--name', 'n', '--listen', address]
  expectOk(await run(['backup', 'restore', file, ...target, '--reason', 'drill']))
  await site.node('n').start()
  t.strictSame(await changedValues('n'), [])
})
