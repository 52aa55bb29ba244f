/** Reports the redirect loop that `lua/redirect_loop.lua` has seen, until its proxy is trusted. */
import { containsRange, parseRange } from '@hivemind/contracts'
import type { Problem } from '@hivemind/role'
import { askNginx } from '../control/client.ts'
import { problem } from '../problem-types/index.ts'

interface Loop {
  readonly host: string
  readonly proxy: string
}

export const redirectLoopProblem = (loop: Loop): Problem => problem('redirect-loop', 'role/nginx', loop)

export async function redirectLoopProblems(trusted: readonly string[]): Promise<readonly Problem[]> {
  const answer = await askNginx('GET', '/redirect-loop').catch(() => null)
  const loop = answer?.status === 200 ? (JSON.parse(answer.text) as Loop | null) : null
  if (loop === null || trusted.some(network => containsRange(parseRange(network), parseRange(loop.proxy)))) return []
  return [redirectLoopProblem(loop)]
}
