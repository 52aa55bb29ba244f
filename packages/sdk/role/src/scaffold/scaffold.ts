/** The files of a new role: working code, tests, and a README. It has a kind and a consumer. */

/**
 * @param sdk - path of the packed SDK in the directory of the role
 * @returns the content of each file, by its path in that directory
 */
export function scaffold(name: string, sdk: string): Readonly<Record<string, string>> {
  return {
    'package.json': packageJson(name, sdk),
    'tsconfig.json': TSCONFIG,
    '.gitignore': 'node_modules\n',
    'index.ts': indexTs(name),
    'announcements.ts': announcementsTs(name),
    'problem-types.ts': problemTypesTs(name),
    'index.test.ts': testTs(name),
    'require-tests.js': REQUIRE_TESTS,
    'README.md': readme(name)
  }
}

const TEST_SCRIPT =
  'node --test --test-reporter=spec --test-reporter-destination=stdout ' +
  '--test-reporter=./require-tests.js --test-reporter-destination=stderr'

/** It is JavaScript, because it must also run on a Node that finds no tests in TypeScript. */
const REQUIRE_TESTS = `/** Makes npm test fail if no test ran, which node --test would count as a success. */
import { resolve } from 'node:path'

export default async function* requireTests(events) {
  let hasRun = false
  for await (const { type, data } of events) {
    if (type === 'test:fail') hasRun ||= !data.todo
    if (type !== 'test:pass' || data.skip || data.todo || data.details.type === 'suite') continue
    hasRun ||= resolve(data.name) !== data.file // Node reports a file without tests as a test.
  }
  if (hasRun) return
  process.exitCode = 1
  yield \`No test ran. Tests are in files named *.test.ts and need Node 26; this is Node \${process.versions.node}.\\n\`
}
`

/** All packages are only for development: the agent provides the SDK and zod. */
const packageJson = (name: string, sdk: string): string =>
  `${JSON.stringify(
    {
      name: `hivemind-role-${name}`,
      version: '1.0.0',
      type: 'module',
      private: true,
      exports: './index.ts',
      scripts: { test: TEST_SCRIPT, types: 'tsc' },
      engines: { node: '>=26' },
      devDependencies: {
        '@hivemind/role': `file:${sdk}`,
        '@types/node': '^26.0.0',
        typescript: '^7.1.0',
        zod: '^4.5.0'
      }
    },
    null,
    2
  )}\n`

const TSCONFIG = `${JSON.stringify(
  {
    compilerOptions: {
      target: 'esnext',
      module: 'nodenext',
      strict: true,
      noEmit: true,
      allowImportingTsExtensions: true,
      erasableSyntaxOnly: true,
      skipLibCheck: true,
      types: ['node']
    }
  },
  null,
  2
)}\n`

const indexTs = (name: string): string => `/** Keeps one file in a directory for each resource of kind "${name}". */
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises'
import { defineKind, defineRole } from '@hivemind/role'
import * as z from 'zod'
import { ANNOUNCED, announcements } from './announcements.ts'
import { noPort } from './problem-types.ts'

// The cluster refuses resources that do not fit. A field that you add later needs a default, or is optional.
export const KIND = defineKind('${name}', { port: z.int().min(1).max(65535).optional() })

export const role = defineRole({
  name: '${name}',
  version: '1.0.0',
  holders: 'every', // or 'one', or a number: the cluster chooses them
  endsChildren: true, // programs that it starts end with it, unless they are detached
  degraded: 'continue', // keep working without a quorum
  stallMs: 120_000, // restart it if reconcile hangs for so long; long work calls context.progress()
  kinds: [KIND],
  events: [ANNOUNCED], // the cluster refuses payloads that do not fit
  watches: { resources: [KIND] },
  consumes: { announcements },
  config: z.object({ directory: z.string().default('files') }),
  samples: [{ state: {}, events: [{ type: ANNOUNCED.type, payload: { text: 'hello' } }] }], // for role test

  // Select what matters. reconcile is called when the result changes.
  select: ({ resources }) => resources.map(({ name, definition }) => ({ name, definition })),

  // Make the files match. It may be called again at any time, so it must be idempotent.
  async reconcile(wanted, { config, signal, report }) {
    await mkdir(config.directory, { recursive: true })
    for (const name of await readdir(config.directory))
      if (!wanted.some(one => \`\${one.name}.json\` === name)) await rm(\`\${config.directory}/\${name}\`)
    for (const { name, definition } of wanted)
      await writeFile(\`\${config.directory}/\${name}.json\`, JSON.stringify(definition), { signal })
    report(\`\${wanted.length} files\`)
  },

  // What is wrong now, for hivemind problems, alerts and the console.
  problems: ({ view }) => view.filter(({ definition }) => definition.port === undefined).map(noPort),
  actions: {
    count: {
      about: 'counts its files', // for tasks: hivemind task run ${name} count
      input: z.object({}),
      needs: 'operator', // or 'admin', if it runs a program or reads a path that the caller names
      run: async (_, { config }) => ({ files: (await readdir(config.directory)).length })
    }
  }
})
`

