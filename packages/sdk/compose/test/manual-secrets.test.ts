/** Goal: no Compose file or command of the manual and the examples is refused for a secret that it does not have. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { findSecrets, revealingKeys } from '@hivemind/contracts'
import t from 'tap'
import { parseDocument } from 'yaml'
import { read, refusal } from './project.ts'

const ROOT = join(import.meta.dirname, '../../../..')
const PAGES = globSync(['README.md', 'docs/**/*.md', 'examples/**/*.md'], { cwd: ROOT, exclude: ['**/node_modules'] })

const blocksOf = (language: string) =>
  PAGES.flatMap(page =>
    [
      ...readFileSync(join(ROOT, page), 'utf8').matchAll(new RegExp(`^\`\`\`${language}\\b.*\n([^]*?)^\`\`\``, 'gm'))
    ].map(([, text = '']) => ({ page, text }))
  )

function servicesIn(value: unknown): Array<Record<string, object>> {
  if (typeof value !== 'object' || value === null) return []
  const isService = ['image', 'build', 'command', 'entrypoint', 'healthcheck', 'x-hivemind'].some(key => key in value)
  return isService ? [value as Record<string, object>] : Object.values(value).flatMap(servicesIn)
}

/** Most blocks are only a part of a project, so each service is compiled with the keys that go into the log. */
function projectOf({ command, entrypoint, healthcheck, 'x-hivemind': own = {} }: Record<string, object>): string {
  const { route, port = 80, test } = own as Record<string, unknown>
  const routes = typeof route === 'string' && { 'x-hivemind': { route, port, test } }
  return JSON.stringify({ services: { web: { image: 'app', command, entrypoint, healthcheck, ...routes } } })
}

t.test('the services of Compose files reveal nothing', async t => {
  const services = blocksOf('yaml').flatMap(({ page, text }) =>
    servicesIn(parseDocument(text).toJS()).map(one => ({ page, one }))
  )
  t.ok(services.length >= 20)
  for (const { page, one } of services) {
    const file = projectOf(one)
    const environment = Object.fromEntries([...file.matchAll(/\$\{?(\w+)/g)].map(([, name]) => [name, 'hunter2']))
    t.equal(refusal(file, { environment }), '', page)
    const found = read(file, { environment }).services.flatMap(({ spec, revealed = [] }) => [
      ...revealed,
      ...revealingKeys(spec)
    ])
    t.strictSame(found, [], page)
  }
})

t.test('the commands that are checked, and the user data of guests, reveal nothing', async t => {
  const CHECKED = /hivemind (?:vm define|app run|route (?:add|change)|service register) (.*)/g
  const lines = blocksOf('sh').flatMap(({ text }) => [...text.replaceAll('\\\n', '').matchAll(CHECKED)])
  t.ok(lines.length >= 50)
  const wordsOf = (line: string): string[] =>
    [...line.matchAll(/"([^"]*)"|'([^']*)'|\S+/g)].map(([all, double, single]) => double ?? single ?? all)
  t.strictSame(
    lines.flatMap(([line, rest = '']) => (findSecrets(wordsOf(rest)).length > 0 ? line : [])),
    []
  )
  const userData = blocksOf('yaml').filter(({ text }) => text.startsWith('#cloud-config'))
  t.strictSame(
    userData.filter(({ text }) => findSecrets(text).length > 0),
    []
  )
})
