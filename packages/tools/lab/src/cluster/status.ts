/** Shows a lab: its agents, its status, and commands to try. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '@hivemind/api'
import { EXIT, type ExitCode, HivemindError, shellWord } from '@hivemind/base'
import { type Context, defaultLabDir, dial, socketAddr } from '@hivemind/command'
import { readStatus } from '@hivemind/command/health'
import { runningPid } from '@hivemind/command/local-agent'
import { type Result, renderTable, type Style } from '@hivemind/command/output'
import type { Lab } from './lab-file.ts'

const DEADLINE_MS = 2_000

/** The agents of a lab, and the status of its cluster. */
export async function showLab(context: Context, dir: string, lab: Lab): Promise<{ shown: Result; exit: ExitCode }> {
  const agents = lab.agents.map(agent => ({ ...agent, pid: runningPid(agent.dataDir) }))
  const status = await askFirstAgent(context, lab, client => readStatus({ client: async () => client }))
  const text = (style: Style): string =>
    [
      renderTable(
        {
          columns: [
            { title: 'AGENT' },
            { title: 'MEMBERSHIP' },
            { title: 'PROCESS' },
            { title: 'ADDRESS' },
            { title: 'DATA DIRECTORY' }
          ],
          rows: agents.map(({ name, part, pid, listen, dataDir }) => [
            name,
            part,
            pid === null ? { text: 'stopped', paint: 'red' } : { text: `pid ${pid}`, paint: 'green' },
            listen,
            dataDir
          ]),
          empty: 'no agents'
        },
        style
      ),
      '',
      status === null ? 'no agent answers' : status.shown.text(style)
    ].join('\n')
  const shown = {
    kind: 'Lab',
    item: { dir, whole: lab.whole, startedAt: lab.startedAt, agents, status: status?.shown.item ?? null },
    text
  }
  return { shown, exit: status?.exit ?? EXIT.unreachable }
}

/** @returns the answer of the first agent that gives one, or null */
export async function askFirstAgent<Answer>(
  context: Context,
  lab: Lab,
  ask: (client: Client) => Promise<Answer>
): Promise<Answer | null> {
  for (const { dataDir } of lab.agents) {
    if (runningPid(dataDir) === null) continue
    const client = await dial(socketAddr(dataDir), Math.min(DEADLINE_MS, context.globals.timeout))
    try {
      return await ask(client)
    } catch (error) {
      if (!(error instanceof HivemindError)) throw error
    } finally {
      client.close()
    }
  }
  return null
}

/** If npm has started this command, the folder in which it found it. The user's own PATH may lack that folder. */
function folderOfNpm(env: NodeJS.ProcessEnv): string | undefined {
  if (env['npm_execpath'] === undefined) return undefined
  const folders = env['PATH']?.split(':') ?? []
  return folders.find(folder => folder.endsWith('/node_modules/.bin') && existsSync(join(folder, 'hivemind')))
}

/** This program, as the user can type it in any directory. */
export const programIn = (env: NodeJS.ProcessEnv): string => shellWord(join(folderOfNpm(env) ?? '', 'hivemind'))

/** A command about the lab in this directory, ready to paste. */
export const labCommand = (verb: string, dir: string, env: NodeJS.ProcessEnv): string =>
  `${programIn(env)} lab ${verb}${dirOption(dir, env)}`

const dirOption = (dir: string, env: NodeJS.ProcessEnv): string =>
  dir === defaultLabDir(env) ? '' : ` --dir ${shellWord(dir)}`

/** The line after which `hivemind` and `hivemind-lite` work in another terminal, if one is needed. */
export function pathSuggestion(env: NodeJS.ProcessEnv): readonly Suggestion[] {
  const folder = folderOfNpm(env)
  return folder === undefined ? [] : [[`export PATH=${shellWord(folder)}:"$PATH"`, 'put the commands on the PATH']]
}

export type Suggestion = readonly [command: string, about: string]

/** Commands to try next, ready to paste. */
export function nextCommands(dir: string, lab: Lab, env: NodeJS.ProcessEnv): string {
  const dataDirs = lab.agents.map(({ dataDir }) => shellWord(dataDir))
  const [first, second = first, last = second] = [dataDirs[0], dataDirs[1], dataDirs.at(-1)]
  return suggestionsText([
    ...pathSuggestion(env),
    [`export HIVEMIND_DATA_DIR=${first}`, 'use the first agent'],
    ['hivemind status', 'show the cluster'],
    ['hivemind ui --write', 'see and change it in a browser'],
    [`hivemind log append --type hello '{"from":"me"}'`, 'write to the log'],
    [`hivemind log tail --data-dir ${last}`, 'read it on another node'],
    ['hivemind cp transfer', 'transfer leadership'],
    [`kill -9 $(cat ${first}/agent.pid)`, 'crash a node'],
    [`hivemind status --data-dir ${second}`, 'see how the others react'],
    [`hivemind agent start --data-dir ${first}`, 'start it again'],
    [`hivemind lab down${dirOption(dir, env)}`, 'stop the lab']
  ])
}

export function suggestionsText(rows: readonly Suggestion[]): string {
  const width = Math.max(...rows.map(([command]) => command.length)) + 2
  const lines = rows.map(([command, about]) => `  ${command.padEnd(width)}# ${about}`)
  return ['Try this in another terminal:', ...lines].join('\n')
}