const announcementsTs = (name: string): string => `/** A consumer: it keeps the latest announcement in a file. */
import { writeFile } from 'node:fs/promises'
import { type Consumer, defineEvent } from '@hivemind/role'
import * as z from 'zod'

export const ANNOUNCED = defineEvent('${name}.announced', { text: z.string() })

export const announcements: Consumer<{ directory: string }, [typeof ANNOUNCED]> = {
  events: [ANNOUNCED],
  // Events come in the order of the log, and may come again after a crash, so this must be idempotent.
  async apply(batch, { config, signal }) {
    for (const { payload } of batch) await writeFile(\`\${config.directory}.txt\`, payload.text, { signal })
  }
}
`

const problemTypesTs = (name: string): string => `/** The types of problems that the role reports. */
import { defineProblem, hivemind, problemFactory, step } from '@hivemind/role'

const problem = problemFactory({
  'no-port': defineProblem({
    about: ['${name}'], // the kinds of its objects
    severity: 'info', // or 'warning' if users will be affected, and 'critical' if they are
    meaning: 'A resource names no port.',
    cause: ({ name }: { name: string }) => \`\${name} has no port\`,
    remedy: ({ name }) => [step('Give it one: ', hivemind\`resource change ${name}/\${name} -d {"port":80}\`)]
  })
})

export const noPort = ({ name }: { name: string }) => problem('no-port', \`${name}/\${name}\`, { name })
`

const testTs = (name: string): string => `import assert from 'node:assert/strict'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import type { InputOf } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import { KIND, role } from './index.ts'

const one = (name: string, definition: InputOf<typeof KIND>) => ({
  id: \`R-\${name}\`,
  kind: KIND.name,
  name,
  definition,
  tags: {},
  parent: '',
  keys: [],
  version: 1
})

async function start(t: TestContext) {
  const folder = await mkdtemp(join(tmpdir(), '${name}-'))
  const directory = join(folder, 'files')
  const cluster = harness(role, { config: { directory } })
  t.after(async () => {
    await cluster.stop()
    await rm(folder, { recursive: true })
  })
  return { cluster: cluster.grant(), directory }
}

test('it keeps one file for each resource, and reports a missing port', async t => {
  const { cluster, directory } = await start(t)
  await cluster.apply({ resources: [one('a', { port: 80 }), one('b', {})] }).settled()
  assert.deepEqual((await readdir(directory)).sort(), ['a.json', 'b.json'])
  const causes = (await cluster.problems()).map(({ cause }) => cause)
  assert.deepEqual(causes, ['b has no port'])
  await cluster.apply({ resources: [one('b', {})] }).settled()
  assert.deepEqual(await readdir(directory), ['b.json'])
})

test('it keeps the latest announcement, also when the events come again', async t => {
  const { cluster, directory } = await start(t)
  for (const text of ['first', 'second']) cluster.append('${name}.announced', { text })
  await cluster.deliver()
  await cluster.restart().deliver()
  assert.equal(await readFile(\`\${directory}.txt\`, 'utf8'), 'second')
})
`

const readme = (name: string): string => `# ${name}

**Name.** ${name}: keeps one file for each resource of kind \`${name}\`.

**Settings.** \`directory\`: where the files are. A relative path starts at the role's own directory on the node.

**View.** Names and definitions of the resources.

**Files.** \`*.json\` in the directory. All other files there are deleted.

**Events.** \`${name}.announced\`, with a \`text\`. The latest one is kept in \`DIRECTORY.txt\`.

**Problems.** \`no-port\`: a resource names no port.

**Failure.** It is retried with pauses of up to ten seconds. Without a quorum the files stay as they are.

**Development.** \`npm install\` gives editors the types; the SDK is in \`sdk/\`.
After an upgrade of hivemind, replace it by that of a new scaffold.

\`\`\`sh
npm install
npm test
npm run types
\`\`\`

**Examples.**

\`\`\`sh
hivemind role test .
hivemind role enable .
hivemind resource create ${name} first -d '{"port":80}'
hivemind log append --type ${name}.announced '{"text":"hello"}'
hivemind role show ${name}
hivemind task run ${name} count
\`\`\`
`
