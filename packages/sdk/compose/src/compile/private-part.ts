/** What only the replicas of a service may read: its environment, and the contents of its secrets and configs. */
import { existsSync } from 'node:fs'
import { posix, resolve } from 'node:path'
import { decodeText } from '@hivemind/base'
import {
  APPLICATION_LIMITS,
  hasVariables,
  parseUsers,
  type ServiceDraft,
  type ServiceTemplates,
  serviceDraft,
  type Template
} from '@hivemind/contracts'
import type { Gaps } from '../loading/variable-uses.ts'
import { NEEDS_VALUE } from '../syntax/template.ts'
import { readBytes } from '../text-file.ts'
import type { ProjectContext } from './definitions.ts'
import { present, type Value } from './value.ts'

const STORE_ADVICE = '; plan and apply no longer need it after: hivemind app env set APP --file .env'

/** Docker reads a value without quotes as a number or a truth value, and prints that: `1.10` becomes `1.1`. */
function variableText(value: Value): string | undefined {
  const scalar = value.scalar()
  if (scalar === undefined || typeof scalar.value === 'string' || /^-?[1-9]\d*$/.test(scalar.text)) return scalar?.text
  const text = String(/^0[0-7]+$/.test(scalar.text) ? Number.parseInt(scalar.text, 8) : scalar.value)
  if (text !== scalar.text)
    value.note('YAML reformats this value, as it does with Docker; put it in quotes to keep it as written')
  return text
}

/** The variables of a mapping, sorted by name. Those without a value are left out. */
export function variablesOf(mapping: Value, earlier: ReadonlyMap<string, string> = new Map()): Record<string, string> {
  const values = new Map(earlier)
  for (const [name, value] of mapping.entries()) {
    const text = variableText(value)
    if (text === undefined) values.delete(name)
    else values.set(name, text)
    if (!value.isGiven) value.lacksAll(name)
  }
  return Object.fromEntries([...values].sort(([one], [other]) => (one < other ? -1 : 1)))
}

function entryTemplate(name: string, value: Value): Template {
  const text = variableText(value)
  return text === undefined ? [{ name, operator: 'alone' }] : (value.scalar()?.template ?? [text])
}

export interface Environment {
  readonly values: Record<string, string>
  readonly layers: ServiceTemplates['environment']
  /** Whether the stored variables stand in for a `.env` that the service requires. */
  readonly lacksDotEnv: boolean
}

export function compileEnvironment(service: Value, project: ProjectContext): Environment {
  const { sources, directory, lookup } = project
  const own = new Map(service.get('environment').entries())
  const values = new Map<string, string>()
  const gaps = new Map<string, Gaps>()
  const ownText = (name: string): string | undefined => {
    const { text, template } = own.get(name)?.scalar() ?? {}
    if (text !== undefined) sources.variables.define(name, text, [], template ?? [text])
    return text
  }
  const known = (name: string): string | undefined => lookup(name) ?? ownText(name) ?? values.get(name)
  const layers: Environment['layers'] = []
  let lacksDotEnv = false
  for (const item of service.get('env_file').items()) {
    const name = item.get('path').text() ?? item.reject('expected the path of a file')
    const [isRequired = true, isRaw] = [item.get('required').flag(), item.get('format').choice({ raw: true })]
    if (name === undefined) continue
    const path = resolve(directory, name)
    const isDotEnv = path === resolve(directory, '.env')
    const file = existsSync(path) ? sources.envFile(path, known, item.place, isRaw) : undefined
    const entries = Object.fromEntries([...(file?.templates ?? [])].filter(([key]) => !own.has(key)))
    layers.push({ entries, ...(isDotEnv && { isDotEnv }) })
    if (file !== undefined) {
      for (const pair of file.values) values.set(...pair)
      for (const [key, names] of file.gaps) if (file.values.has(key) || !values.has(key)) gaps.set(key, names)
      if (isDotEnv) for (const key of sources.stored) gaps.delete(key)
    } else if (isRequired && isDotEnv && sources.stored.size > 0) lacksDotEnv = true
    else if (isRequired) item.reject(`there is no file ${sources.shown(path)}${isDotEnv ? STORE_ADVICE : ''}`)
  }
  for (const [key, names] of gaps) if (!own.has(key)) service.get('environment').lacks(names, key)
  layers.push({ entries: Object.fromEntries([...own].map(([name, value]) => [name, entryTemplate(name, value)])) })
  return { values: variablesOf(service.get('environment'), values), layers, lacksDotEnv }
}

/** @returns the content of a secret or config, in Base64 */
function contentOf(definition: Value, { sources, directory, lookup }: ProjectContext): string | undefined {
  const keys = ['file', 'environment', ...(definition.pattern === 'configs.*' ? ['content'] : [])]
  const [key, second] = keys.filter(name => definition.get(name).isGiven)
  if (key === undefined || second !== undefined) return definition.reject(`expected one of ${keys.join(', ')}`)
  const value = definition.get(key)
  const text = value.text() ?? ''
  const path = resolve(directory, text)
  const given = key === 'environment' ? (lookup(text) ?? (sources.stored.has(text) ? '' : undefined)) : text
  if (given === undefined) return value.reject(`this variable ${NEEDS_VALUE}`)
  if (key === 'environment') value.lacks(sources.variables.read(text, given))
  const bytes = key === 'file' ? readBytes(path, APPLICATION_LIMITS.privateBytesMax) : Buffer.from(given)
  if (typeof bytes === 'string') return value.reject(`cannot read ${sources.shown(path)}: ${bytes}`)
  if (key === 'file') {
    value.uses(path)
    sources.privateFiles.add(path)
  }
  sources.spend(bytes.length, value.place)
  return bytes.toString('base64')
}

