/** Goal: a Compose file cannot send files from outside its project to a cluster, unless the user allows that. */
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { type ReadOptions, readProject } from '../src/index.ts'
import { notesOf, web } from './project.ts'

function reader(t: Test, text: string, beside: object = {}) {
  const home = t.testdir({
    work: {
      ...beside,
      keys: { key: 'A=1', Dockerfile: '', 'base.yaml': 'services: { base: { image: a } }' },
      shop: { 'compose.yaml': text, Dockerfile: '', link: t.fixture('symlink', '../keys') }
    },
    '.git': {}
  })
  const directory = join(home, 'work', 'shop')
  symlinkSync('link/../keys/key', join(directory, 'detour'))
  return (options: Partial<ReadOptions> = {}) =>
    readProject({ directory, environment: { HOME: home }, isConfined: true, ...options })
}

const SECRET = 'secrets: { a: { file: ../keys/key } }'
const MOUNT = web('volumes: [../keys:/keys:ro]')

for (const [what, text] of Object.entries({
  'a mount': MOUNT,
  'a link': web('volumes: [./link/key:/key:ro]'),
  'a config': web('configs: [a]', 'configs: { a: { file: ../keys/key } }'),
  'a secret': web('secrets: [a]', SECRET),
  variables: web('env_file: link/key'),
  'a link through a link': web('env_file: detour'),
  'a base': web('extends: { file: ../keys/base.yaml, service: base }'),
  'a context': web('build: { context: ../keys, dockerfile: ../shop/Dockerfile }'),
  'a Dockerfile': web('build: { dockerfile: ../keys/Dockerfile }'),
  'another context': web('build: { additional_contexts: [a=../keys] }'),
  'a secret of a build': web('build: { secrets: [a] }', SECRET)
})) {
  t.test(`${what} from outside is refused, or gets a note`, async t => {
    const read = reader(t, text)
    t.throws(() => read(), /compose.yaml:\d+: .*keys\S* is outside the project.*--allow-outside/)
    t.match(notesOf(read({ isConfined: false })), /is outside the project/)
  })
}

t.test('the whole Git repository is the project', async t => {
  t.equal(reader(t, MOUNT, { '.git': {} })().services[0]?.pack.length, 1)
})

t.test('a file that the user names may be anywhere', async t => {
  t.equal(reader(t, web(''))({ envFiles: ['../keys/key'] }).services.length, 1)
})
