/**
 * Makes the files of packages/sdk/catalogue/src/generated. Loads every role that a package `role-*` exports: the main
 * one as `.`, its companion as `./NAME`. Those named `./lab-*` belong to a demo, and are left out. Also lists the
 * clients of the roles for the command line.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ShippedRole } from '@hivemind/catalogue'
import * as contracts from '@hivemind/contracts'
import { permissionOf, type Role } from '@hivemind/role'
import { propertiesOf } from '../schema-properties.ts'

const CATALOGUE = 'packages/sdk/catalogue/src/generated'
/** The part of the catalogue that the leader needs. Its package depends on no other but `base`. */
const PROTECTIONS = 'packages/core/control/src/generated/shipped-protections.ts'
const CLIENTS = 'packages/node/cli/src/generated'
const MADE_BY = '// Made by `npm run docs -- --fix` from the code of the roles; edit there.\n'
const HEADER = `${MADE_BY}import type { ShippedRole } from '../shipped-role.ts'\n`

const camelCase = (name: string): string => name.replace(/-(.)/g, (_, first: string) => first.toUpperCase())

const readManifest = (folder: string): { readonly name: string; readonly exports: object } =>
  JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))

export async function readShippedRoles(root: string): Promise<readonly ShippedRole[]> {
  const folders = readdirSync(join(root, 'packages/roles')).sort()
  return (await Promise.all(folders.map(async folder => await rolesOf(join(root, 'packages/roles', folder))))).flat()
}

interface RoleModule extends Pick<ShippedRole, 'monitoring' | 'optionalEvents'> {
  readonly role?: Role
  readonly kinds?: readonly object[]
}

async function rolesOf(folder: string): Promise<readonly ShippedRole[]> {
  const { name, exports } = readManifest(folder)
  const modules = Object.keys(exports)
    .filter(path => !/^\.\/lab-|client$/.test(path))
    .map(path => name + path.slice(1))
  const loaded = await Promise.all(modules.map(async module => ({ module, ...((await import(module)) as RoleModule) })))
  const [main, companion] = loaded.flatMap(({ module, role, kinds = [], monitoring, optionalEvents }) =>
    role === undefined
      ? []
      : [
          {
            ...entryOf(module, role, [...Object.values(contracts), ...kinds]),
            ...(monitoring && { monitoring }),
            ...(optionalEvents && { optionalEvents })
          }
        ]
  )
  if (main === undefined) throw new Error(`${name} exports no "role"`)
  return companion === undefined ? [main] : [{ ...main, companion: companion.name }, companion]
}

const jsonSchemaOf = (schema: Role['configSchema']): object | undefined =>
  schema?.toJSONSchema({ io: 'input', unrepresentable: 'any' })

/**
 * The schemas in the log have no descriptions. These come from the contracts, or from the `kinds` that a role exports.
 */
function describedSchema(kind: string, declared: readonly unknown[]): object | undefined {
  const found = declared.find(
    (one): one is contracts.Kind =>
      (one as contracts.Kind).name === kind &&
      (one as contracts.Kind).schema !== undefined &&
      !('encode' in (one as object))
  )
  return jsonSchemaOf(found?.schema)
}

/** The values that the log accepts, with the descriptions of the contract. */
function fieldsOf(kind: string, schema: object, declared: readonly unknown[]): ReturnType<typeof propertiesOf> {
  const described = propertiesOf(describedSchema(kind, declared) ?? {})
  return propertiesOf(schema).map(field => ({
    ...field,
    about: described.find(({ name }) => name === field.name)?.about ?? field.about
  }))
}

function entryOf(
  module: string,
  { manifest, asks, commands = [], systemPackages = {}, configSchema }: Role,
  declared: readonly unknown[]
): ShippedRole {
  const { name, about, holders, publishes: topics, secrets, kinds } = manifest
  return {
    name,
    about,
    module,
    holders,
    systemPackages: Object.keys(systemPackages),
    topics,
    secrets,
    settings: propertiesOf(jsonSchemaOf(configSchema) ?? {}),
    kinds: kinds.map(({ kind, schema }) => ({ name: kind, fields: fieldsOf(kind, schema, declared) })),
    protects: manifest.protects ?? { reserved: [], privileged: [], admin: [] },
    // A name with a dot is that of a received broadcast, which no caller can send.
    asks: Object.entries(asks)
      .filter(([name]) => !name.startsWith('.'))
      .map(([name, ask]) => ({
        name,
        reads: ask.reads,
        ...(ask.fromLog && { fromLog: true }),
        permission: permissionOf(ask)
      })),
    actions: manifest.actions.map(({ name, needs }) => ({ name, needs })),
    commands: commands as ShippedRole['commands']
  }
}

