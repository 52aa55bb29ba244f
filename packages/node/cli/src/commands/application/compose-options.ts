/** The options that name the Compose files of an application. The reader and its YAML library load only when used. */
import type { Context, OptionTable, Values } from '@hivemind/command'
import type { Project } from '@hivemind/compose'

export const composeOptions = {
  'file': {
    kind: 'text', short: 'f', value: 'FILE', repeats: true,
    about: 'Compose file, or - for stdin; later ones override earlier ones. By default compose.yaml and its override file.'
  },
  'name': {
    kind: 'text', short: 'p', value: 'NAME', about: 'Name of the application; by default that in the file, or of its folder.'
  },
  'env-file': { kind: 'text', value: 'FILE', repeats: true, about: 'File with variables, instead of .env.' },
  'profile': { kind: 'text', value: 'NAME', repeats: true, about: 'Also run the services of this profile.' },
  'allow-outside': {
    kind: 'flag', about: 'Let plan and apply use files outside the Git repository or folder of the Compose file.'
  }
} as const satisfies OptionTable

/** @throws {HivemindError} HIVE_FILE_REFUSED */
export async function readComposeProject (
  { io }: Pick<Context, 'io'>, options: Values<typeof composeOptions>
): Promise<Project> {
  const { readProject } = await import('@hivemind/compose')
  return readProject({
    directory: process.cwd(), files: options.file, name: options.name, envFiles: options['env-file'],
    profiles: options.profile, isConfined: !options['allow-outside'], environment: io.env
  })
}
