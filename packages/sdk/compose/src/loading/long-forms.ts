/**
 * Rewrites the short forms of one file as long ones, so that files can be merged, and makes its paths relative to the
 * project. What has a wrong type stays as it is: the compiler names it.
 */
import { isAbsolute, relative, resolve } from 'node:path'
import { splitAssignment } from '../syntax/env-file.ts'
import { parseMount } from '../syntax/short-forms.ts'
import { assignedTemplate } from '../syntax/template.ts'
import { childOf, isNull, listAt, type Mapping, mappingAt, type Scalar, scalarAt, type Tree } from '../yaml/tree.ts'
import type { Lookup, Sources } from './sources.ts'

export interface Scope {
  readonly sources: Sources
  readonly projectDirectory: string
  /** Where the relative paths of this file begin. */
  readonly directory: string
  readonly lookup: Lookup
}

type Rewrite = (tree: Tree, scope: Scope) => Tree

export const isRemote = (context: string): boolean => /^([a-z][a-z+-]*:\/\/|git@|github\.com\/)/.test(context)

const fieldsAt = (tree: Tree, fields: Readonly<Record<string, Scalar['value']>>): Mapping =>
  mappingAt(
    tree,
    Object.entries(fields).map(([key, value]) => [key, scalarAt(tree, value)])
  )

const inTurn =
  (...steps: readonly Rewrite[]): Rewrite =>
  (tree, scope) =>
    steps.reduce((value, step) => step(value, scope), tree)

const eachEntry =
  (rewriteOf: (key: string) => Rewrite | undefined): Rewrite =>
  (tree, scope) => {
    if (tree.kind !== 'mapping') return tree
    const entries = [...tree.entries].map(([key, child]) => {
      const rewritten = child.tag === '!reset' ? child : (rewriteOf(key)?.(child, scope) ?? child)
      return [key, child.tag === undefined ? rewritten : { ...rewritten, tag: child.tag }] as const
    })
    return { ...tree, entries: new Map(entries) }
  }

const fields = (table: Readonly<Record<string, Rewrite>>): Rewrite =>
  eachEntry(key => (Object.hasOwn(table, key) ? table[key] : undefined))

const eachItem =
  (rewrite: Rewrite): Rewrite =>
  (tree, scope) =>
    tree.kind === 'list' ? { ...tree, items: tree.items.map(item => rewrite(item, scope)) } : tree

const asList: Rewrite = tree => (tree.kind === 'scalar' && !isNull(tree) ? listAt(tree, [tree]) : tree)

/** A text stands for a mapping with one key. */
const asField =
  (key: string): Rewrite =>
  tree =>
    tree.kind === 'scalar' && !isNull(tree) ? mappingAt(tree, [[key, tree]]) : tree

const listAsMapping =
  (entryOf: (item: Scalar) => readonly [string, Tree]): Rewrite =>
  (tree, { sources }) => {
    if (tree.kind !== 'list') return tree
    return mappingAt(
      tree,
      tree.items.flatMap(item => {
        if (item.kind === 'scalar' && !isNull(item)) return [entryOf(item)]
        sources.reject(
          item,
          'expected a string in this list; a string with ": " needs quotes, and a variable is NAME=VALUE'
        )
        return []
      })
    )
  }

const assignments = listAsMapping(item => {
  const [name, value = null] = splitAssignment(item.text)
  const template = value !== null && item.template && assignedTemplate(item.template, value)
  return [name, { ...scalarAt(item, value), ...(template && { template }) }]
})

/** A variable without a value gets the value from the user's shell or from `.env`. */
const variables = inTurn(
  assignments,
  eachEntry(name => (tree, { lookup, sources }) => {
    if (!isNull(tree)) return tree
    const value = lookup(name)
    const gaps = sources.variables.read(name, value)
    sources.spend(value?.length ?? 0, tree)
    if (value === undefined) return tree
    return {
      ...scalarAt(tree, value),
      gaps,
      template: [{ ...sources.variables.refer(name, value), operator: 'alone' }]
    }
  })
)

const path: Rewrite = (tree, { directory, projectDirectory }) => {
  if (tree.kind !== 'scalar' || isNull(tree) || directory === projectDirectory) return tree
  if (isAbsolute(tree.text) || tree.text.startsWith('~') || isRemote(tree.text)) return tree
  return scalarAt(tree, `./${relative(projectDirectory, resolve(directory, tree.text))}`)
}

const pathOrService: Rewrite = (tree, scope) =>
  tree.kind === 'scalar' && tree.text.startsWith('service:') ? tree : path(tree, scope)

const shortMount: Rewrite = (tree, { sources }) => {
  if (tree.kind !== 'scalar') return tree
  try {
    const { type, source, target, readOnly, options } = parseMount(tree.text)
    if (options.length > 0)
      sources.noteIgnored(tree, `the option ${options.join(', ').slice(0, 80)} of a mount is not used`)
    return fieldsAt(tree, { type, source, target, read_only: readOnly })
  } catch (error) {
    sources.reject(tree, (error as SyntaxError).message)
    return tree
  }
}

const bindSource: Rewrite = (tree, scope) => {
  const type = childOf(tree, 'type')
  return type?.kind === 'scalar' && type.text === 'bind' ? fields({ source: path })(tree, scope) : tree
}

/** In another folder, the default context is that folder. */
const withContext: Rewrite = (tree, { directory, projectDirectory }) =>
  tree.kind === 'mapping' && directory !== projectDirectory && !tree.entries.has('context')
    ? mappingAt(tree, [...tree.entries, ['context', scalarAt(tree, '.')]])
    : tree

const service = fields({
  build: inTurn(
    asField('context'),
    withContext,
    fields({
      context: path,
      args: variables,
      labels: assignments,
      additional_contexts: inTurn(
        assignments,
        eachEntry(() => pathOrService)
      )
    })
  ),
  environment: variables,
  env_file: inTurn(asList, eachItem(inTurn(asField('path'), fields({ path })))),
  depends_on: listAsMapping(item => [item.text, fieldsAt(item, { condition: 'service_started' })]),
  networks: listAsMapping(item => [item.text, scalarAt(item, null)]),
  volumes: eachItem(inTurn(shortMount, bindSource)),
  secrets: eachItem(asField('source')),
  configs: eachItem(asField('source')),
  extends: asField('service'),
  extra_hosts: listAsMapping(item => {
    const at = item.text.search(item.text.includes('=') ? /=/ : /:|$/)
    return [item.text.slice(0, at), scalarAt(item, item.text.slice(at + 1))]
  }),
  sysctls: assignments,
  tmpfs: asList
})

const contents = eachEntry(() => fields({ file: path }))

export const longForms = fields({
  services: eachEntry(() => service),
  secrets: contents,
  configs: contents,
  include: eachItem(inTurn(asField('path'), fields({ path: asList, env_file: asList })))
}) as (tree: Mapping, scope: Scope) => Mapping
