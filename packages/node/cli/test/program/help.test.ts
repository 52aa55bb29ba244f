import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { commandNames, firstWords, loadAll } from '../../src/program/catalogue.ts'
import { commands } from '../../src/program/client-commands.ts'
import { NOUNS, SECTIONS } from '../../src/program/menu.ts'
import { ran, ranLite } from '../running.ts'

t.test('the help of every command shows usage, options and examples', async t => {
  for (const command of await loadAll()) {
    const { exit, out, err } = await ran([...command.name.split(' '), '--help'])
    t.equal(exit, 0, command.name)
    t.equal(err, '')
    t.ok(out.startsWith(`hivemind ${command.name}`), command.name)
    t.match(out, command.about.slice(0, 40))
    t.ok(
      command.examples.length > 0 && command.examples.every(example => out.includes(example)),
      `${command.name} shows its examples`
    )
    for (const option of Object.keys(command.options)) t.match(out, `--${option}`)
  }
})

t.test('every command has its own name in the table and in its examples', async t => {
  for (const [name, load] of Object.entries(commands)) {
    const command = await load()
    t.equal(command.name, name)
    t.ok(
      command.examples.every(example => example.includes(`hivemind ${name}`)),
      name
    )
  }
})

t.test('each command in a remedy of a shipped role exists, and can be copied', async t => {
  const all = await loadAll()
  for (const file of globSync(join(import.meta.dirname, '../../../../roles/*/src/**/problems.ts'))) {
    const source = readFileSync(file, 'utf8')
      .replace(/\$\{[^}]*\}/g, 'x')
      .replace(/^\s*(\/?\*|\/\/).*/gm, '')
    for (const [text] of source.matchAll(/(?<=hivemind )[^`')\n]+/g)) {
      const { name = '', options = {}, operands = [] } = all.find(one => `${text} `.startsWith(`${one.name} `)) ?? {}
      const words = text.slice(name.length).split(' ').slice(1)
      t.ok(name !== '' && !/[.,;]( |$)/.test(text), text)
      t.same(
        words.filter(word => word.startsWith('--') && !(word.slice(2) in options)),
        [],
        `options of ${text}`
      )
      t.ok(operands.length === 0 || words.length > 0, `operands of ${text}`)
    }
  }
})

t.test('no option shadows a global one, except --output with more formats', async t => {
  const { globalOptions } = await import('@hivemind/command')
  const letters = Object.values(globalOptions).flatMap(row => ('short' in row ? [row.short as string] : []))
  for (const { name, options } of await loadAll()) {
    for (const [option, row] of Object.entries(options)) {
      if (option === 'output') {
        const { choices, short } = globalOptions.output
        t.ok(
          choices.every(form => row.choices?.includes(form)),
          `${name} knows every form of output`
        )
        t.equal(row.short, short)
        continue
      }
      t.notOk(option in globalOptions, `${name} --${option}`)
      if (row.short !== undefined) t.notOk(letters.includes(row.short), `${name} -${row.short}`)
    }
  }
})

t.test('a noun without a verb shows its commands', async t => {
  for (const group of Object.keys(NOUNS)) {
    const { exit, out } = await ran([group])
    t.equal(exit, 0)
    t.match(out, `hivemind ${group} <command>`)
  }
})

t.test('every noun has a description, and every first word is in one section', async t => {
  t.same(
    Object.keys(NOUNS).sort(),
    firstWords()
      .filter(word => !Object.hasOwn(commands, word))
      .sort()
  )
  t.same(
    SECTIONS.flatMap(({ main, more }) => [...main, ...more]),
    firstWords()
  )
})

t.test('the overview names every first word within 45 lines', async t => {
  for (const words of [[], ['help'], ['--help'], ['-h']]) {
    const { exit, out } = await ran(words)
    t.equal(exit, 0)
    t.ok(out.trimEnd().split('\n').length < 45, 'one line is left for the commands of a team')
    for (const word of firstWords()) t.match(out, new RegExp(`^ {2}${word} |[:, ] ${word}(,|$)`, 'm'))
  }
})

t.test('the overview gives init, join and log a line each, and names hivemind-lite', async t => {
  const { out } = await ran(['--help'])
  t.same(out.match(/(?<=^ {2})(init|join|log)(?= )/gm), ['log', 'init', 'join'])
  t.match(out, /^"hivemind-lite" /m)
})

t.test('help --all shows every command', async t => {
  const { out } = await ran(['help', '--all'])
  for (const name of commandNames()) t.match(out, `\n  ${name}`)
  t.match(out, /Exit codes:/)
})

t.test('a noun lists its commands in the order of use, whether the client or a role runs them', async t => {
  const verbs = (await ran(['route'])).out.match(/(?<=^ {2})[a-z-]+/gm) ?? []
  t.same([...verbs.slice(0, 3), verbs.at(-1)], ['list', 'show', 'add', 'remove'])
})

t.test('a superseded command is not listed, and its help names its successor', async t => {
  t.notMatch((await ran(['scale'])).out, /^ {2}status /m)
  t.match((await ran(['scale', 'status', '--help'])).out, 'hivemind pool list')
})

t.test('help --json prints all commands as data', async t => {
  const { items } = JSON.parse((await ran(['help', '--json'])).out)
  t.strictSame(
    items.map((item: { name: string }) => item.name),
    commandNames()
  )
  t.match(
    items.find((item: { name: string }) => item.name === 'join'),
    { usage: 'hivemind join <PEER>... [options]', options: { token: { kind: 'text' } } }
  )
})

t.test('hivemind-lite has help', async t => {
  const { exit, out } = await ranLite(['--help'])
  t.equal(exit, 0)
  for (const word of ['status', 'nodes', 'log', 'health', 'who-leads', 'version']) t.match(out, word)
})

t.test('--version shows the version', async t => {
  t.match((await ran(['--version'])).out, /^hivemind \d+\.\d+\.\d+\n$/)
})
