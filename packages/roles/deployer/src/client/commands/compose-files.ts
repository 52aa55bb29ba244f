/**
 * Finds and reads the Compose files that a command line names, and has `hivemind app check`, which does nothing else.
 * The reader and its YAML library are loaded only when they are used.
 */
import { existsSync, readdirSync, statSync } from 'node:fs'
import { EXIT } from '@hivemind/base'
import { type Context, defineCommand, type OptionTable, usageError, type Values } from '@hivemind/command'
import { isConfiguration } from '@hivemind/command/configuration'
import { readText } from '@hivemind/command/input'
import { renderTable, type Style } from '@hivemind/command/output'
import type { Build, OpenedProject, Project, ProjectService } from '@hivemind/compose'
import { exposuresOf, needsAdmin } from '@hivemind/contracts'
import { fetchStoredNames } from '../cluster/stored-variables.ts'

export const composeOptions = {
  file: {
    kind: 'text',
    short: 'f',
    value: 'FILE',
    repeats: true,
    about:
      'Compose file, or - for stdin; later ones override earlier ones. By default compose.yaml and its override file.'
  },
  name: {
    kind: 'text',
    short: 'p',
    value: 'NAME',
    about: 'Name of the application; by default the project name in the file, or the name of its folder.'
  },
  'env-file': { kind: 'text', value: 'FILE', repeats: true, about: 'Env file to use instead of .env.' },
  profile: { kind: 'text', value: 'NAME', repeats: true, about: 'Also run the services of this profile.' },
  'allow-outside': {
    kind: 'flag',
    about: 'Let plan and apply use files outside the Git repository or folder of the Compose file.'
  }
} as const satisfies OptionTable

/** @throws {HivemindError} HIVE_FILE_REFUSED */
async function openComposeProject(
  { io }: Pick<Context, 'io'>,
  options: Values<typeof composeOptions>
): Promise<OpenedProject> {
  const { openProject } = await import('@hivemind/compose')
  return openProject({
    directory: process.cwd(),
    files: options.file,
    name: options.name,
    envFiles: options['env-file'],
    profiles: options.profile,
    isConfined: !options['allow-outside'],
    environment: io.env
  })
}

/** Read a project that may rely on the variables which the cluster stores for it. */
export async function readComposeProject(context: Context, options: Values<typeof composeOptions>): Promise<Project> {
  const { name, compile } = await openComposeProject(context, options)
  return compile(await fetchStoredNames(context, name))
}

const DEFAULT_FILES = ['hivemind.yaml', 'hivemind.yml']
const COMPOSE_FILE = /^(docker-)?compose\.ya?ml$/
const COMPOSE_OPTIONS = [
  'name',
  'env-file',
  'profile',
  'allow-outside',
  'canary',
  'shadow',
  'expires',
  'pull',
  'builder',
  'agree-terms',
  'detach',
  'empty',
  'take-from',
  'no-start'
]

export const pruneOption = {
  kind: 'flag',
  about: 'For a cluster configuration: remove objects that the same source created but no longer lists.'
} as const

/** Only regular files are examined: reading a pipe would consume the text before the Compose reader gets it. */
function hasConfiguration(path: string): boolean {
  try {
    return path !== '-' && statSync(path).isFile() && isConfiguration(readText(path))
  } catch {
    return false
  } // The reader says why.
}

/** @returns the files of a configuration; null if they are Compose files. @throws {HivemindError} HIVE_CLI_USAGE */
export function findConfiguration(
  options: Readonly<Record<string, unknown>> & { readonly file: readonly string[] | undefined; readonly prune: boolean }
): readonly string[] | null {
  const { file: given, prune } = options
  const files = given ?? DEFAULT_FILES.filter(name => existsSync(name)).slice(0, 1)
  if (prune && files.length === 0)
    throw usageError(`--prune needs a configuration: there is no ${DEFAULT_FILES[0]} here`)
  if (!prune) {
    if (!files.some(hasConfiguration)) return null
    if (given === undefined && readdirSync('.').some(name => COMPOSE_FILE.test(name))) return null
  }
  const stray = COMPOSE_OPTIONS.find(name => options[name] !== undefined && options[name] !== false)
  if (stray !== undefined) throw usageError(`--${stray} is for Compose files, and ${files[0]} is a configuration`)
  return files
}

export const appCheck = defineCommand({
  name: 'app check',
  about: 'Validate Compose files as "hivemind apply" does, without a cluster.',
  details:
    'It builds and pulls nothing. It shows the services, and a note for each key that does not work as with ' +
    'Docker. Anything unsupported is listed with its file and line, and the exit code is 2. Values of the ' +
    'environment and of secrets are not shown.',
  examples: ['hivemind app check', 'hivemind app check -f compose.yaml -f production.yaml -o json'],
  operands: [],
  options: composeOptions,
  needsNoAgent: true,
  async run({ options }, context) {
    // Files outside the project only get a note, because this command sends them nowhere.
    const project = (await openComposeProject(context, { ...options, 'allow-outside': true })).compile([])
    const { formatNotes } = await import('@hivemind/compose')
    const { name, files, notes, services } = project
    context.output.show({
      kind: 'ApplicationCheck',
      item: { name, files, services: services.map(publicPart), exposed: exposuresOf(services), notes },
      text: style =>
        [
          servicesText(project, style),
          '',
          ...formatNotes(notes),
          `${name} is valid${services.some(({ spec }) => needsAdmin(spec)) ? ', and needs an admin' : ''}`
        ].join('\n')
    })
    return EXIT.ok
  }
})

/** The output may end in the log of a pipeline, so it has only the names of variables. */
const publicPart = ({ name, image, pack, spec, private: { environment } }: ProjectService): object => ({
  name,
  image: image.kind === 'build' ? publicBuild(image) : image,
  pack,
  spec,
  environment: Object.keys(environment)
})

const publicBuild = ({ args, secrets, caches, bases, ...build }: Build): object => ({
  ...build,
  args: Object.keys(args),
  ...(secrets && { secrets: Object.keys(secrets) }),
  // The fields of a cache may have a password.
  ...(caches && { caches: caches.map(({ direction, fields }) => ({ direction, type: fields['type'] })) }),
  ...(bases && { bases: bases.map(({ name, service }) => ({ name, service })) })
})

const servicesText = ({ services }: Project, style: Style): string =>
  renderTable(
    {
      columns: ['SERVICE', 'IMAGE', 'REPLICAS', 'VOLUMES', 'EXPOSED'].map(title => ({ title })),
      rows: services.map(service => {
        const {
          name,
          image,
          spec: { job, replicas, volumes }
        } = service
        return [
          name,
          image.kind === 'pull' ? image.reference : 'build',
          job ? 'job' : replicas,
          volumes.map(volume => volume.name).join(', ') || '-',
          exposuresOf([service])
            .map(({ at, to }) => `${at} (${to})`)
            .join(', ') || '-'
        ]
      }),
      empty: ''
    },
    style
  )
