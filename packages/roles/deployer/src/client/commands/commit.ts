/** Finds the commit and the repository of a project, for the history of its application. Runs git. */
import type { Environment } from '@hivemind/command'
import type { Project } from '@hivemind/compose'
import type { ProjectIdentity } from '@hivemind/contracts'
import { run } from '@hivemind/system'
import { sha256 } from '../../state/names.ts'

const STATUS = ['--no-optional-locks', 'status', '--porcelain=v2', '--branch', '--untracked-files=no']
const TIMEOUT_MS = 10_000

/** @returns its output; empty without git or a repository */
const git = async (words: readonly string[], cwd: string, env: Environment): Promise<string> =>
  await run('git', words, { cwd, env, timeoutMs: TIMEOUT_MS }).then(
    ({ stdout }) => stdout,
    () => ''
  )

/** @returns its first digits, with `-dirty` if tracked files have changed; undefined without git or a repository */
export async function findCommit(directory: string, env: Environment): Promise<string | undefined> {
  const stdout = await git(STATUS, directory, env)
  const [, commit] = /^# branch\.oid ([0-9a-f]{12})/m.exec(stdout) ?? []
  return commit !== undefined && /^[12u] /m.test(stdout) ? `${commit}-dirty` : commit
}

/** The owner and name at the end of a remote's URL. They are the same over ssh and HTTPS, and have no password. */
export const repositoryOf = (url: string): string =>
  url
    .trim()
    .replace(/^.*@/, '')
    .replace(/(\.git)?\/?$/, '')
    .split(/[:/]/)
    .slice(-2)
    .join('/')
    .toLowerCase()

export async function identifyProject(
  { directory, isNamedByFolder }: Project,
  env: Environment
): Promise<ProjectIdentity> {
  const repository = repositoryOf(await git(['config', '--get', 'remote.origin.url'], directory, env))
  const inGit = repository === '' ? [] : [`${repository} ${await git(['rev-parse', '--show-prefix'], directory, env)}`]
  return { places: [directory, ...inGit].map(place => sha256(place).slice(0, 12)), isNamedByFolder }
}
