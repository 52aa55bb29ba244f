/** The interfaces of a checkout that can be read without a cluster: help texts, OpenAPI and exports. */
import { readFileSync, realpathSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import type { openapi } from '@hivemind/api/openapi'
import type * as Cli from '@hivemind/cli'
import ts from '@typescript/typescript6'

/** The packages that users install for their own programs. */
const PUBLISHED = ['api', 'role']

export const packageIn = (checkout: string, name: string): string =>
  realpathSync(join(checkout, 'node_modules/@hivemind', name))

const resolveIn = (checkout: string, module: string): string =>
  createRequire(join(checkout, 'package.json')).resolve(module)

/** The help of the program, of each noun and of each command, and the completion script of each shell. */
export async function helpTexts(checkout: string): Promise<string> {
  const { cliPage, run } = (await import(resolveIn(checkout, '@hivemind/cli'))) as typeof Cli
  const commands = (await cliPage()).match(/(?<=^#+ hivemind ).*/gm) ?? []
  const topics = new Set(commands.flatMap(command => [command.replace(/ .*/, ''), command]))
  const lines = [
    '--help',
    'help --all',
    'help -o json',
    ...[...topics].map(topic => `${topic} --help`),
    ...['bash', 'zsh', 'fish'].map(shell => `completion ${shell}`)
  ]
  let text = ''
  const output = {
    write: (part: string): void => {
      text += part
    }
  }
  // Without a home directory, the commands find no agent of this machine.
  const io = { stdout: output, stderr: output, stdin: new PassThrough(), env: { HOME: '/nonexistent' } }
  for (const line of lines) {
    output.write(`$ hivemind ${line}\n`)
    output.write(`exit ${await run(line.split(' '), { ...io, stop: new AbortController().signal })}\n\n`)
  }
  return text
}

export async function openapiDocument(checkout: string): Promise<string> {
  const module = (await import(resolveIn(checkout, '@hivemind/api/openapi'))) as { readonly openapi: typeof openapi }
  return `${JSON.stringify(module.openapi('VERSION'), null, 2)}\n`
}

/** A line for each value and type that an entry point exports, with the members of interfaces and classes. */
export function exportedNames(checkout: string): string {
  const modules = PUBLISHED.flatMap(name => {
    const manifest = readFileSync(join(packageIn(checkout, name), 'package.json'), 'utf8')
    return Object.keys((JSON.parse(manifest) as { exports: object }).exports).map(
      subpath => `@hivemind/${name}${subpath.slice(1)}`
    )
  })
  const program = ts.createProgram(
    modules.map(module => resolveIn(checkout, module)),
    {
      module: ts.ModuleKind.NodeNext,
      customConditions: ['hivemind-src']
    }
  )
  const checker = program.getTypeChecker()
  return modules
    .flatMap(module => {
      const file = program.getSourceFile(resolveIn(checkout, module))
      const symbol = file === undefined ? undefined : checker.getSymbolAtLocation(file)
      const exported = symbol === undefined ? [] : checker.getExportsOfModule(symbol)
      return [`${module}\n`, ...exported.map(one => `${[module, one.name, ...membersOf(checker, one)].join(' ')}\n`)]
    })
    .sort()
    .join('')
}

function membersOf(checker: ts.TypeChecker, symbol: ts.Symbol): string[] {
  const type = checker.getDeclaredTypeOfSymbol(symbol)
  const names = (type.flags & ts.TypeFlags.Object) === 0 ? [] : type.getProperties().map(({ name }) => name)
  return names.filter(name => /^[a-z]/i.test(name)).sort()
}
