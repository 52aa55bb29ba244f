/** Seeded properties of our own parsers: they read back what was written, and refuse all else with a reason. */
import { draw, prng, type RandomSource } from '@hivemind/base'
import { fillTemplate, splitWords } from '@hivemind/contracts'
import t from 'tap'
import { parseEnvFile } from '../src/syntax/env-file.ts'
import { parseMiB, parseMount, parsePorts, parseSeconds } from '../src/syntax/short-forms.ts'
import { interpolate, parseTemplate } from '../src/syntax/template.ts'
import { refusal } from './project.ts'

const SIGNS = [...'ab1 \n\t$$\'"\\{}:-#=/;ä[]']
const pick = <Item>(random: RandomSource, items: readonly Item[]): Item => items[draw(random, items.length)] as Item
const textOf = (random: RandomSource): string =>
  Array.from({ length: draw(random, 12) }, () => pick(random, SIGNS)).join('')
const variables = {
  lookup: () => undefined,
  onUnset() {},
  onRead() {},
  onEntry() {},
  file: '.env',
  isStored: () => false,
  refer: (name: string) => ({ name })
}

/** @param trial - returns what was read, and what was expected */
function property(title: string, trial: (random: RandomSource) => readonly [unknown, unknown], rounds = 1_000): void {
  t.test(title, async t => {
    const results = Array.from({ length: rounds }, (_, seed) => ({ seed, pair: trial({ prng: prng(seed) }) }))
    const wrong = results.find(({ pair: [read, expected] }) => JSON.stringify(read) !== JSON.stringify(expected))
    t.strictSame(wrong, undefined)
  })
}

property('a text with doubled dollar signs reads as itself, and a value is never expanded again', random => {
  const text = textOf(random)
  const value = textOf(random)
  return [interpolate(`${text.replaceAll('$', '$$$$')}\${A}`, { ...variables, lookup: () => value }), text + value]
})

const NAMES = ['A', 'B', 'C']

const drawTemplate = (random: RandomSource, depth: number): string =>
  Array.from({ length: draw(random, 4) }, () => {
    if (depth === 0 || draw(random, 2) === 0) return pick(random, ['.', '$$', '{}', `$${pick(random, NAMES)}`])
    return `\${${pick(random, NAMES)}${pick(random, ['-', ':-', '+', ':+', '?', ':?'])}${drawTemplate(random, depth - 1)}}`
  }).join('')

property('a template that is filled with stored values gives what the shell would give with them', random => {
  const drawValues = () => new Map(NAMES.map(name => [name, pick(random, [undefined, '', textOf(random)])]))
  const text = drawTemplate(random, 3)
  const local = drawValues()
  const stored = drawValues()
  const template = parseTemplate(text, name => {
    const value = local.get(name)
    return value === undefined ? { name } : { name, given: [value] }
  })
  const lookup = (name: string) => stored.get(name) ?? local.get(name)
  const [later, now]: [string[], string[]] = [[], []]
  return [
    [fillTemplate(template, { stored: name => stored.get(name), onUnset: name => later.push(name) }), later],
    [interpolate(text, { lookup, isStored: () => true, onUnset: name => now.push(name) }), now]
  ]
})

property('quoted words are split into those words', random => {
  const words = Array.from({ length: draw(random, 5) }, () => textOf(random))
  const quoted = words.map(word =>
    draw(random, 2) === 0 ? `'${word.replaceAll("'", "'\\''")}'` : `"${word.replace(/["\\]/g, '\\$&')}"`
  )
  return [splitWords(quoted.join(pick(random, [' ', ' \n\t']))), words]
})

property('quoted values of an env file read as they were written', random => {
  const values = [textOf(random), textOf(random)]
  const text = values.map((value, index) => `V${index}="${value.replace(/["\\$]/g, '\\$&')}" # why`).join('\n')
  return [[...parseEnvFile(text, variables).values()], values]
})

property('durations, sizes and ports read as their numbers', random => {
  const a = 1 + draw(random, 60_000)
  const b = draw(random, 30)
  const ports = parsePorts(`[::]:${a}-${a + b}:1-${1 + b}`)
  const read = [parseSeconds(`${a}m${b}s`), parseMiB(`${a}G`), ports.length, ports.at(-1)?.published]
  return [read, [a * 60 + b, a * 1_024, b + 1, a + b]]
})

property('any text is read, or refused with a reason', random => {
  const text = textOf(random)
  const parsers = [
    splitWords,
    parsePorts,
    parseMount,
    parseSeconds,
    parseMiB,
    () => interpolate(text, variables),
    () => parseEnvFile(text, variables)
  ]
  return [
    parsers.flatMap(parse => {
      try {
        parse(text)
        return []
      } catch (error) {
        return error instanceof SyntaxError || 'reasons' in (error as object) ? [] : [String(error)]
      }
    }),
    []
  ]
})

const KEYS = (
  'image build command environment env_file ports expose volumes tmpfs secrets configs healthcheck ' +
  'test deploy depends_on links networks devices extends extra_hosts x-hivemind route ' +
  'source target type file context args a __proto__'
).split(' ')
const SCALARS = [
  null,
  true,
  0,
  -1,
  1e99,
  '',
  'a',
  'bind',
  '.',
  '/',
  'compose.yaml/x:/y',
  'a:/b',
  '1:2',
  '\0',
  '$',
  'constructor'
]

function drawValue(random: RandomSource, depth: number): unknown {
  const form = depth === 0 ? 0 : draw(random, 3)
  const some = <Item>(make: () => Item): Item[] => Array.from({ length: draw(random, 4) }, make)
  if (form === 0) return pick(random, SCALARS)
  return form === 1
    ? some(() => drawValue(random, depth - 1))
    : Object.fromEntries(some(() => [pick(random, KEYS), drawValue(random, depth - 1)]))
}

property(
  'a file with values of any shape is read, or refused with its name',
  random => {
    const section = pick(random, ['volumes', 'secrets', 'configs', 'networks', 'include', 'name'])
    const file = {
      services: { a: { image: 'a', [pick(random, KEYS)]: drawValue(random, 3) } },
      ...(draw(random, 3) === 0 && { [section]: drawValue(random, 2) })
    }
    return [/^(compose\.yaml|$)/.test(refusal(JSON.stringify(file))), true]
  },
  600
)
