/**
 * Chooses the settings of a role process. Proposed ones are refused when this node cannot use them. A role that is
 * enabled with such settings keeps its last good ones, so that a mistake does not stop it on all nodes.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { ErrorDetails } from '@hivemind/base'
import { commandNameProblem } from '../definition/commands.ts'
import type { ConfigCheck, Role } from '../definition/definition.ts'
import { errorOf } from '../errors.ts'
import { missingPackages } from '../manifest/node-needs.ts'
import type { FromAgent } from '../protocol/messages.ts'
import { programmingErrorMessage } from '../source-location.ts'

type Begin = Pick<FromAgent & { readonly type: 'begin' }, 'self' | 'config' | 'proposed' | 'lastGood'>
type Settings = Readonly<Record<string, unknown>>

/** The settings to use, and why they are not the new ones. */
export type ChosenSettings =
  { readonly config: Settings; readonly unusable: ErrorDetails | null } | { readonly refusal: ErrorDetails }

export async function chooseSettings(
  role: Role,
  { self, config: raw, proposed, lastGood }: Begin
): Promise<ChosenSettings> {
  const taken = proposed === undefined ? null : commandNameProblem(role)
  if (taken !== null) return { refusal: errorOf('HIVE_ROLE_MANIFEST', taken) }
  const present = proposed?.present[role.manifest.name] ?? lastGood?.config ?? null
  const node = { self, runsHere: proposed?.runsHere ?? true, present }
  const wanted = await checkSettings(role, raw, { ...node, ...storedSettings(role, proposed) })
  if (wanted.problem === null) {
    return { config: { ...initialSettings(role, wanted.config, proposed), ...wanted.config }, unusable: null }
  }
  if (proposed !== undefined) return { refusal: wanted.problem }
  if (lastGood !== undefined) {
    const before = await checkSettings(role, lastGood.config, { self, runsHere: true, present: null })
    if (before.problem === null) return { config: before.config, unusable: wanted.problem }
  }
  // With no usable settings to fall back to, the role tries the new ones, and retries after each failure.
  return wanted.config === null ? { refusal: wanted.problem } : { config: wanted.config, unusable: null }
}

function storedSettings(role: Role, proposed: Begin['proposed']): Pick<ConfigCheck<unknown>, 'stored'> {
  if (proposed?.enabled === undefined) return {}
  const raw = proposed.enabled[role.manifest.name]
  const read = raw === undefined ? null : role.readConfig(raw)
  return { stored: read === null || 'refusal' in read ? null : read.config }
}

/**
 * The settings from `initialConfig`. A role that is already enabled gets only the names that it has, so that repeating
 * the command changes nothing.
 */
function initialSettings(role: Role, config: Settings, proposed: Begin['proposed']): Settings {
  if (proposed?.enabled === undefined || role.initialConfig === undefined) return {}
  const before = proposed.enabled[role.manifest.name]
  return Object.fromEntries(
    Object.entries(role.initialConfig(config)).filter(([name]) => before === undefined || name in before)
  )
}

/** Resolves when the new settings can be used instead of the last good ones. */
export async function waitUntilUsable(role: Role, { self, config, lastGood }: Begin, present: Settings): Promise<void> {
  let problem: ErrorDetails | null
  do {
    await sleep(lastGood?.checkAgainMs)
    problem = (await checkSettings(role, config, { self, runsHere: true, present })).problem
  } while (problem !== null)
}

type Checked =
  | { readonly config: Settings; readonly problem: null }
  /** `config` is null when not even the schema accepts them. */
  | { readonly config: Settings | null; readonly problem: ErrorDetails }

async function checkSettings(role: Role, raw: unknown, node: ConfigCheck<unknown>): Promise<Checked> {
  const read = role.readConfig(raw)
  if ('refusal' in read) return { config: null, problem: read.refusal }
  const { config } = read
  const reason = (await role.checkConfig?.(config, node).catch(programmingErrorMessage)) ?? null
  if (reason === null) return { config, problem: null }
  const {
    manifest: { name }
  } = role
  const where = node.runsHere ? ` on ${node.self.name}` : ''
  const missing = node.runsHere ? missingPackages(role.systemPackages) : []
  const advice = missing.length === 0 ? '' : `; this node lacks system packages: apt-get install ${missing.join(' ')}`
  return { config, problem: errorOf('HIVE_ROLE_CONFIG', `${name}${where}: ${reason}`.slice(0, 1_000) + advice) }
}
