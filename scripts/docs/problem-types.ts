/**
 * Finds the types of problems in the sources of the agent and the shipped roles, so that neither the reference nor the
 * test of remedies can miss one. Pure.
 */
import ts from '@typescript/typescript6'

export const PROBLEMS_PAGE = 'docs/reference/problems.md'

/** Sources by their paths. */
type Texts = ReadonlyMap<string, string>

/** An object with `type` and one of these fields is a problem, or a part of one. */
const FIELDS = ['severity', 'cause', 'remedy']
/** These explain or pass on problems that others have found. */
const COPYING = /^packages\/(node\/agent\/src\/why\/|roles\/notifier\/src\/notices\.ts)/

/**
 * @returns each as `PACKAGE TYPE`, such as `nginx no-instance`; the SDK counts as `agent`
 * @throws for a problem whose type is computed, which it could not list
 */
export function problemTypes (texts: Texts): string[] {
  const found = [...texts].flatMap(([path, text]) => {
    const [isOurs, name = 'agent'] = /^packages\/(?:node\/agent|sdk\/role|roles\/([^/]+))\/src\//.exec(path) ?? []
    if (isOurs === undefined || !/\b(remedy|Problem|Finding)\b/.test(text) || COPYING.test(path)) return []
    return typesIn(ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true)).map(type => `${name} ${type}`)
  })
  return [...new Set(found)].sort()
}

function typesIn (file: ts.SourceFile): string[] {
  const nodes: ts.Node[] = [file]
  for (const node of nodes) node.forEachChild(child => { nodes.push(child) })
  return nodes.filter(ts.isObjectLiteralExpression).flatMap(({ properties }) => {
    const field = (wanted: string) => properties.find(({ name }) => name?.getText() === wanted)
    const type = field('type')
    if (type === undefined || !FIELDS.some(field)) return []
    const values = ts.isPropertyAssignment(type) ? [type.initializer] : argumentsFor(type, nodes)
    const isSchema = values.some(value => value.getText().startsWith('z.'))
    const isCopy = values.length === 0 && field('remedy') === undefined
    if (isSchema || isCopy) return []
    if (values.length > 0 && values.every(ts.isStringLiteral)) return values.map(({ text }) => text)
    throw new Error(`${file.fileName}: write the type of a problem as a string literal, not as "${type.getText()}"`)
  })
}

/** What a file passes to a function of the form `const found = (type, ...) => ({ type, ... })`. */
function argumentsFor (shorthand: ts.Node, nodes: readonly ts.Node[]): ts.Expression[] {
  const maker = ts.findAncestor(shorthand, ts.isArrowFunction)
  if (maker?.parameters[0]?.name.getText() !== 'type' || !ts.isVariableDeclaration(maker.parent)) return []
  const name = maker.parent.name.getText()
  return nodes.filter(ts.isCallExpression)
    .flatMap(call => call.expression.getText() === name ? call.arguments.slice(0, 1) : [])
}

/** The page has a section for each package, with a row for each of its types. @returns what is wrong with it */
export function checkProblemsPage (texts: Texts, page: string): string[] {
  const listed = page.split(/^## /m).flatMap(section => {
    const name = /^(?:hivemind-)?([\w-]+)/.exec(section)?.[1]
    return [...section.matchAll(/^\| `([\w-]+)` \|/gm)].map(([, type]) => `${name} ${type}`)
  })
  const types = problemTypes(texts)
  return [
    ...types.filter(type => !listed.includes(type)).map(type => `${PROBLEMS_PAGE} has no row for "${type}"`),
    ...listed.filter(type => !types.includes(type)).map(type => `${PROBLEMS_PAGE} lists "${type}", which is unknown`)
  ]
}
