/**
 * Goal: nothing that the manual, the examples or the shipped roles give to a role is mistaken for a secret. Method: the
 * values are read from the pages and the catalogue, without an agent.
 */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { findSecrets } from '@hivemind/base'
import { SHIPPED_ROLES } from '@hivemind/catalogue'
import t from 'tap'
import { parse } from 'yaml'

const ROOT = join(import.meta.dirname, '../..')
const PAGES = globSync(['README.md', 'docs/**/*.md', 'examples/**/*.{md,sh,yaml}'], {
  cwd: ROOT,
  exclude: ['**/node_modules']
}).map(page => ({ page, text: readFileSync(join(ROOT, page), 'utf8') }))

const OPTION = /\s(--set|--config|--input|-i|--reason)[ =]((?:'[^']*'|"[^"]*"|[^\s'"`])+)/g

function parsed(text: string): unknown {
  try {
    return parse(text, { logLevel: 'error' })
  } catch {
    return text
  }
}

function givenBy(option: string, written: string): unknown {
  const word = written.replace(/'([^']*)'|"([^"]*)"/g, '$1$2')
  const [name = '', ...value] = word.split('=')
  return option === '--set' ? { [name]: parsed(value.join('=')) } : option === '--reason' ? word : parsed(word)
}

t.test('the commands of the manual and the examples have no secrets', t => {
  const given = PAGES.flatMap(({ page, text }) =>
    Array.from(text.matchAll(OPTION), ([, option = '', word = '']) => ({ page, value: givenBy(option, word) }))
  )
  t.ok(given.length > 100)
  t.strictSame(
    given.filter(({ value }) => findSecrets(value).length > 0),
    []
  )
  t.end()
})

t.test('the roles and cron jobs in their configuration files have no secrets', t => {
  const sections = PAGES.flatMap(({ page, text }) =>
    (page.endsWith('.yaml') ? [text] : Array.from(text.matchAll(/^```yaml.*\n([^`]*)/gm), ([, block = '']) => block))
      .map(block => Object(parsed(block)))
      .flatMap(({ roles, cron }) => [roles, cron].filter(Boolean))
  )
  t.ok(sections.length > 0)
  t.strictSame(findSecrets(sections), [])
  t.end()
})

t.test('no setting of a shipped role is taken for a secret, by its name, default or documented values', t => {
  const settings = SHIPPED_ROLES.flatMap(role => role.settings).flatMap(({ name, type, about, default: json }) => {
    const quoted = Array.from(`${type} ${about}`.matchAll(/`([^`]+)`/g), ([, value]) => value)
    const values = [type.includes('number') ? 100 : 'word', JSON.parse(json ?? 'null'), ...quoted]
    return values.map(value => name.split('.').reduceRight((inner, key) => ({ [key]: inner }), value))
  })
  t.ok(settings.length > 100)
  t.strictSame(
    settings.filter(setting => findSecrets(setting).length > 0),
    []
  )
  t.end()
})