/** @returns undefined unless the content of a secret or config is made of variables */
function contentTemplate(definition: Value, { sources, lookup }: ProjectContext): Template | undefined {
  const name = definition.get('environment').text()
  if (name !== undefined) return [{ ...sources.variables.refer(name, lookup(name)), operator: '?' }]
  const template = definition.pattern === 'configs.*' ? definition.get('content').scalar()?.template : undefined
  return template !== undefined && hasVariables(template) ? template : undefined
}

/** YAML 1.2 would read `0440` as a decimal number. */
function modeOf(value: Value): number | undefined {
  const scalar = value.scalar()
  if (scalar === undefined) return undefined
  if (typeof scalar.value !== 'string' && !scalar.text.startsWith('0')) return value.number()
  const [, digits] = /^(?:0o)?([0-7]{1,4})$/.exec(scalar.text) ?? []
  return digits === undefined ? value.reject('expected a mode such as 0440') : Number.parseInt(digits, 8)
}

interface Grant {
  readonly item: Value
  readonly name: string
  readonly definition: Value
  readonly access: object
}

/** The secrets and configs of a service, by their path in the container. The last entry for a path counts. */
function grantsOf(service: Value, project: ProjectContext): ReadonlyMap<string, Grant> {
  const grants = new Map<string, Grant>()
  for (const [section, folder, prefix] of [
    ['secrets', '/run/secrets', ''],
    ['configs', '/', 'config.']
  ] as const) {
    for (const item of service.get(section).items()) {
      const source = item.get('source').text() ?? item.reject('expected a name under "source"')
      const definition = source === undefined ? undefined : project[section].use(source, item)
      const path = posix.resolve(folder, item.get('target').text() ?? source ?? '')
      const uid = item.get('uid').number()
      const gid = item.get('gid').number()
      const access = present({ mode: modeOf(item.get('mode')), uid, gid })
      if (definition === undefined) continue
      for (const key of ['file', 'environment', 'content']) grants.get(path)?.definition.get(key)
      grants.set(path, { item, name: `${prefix}${source}`, definition, access })
    }
  }
  return grants
}

export interface SecretFiles {
  readonly secrets: ServiceDraft['secrets']
  readonly contents: Record<string, string>
  readonly templates: ServiceTemplates['secrets']
  /** Configs that are plain files. They may be larger than a secret, so they are packed. */
  readonly plainFiles: Array<{ readonly file: Value; readonly path: string }>
}

export function compileSecrets(service: Value, project: ProjectContext): SecretFiles {
  const found: SecretFiles = { secrets: [], contents: {}, templates: {}, plainFiles: [] }
  for (const [path, { item, name, definition, access }] of grantsOf(service, project)) {
    const file = definition.get('file')
    if (definition.pattern === 'configs.*' && file.isGiven && Object.keys(access).length === 0) {
      found.plainFiles.push({ file, path })
      continue
    }
    const content = contentOf(definition, project)
    const [secret] = item.checked(serviceDraft.shape.secrets, [{ name, path, ...access }]) ?? []
    if (content === undefined || secret === undefined) continue
    if (Object.hasOwn(found.contents, name) && found.contents[name] !== content)
      item.reject(`a secret and a config both have the name ${name} here; rename one`)
    found.contents[name] = content
    found.secrets.push(secret)
    const template = contentTemplate(definition, project)
    if (template !== undefined) found.templates[name] = template
  }
  return found
}

/** Both are in Base64. Windows may have saved the file as UTF-16. @throws {SyntaxError} */
const plainUsers = (content: string): string =>
  Buffer.from(parseUsers(decodeText(Buffer.from(content, 'base64')))).toString('base64')

/**
 * Add the secret that `auth` names to those of a service, without mounting it. Only `false` means no password, because
 * a variable that is not set gives an empty name.
 *
 * @returns its name; empty for `false`
 */
export function compileUsers(auth: Value, found: SecretFiles, project: ProjectContext): string | undefined {
  const name = auth.text()
  if (name === undefined) return undefined
  if (name === 'false') return ''
  // The text is not quoted, because it may be a password.
  if (!project.secrets.has(name))
    return auth.reject('expected false, or the name of an entry under "secrets:" that contains htpasswd lines')
  const definition = project.secrets.use(name, auth)
  const content = definition && contentOf(definition, project)
  if (definition === undefined || content === undefined) return undefined
  const template = contentTemplate(definition, project)
  // A stored variable may replace the content, so the deployer checks that.
  if (template !== undefined) found.templates[name] = template
  const users = template !== undefined ? content : definition.get('file').attempt(() => plainUsers(content))
  found.contents[name] ??= users ?? ''
  return name
}
