/** Finds the commit of a project, for the history of its application. Runs git. */
import type { Environment } from '@hivemind/command'
import { run } from '@hivemind/system'

const STATUS = ['--no-optional-locks', 'status', '--porcelain=v2', '--branch', '--untracked-files=no']
const TIMEOUT_MS = 10_000

/** @returns its first digits, with `-dirty` if tracked files have changed; undefined without git or a repository */
export async function findCommit (directory: string, env: Environment): Promise<string | undefined> {
  const { stdout } = await run('git', STATUS, { cwd: directory, env, timeoutMs: TIMEOUT_MS })
    .catch(() => ({ stdout: '' }))
  const [, commit] = /^# branch\.oid ([0-9a-f]{12})/m.exec(stdout) ?? []
  return commit !== undefined && /^[12u] /m.test(stdout) ? `${commit}-dirty` : commit
}
