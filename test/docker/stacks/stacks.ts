/** Five stacks of real programs. In each, the job `client` uses the others once, and prints what it gets. */
import { join } from 'node:path'
import type { ImageName } from '../../rig/fixtures/images/debian-images.ts'
import { until } from '../../rig/until.ts'
import type { Engine, Project } from '../engines/engine.ts'

export interface Stack {
  readonly name: string
  readonly images: readonly ImageName[]
  /** Parts of lines in its log. */
  readonly expected: readonly string[]
}

export const POSTGRES: Stack = { name: 'postgres', images: ['postgres'], expected: ['(500 rows)', '500 are migrated'] }

export const STACKS: readonly Stack[] = [
  POSTGRES,
  { name: 'wordpress', images: ['mariadb', 'wordpress', 'nginx'], expected: ['Success!', '<title>Hello world!'] },
  { name: 'redis', images: ['redis'], expected: ['the square of 12 is 144'] },
  { name: 'nginx', images: ['nginx', 'perl'], expected: ['hello from the application', '"GET / HTTP/1.1" 200'] },
  { name: 'memory', images: ['perl'], expected: ['it holds 1073741824 bytes'] }
]

/** Each round has another name, and so empty volumes. */
export const projectOf = ({ name }: Stack, round: number): Project => ({
  name: `${name}-${round}`,
  file: join(import.meta.dirname, name, 'compose.yaml')
})

/** @throws unless the stack works at the first try */
export async function deployStack(engine: Engine, { expected }: Stack, project: Project): Promise<void> {
  const { code, stdout, stderr } = await engine.up(project)
  const client =
    code !== 0
      ? undefined
      : await until('the end of the client', async () =>
          (await engine.containers(project)).find(
            ({ service, exitCode }) => service === 'client' && exitCode !== undefined
          )
        )
  const log = (await engine.logs(project).catch((error: Error) => [error.message])).join('\n')
  if (client?.exitCode !== 0 || !expected.every(text => log.includes(text)))
    throw new Error(`${project.name} has failed:\n${stdout}${stderr}\n${log.slice(-6_000)}`)
}
