/** Goal: a build gets its secrets, caches and bases, and a limit says what to write instead. */
import t from 'tap'
import type { Build, Project } from '../src/index.ts'
import { notesOf, read, refusal, web } from './project.ts'

const build = (keys: string): string => `build: { dockerfile_inline: FROM scratch, ${keys} }`
const buildIn = ({ services }: Project): Build => services[0]?.image as Build

t.test('the variable of a secret comes from the shell or from .env, and must be set', async t => {
  const file = web(build('secrets: [npm]'), 'secrets: { npm: { environment: TOKEN } }')
  const files = { 'compose.yaml': file, '.env': 'TOKEN=saved' }
  t.strictSame(buildIn(read(files)).secrets, { npm: 'saved' })
  t.strictSame(buildIn(read(files, { environment: { TOKEN: '' } })).secrets, { npm: '' })
  t.match(refusal(file), /set TOKEN in your shell or in .env/)
})

t.test('a cache is an image or a list of fields, and its folder is in the project', async t => {
  const project = read(web(build('cache_from: [a/b:c], cache_to: ["type=local,dest=new/cache"]')), { isConfined: true })
  t.strictSame(buildIn(project).caches, [
    { direction: 'from', fields: { type: 'registry', ref: 'a/b:c' } },
    { direction: 'to', fields: { type: 'local', dest: `${project.directory}/new/cache` } }
  ])
  for (const field of ['dest=../new/cache', 'DEST=..', '"dest=.."', 'dest']) {
    const project = read(web(build(`cache_to: ['type=local,${field}']`)), { isConfined: true })
    t.strictSame([buildIn(project).caches, /cache_to: not used/.test(notesOf(project))], [undefined, true], field)
  }
})

t.test('a context may be the build of a service that does not run, also in an included file', async t => {
  const file = web(build('additional_contexts: [a=service:base]'), `  base: { profiles: [x], ${build('target: b')} }`)
  const { bases } = buildIn(read({ 'compose.yaml': 'include: [lib/compose.yaml]', 'lib/compose.yaml': file }))
  t.strictSame(
    bases?.map(({ name, service, build }) => [name, service, build.target]),
    [['a', 'base', 'b']]
  )
})

t.test('what cannot be done is refused with advice', async t => {
  for (const [keys, expected] of [
    [build('additional_contexts: [a=service:web, b=service:web]'), /form a cycle/],
    [build('additional_contexts: [a=service:absent]'), /write docker-image:/],
    [build('pull: true, additional_contexts: [a=service:web]'), /move "pull: true"/],
    ['volumes_from: [db]', /write "volumes: \[data:\/PATH\]" in both/],
    ['ports: ["9000-9100:9000-9100"]', /101 ports.*"network_mode: host"/]
  ] as const)
    t.match(refusal(web(keys)), expected)
})
