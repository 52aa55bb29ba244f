/** `lab up --demo`: the roles that it enables, and the three commands that it suggests. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Role } from '@hivemind/api'
import { shellWord } from '@hivemind/base'
import { type Context, findAgent, socketAddr } from '@hivemind/command'
import { runningPid } from '@hivemind/command/local-agent'
import { choosePorts, type Lab, type LabAgent } from './lab-file.ts'
import { runCommand } from './start.ts'
import { askFirstAgent, pathSuggestion, type Suggestion, suggestionsText } from './status.ts'
import { TILL_ROLE } from './till-role.ts'

/** The code lies in a data directory, so that it is deleted with the lab. */
const codeFileOf = ({ dataDir }: LabAgent): string => join(dataDir, 'till.ts')

/** The agents without which the lab goes on. Commands use the first agent, so it is never among them. */
function expendableAgents({ agents }: Lab): readonly LabAgent[] {
  const hasSpareVoter = agents.filter(({ part }) => part === 'voter').length >= 3
  return agents.slice(1).filter(({ part }) => part === 'member' || hasSpareVoter)
}

const rolesOf = async (context: Context, lab: Lab): Promise<readonly Role[]> =>
  (await askFirstAgent(context, lab, async client => (await client.call('role-list')).items)) ?? []

/** A lab that continues keeps the roles that it has, with their settings. */
export async function enableDemoRoles(context: Context, lab: Lab): Promise<void> {
  const [first] = lab.agents
  if (first === undefined) return
  const onFirst = ['--data-dir', first.dataDir]
  const enabled = (await runCommand(context, ['role', 'list', ...onFirst])) as readonly Role[]
  const lacks = (role: string): boolean => !enabled.some(({ name }) => name === role)
  const enable = (...words: string[]): Promise<unknown> => runCommand(context, ['role', 'enable', ...words, ...onFirst])
  if (lacks('host')) await enable('host')
  if (lacks('dns')) {
    const [port] = await choosePorts(0, 1)
    await enable('dns', '--on', first.name, '--set', `listen=127.0.0.1:${port}`)
  }
  if (lacks('till')) {
    writeFileSync(codeFileOf(first), TILL_ROLE, { mode: 0o600 })
    const candidates = expendableAgents(lab).map(({ name }) => name)
    // Whoever can change this file can change the whole data directory, so a check of its folders would add nothing.
    await enable(
      codeFileOf(first),
      '--ignore-permissions',
      ...(candidates.length > 1 ? ['--on', candidates.join()] : [])
    )
  }
}

/** What runs in the lab now, and what to try with it. */
export async function demoText(context: Context, lab: Lab): Promise<string> {
  const [first] = lab.agents
  if (first === undefined) return ''
  const { env } = context.io
  const roles = await rolesOf(context, lab)
  const holder = roles.find(({ name }) => name === 'till')?.holding[0]?.name
  const byDefault = findAgent({ 'data-dir': undefined, addr: undefined }, env)
  // Without the option, a user who also has a real cluster would write to that one.
  const where = byDefault.addr === socketAddr(first.dataDir) ? '' : ` --data-dir ${shellWord(first.dataDir)}`
  return [
    `Roles: ${roles.map(holdersText).join('; ') || 'unknown'}`,
    `The till role adds up the orders in the log. Its code is in ${codeFileOf(first)}`,
    '',
    suggestionsText([
      ...pathSuggestion(env),
      [`hivemind log append --type till.ordered '{"cents":250}'${where}`, 'append an order'],
      ...crashSuggestion(lab, holder),
      [`hivemind till total${where}`, 'each order counts once']
    ])
  ].join('\n')
}

const holdersText = ({ name, holding }: Role): string =>
  `${name} on ${
    holding
      .filter(({ reachable }) => reachable)
      .map(one => one.name)
      .sort()
      .join(', ') || 'no node'
  }`

/** A second crash could cost the quorum, so a stopped agent is started first. */
function crashSuggestion(lab: Lab, holder: string | undefined): readonly Suggestion[] {
  const stopped = lab.agents.find(({ dataDir }) => runningPid(dataDir) === null)
  if (stopped !== undefined)
    return [[`hivemind agent start --data-dir ${shellWord(stopped.dataDir)}`, `start ${stopped.name} again`]]
  const victim = expendableAgents(lab).find(({ name }) => name === holder)
  if (victim === undefined) return []
  return [[`kill -9 $(cat ${shellWord(victim.dataDir)}/agent.pid)`, `kill ${victim.name}, which holds till`]]
}