/** The text of each file by its path. Each command and setting has a line, so that a change is easy to see. */
export function catalogueFiles(roles: readonly ShippedRole[]): Map<string, string> {
  const variable = ({ name }: ShippedRole): string => camelCase(name)
  const json = (value: unknown): string =>
    Array.isArray(value) && typeof value[0] === 'object'
      ? `[\n${value.map(item => `    ${JSON.stringify(item)}`).join(',\n')}\n  ]`
      : JSON.stringify(value)
  const fileOf = (role: ShippedRole): string =>
    `${HEADER}\nexport const ${variable(role)}: ShippedRole = {\n` +
    `${Object.entries(role)
      .map(([name, value]) => `  ${name}: ${json(value)}`)
      .join(',\n')}\n}\n`
  const imports = roles.map(role => `import { ${variable(role)} } from './${role.name}.ts'\n`).join('')
  const list = `export const SHIPPED_ROLES: readonly ShippedRole[] = [${roles.map(variable).join(', ')}]\n`
  return new Map([
    ...roles.map(role => [`${CATALOGUE}/${role.name}.ts`, fileOf(role)] as const),
    [`${CATALOGUE}/roles.ts`, `${HEADER}${imports}\n${list}`],
    [PROTECTIONS, protectionsFile(roles)]
  ])
}

/** The lists through which `hivemind` and `hivemind-lite` find the clients of roles. No client is loaded for this. */
export function clientFiles(root: string): Map<string, string> {
  const clients = clientsAt(root, 'client')
  const queries = clientsAt(root, 'lite-client')
  return new Map([
    [
      `${CLIENTS}/role-clients.ts`,
      `${MADE_BY}import { RoleClients } from '@hivemind/command/clients'\n${clients.imports}\n` +
        `export const ROLE_CLIENTS = new RoleClients([${clients.names}])\n`
    ],
    [
      `${CLIENTS}/lite-queries.ts`,
      `${MADE_BY}import type { LiteQuery } from '@hivemind/command/clients'\n${queries.imports}\n` +
        `export const LITE_QUERIES: readonly LiteQuery[] = [${queries.names}]\n`
    ]
  ])
}

/** The code that imports `client` from each package of roles that has this entry point, and the imported names. */
function clientsAt(root: string, entry: string): { readonly imports: string; readonly names: string } {
  const folders = readdirSync(join(root, 'packages/roles'))
    .sort()
    .filter(folder => `./${entry}` in readManifest(join(root, 'packages/roles', folder)).exports)
  const importOf = (folder: string): string =>
    `import { client as ${camelCase(folder)} } from '@hivemind/role-${folder}/${entry}'\n`
  return { imports: folders.map(importOf).join(''), names: folders.map(camelCase).join(', ') }
}

/**
 * The protected kinds of all roles, the names by which a source can refer to their code, and the owners of their
 * events. `secrets` is left out, because it holds only for the role that declares it.
 */
function protectionsFile(roles: readonly ShippedRole[]): string {
  const lines = (['reserved', 'privileged', 'admin', 'data', 'managed'] as const).map(
    level => `  ${level}: ${JSON.stringify(roles.flatMap(({ protects }) => protects[level] ?? []).sort())}`
  )
  const packages = roles.flatMap(({ name, module }) => [name, module])
  const owners = roles.flatMap(({ name, optionalEvents }) => optionalEvents?.types.map(type => [type, name]) ?? [])
  return (
    `${MADE_BY}import type { Protections } from '../entries/protections.ts'\n\n` +
    `export const SHIPPED_PROTECTIONS: Protections = {\n${lines.join(',\n')}\n}\n\n` +
    `export const SHIPPED_PACKAGES: readonly string[] = ${JSON.stringify(packages)}\n\n` +
    `export const SHIPPED_EVENT_OWNERS: ReadonlyMap<string, string> = new Map(${JSON.stringify(owners)})\n`
  )
}
