/**
 * Goal: the program accepts every command that a remedy can name, and the agent knows who may run it. Method: the
 * commands are taken from the syntax trees of the sources, so every branch of a remedy is reached without an example.
 */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { hivemind } from '@hivemind/base'
import { permissionOfLine, SHIPPED_ROLES } from '@hivemind/catalogue'
import ts from '@typescript/typescript6'
import t from 'tap'
import { firstWords } from '../../../packages/node/cli/src/program/catalogue.ts'
import { lineOf, source, walk } from '../../tidy/source.ts'
import { refusalOf } from './parser.ts'

const root = join(import.meta.dirname, '../../..')
const nodes: ts.Node[] = []
for (const path of globSync('packages/*/*/src/**/*.ts', { cwd: root })) {
  const file = source(path, readFileSync(join(root, path), 'utf8'))
  if (/hivemind`|\bstep\(|\bremedy\b/.test(file.text) && file.tree) walk(file.tree, node => nodes.push(node))
}

const placeOf = (node: ts.Node): string => `${node.getSourceFile().fileName}:${lineOf(node.getSourceFile(), node)}`

const commands = nodes
  .filter(ts.isTaggedTemplateExpression)
  .filter(({ tag }) => tag.getText() === 'hivemind')
  .map(({ template }) => {
    const parts = ts.isTemplateExpression(template)
      ? [template.head, ...template.templateSpans.map(({ literal }) => literal)]
      : [template]
    const words = hivemind(
      parts.map(({ text }) => text),
      ...parts.slice(1).map(() => 'VALUE')
    )
    return { words, label: `${placeOf(template)}: ${words.join(' ')}` }
  })

t.test('the program accepts every declared command', async t => {
  const refused: string[] = []
  for (const { words, label } of commands) {
    // This placeholder stands for options that the user chooses, and is no operand.
    const refusal = await refusalOf(
      words.slice(1).filter(word => word !== 'OPTIONS'),
      true
    )
    if (refusal !== null) refused.push(`${label}: ${refusal}`)
  }
  t.ok(commands.length > 100, 'the commands are found')
  t.strictSame(refused, [])
})

t.test('the table of scripts/docs/code/permission-table.ts says who may run each of them', async t => {
  t.strictSame(
    commands.filter(({ words }) => permissionOfLine(words) === undefined).map(({ label }) => label),
    []
  )
})

t.test('no step has a command of ours as plain text', async t => {
  const command = new RegExp(`\\bhivemind (${firstWords().join('|')})\\b`)
  const isStep = (node: ts.Node): boolean => ts.isCallExpression(node) && node.expression.getText() === 'step'
  const texts = nodes.filter(node => ts.isStringLiteral(node) || ts.isTemplateLiteralToken(node))
  t.strictSame(texts.filter(node => command.test(node.text) && ts.findAncestor(node, isStep)).map(placeOf), [])
})

t.test('no problem is made without a declaration', async t => {
  const undeclared = nodes.filter(ts.isObjectLiteralExpression).filter(({ properties }) => {
    const [type, remedy] = ['type', 'remedy'].map(field => properties.find(({ name }) => name?.getText() === field))
    // Schemas, and copies of a problem, name no type of their own.
    return remedy && type && ts.isPropertyAssignment(type) && ts.isStringLiteralLike(type.initializer)
  })
  t.strictSame(undeclared.map(placeOf), [])
})

t.test('every shipped role that reports problems exports their types', async t => {
  for (const { name, module } of SHIPPED_ROLES) {
    const { role, problemTypes } = await import(module)
    t.equal(problemTypes !== undefined, role.problems !== undefined, name)
  }
})
