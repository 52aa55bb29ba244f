/**
 * Checks of `hivemind doctor --production`: whether backups are enabled, and each volume has a schedule. A backup that
 * is set up and fails is a problem instead, which `doctor` always lists.
 */
import type { Client } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import type { DoctorExtension } from '@hivemind/command/clients'
import type { CheckRow } from '@hivemind/command/health'
import { BACKUP_ROLE, type BackupCoverage, DEPLOYER } from '@hivemind/contracts'
import { problem } from '../monitoring/problem-types.ts'
import { GAPS_ASK, lacksGapsAsk } from './coverage.ts'

const NAMES_SHOWN = 8

interface Volume {
  readonly name: string
  readonly application?: string
  readonly backup?: unknown
}
interface Application {
  readonly app: string
  readonly expires: string
  readonly state: string
}

export const doctor: DoctorExtension = {
  async productionChecks(enabled, client) {
    const roles = enabled.map(({ name }) => name)
    return [
      roles.includes(BACKUP_ROLE) ? ['backups', 'ok', 'enabled'] : notEnabledRow(),
      ...(roles.includes('placement') ? [await volumesRow(client, roles)] : [])
    ]
  }
}

function notEnabledRow(): CheckRow {
  const { steps } = problem('backups-stopped', `role/${BACKUP_ROLE}`, { lacks: 'repository' })
  return ['backups', 'warning', 'not enabled, so there is no repository', steps]
}

async function listOf<Item>(client: Client, name: string, ask: string): Promise<readonly Item[]> {
  return (await client.call('role-look', { params: { name, ask }, query: {} })).item.answer as unknown as Item[]
}

/** The applications whose volumes all have a schedule, or need none. */
async function coveredApplications(client: Client): Promise<readonly string[]> {
  try {
    const { item } = await client.call('role-look', { params: { name: DEPLOYER, ask: GAPS_ASK }, query: {} })
    const { hasRepository, applications } = item.answer as unknown as BackupCoverage
    return hasRepository ? applications.flatMap(({ app, problem }) => (problem === undefined ? app : [])) : []
  } catch (error) {
    if (lacksGapsAsk(error)) return []
    throw error
  }
}

/** A preview cannot have backups, and neither can the copy that `backup verify` is still removing. */
async function volumesRow(client: Client, roles: readonly string[]): Promise<CheckRow> {
  try {
    const applications = roles.includes(DEPLOYER) ? await listOf<Application>(client, DEPLOYER, 'app-list') : []
    const exempt = applications
      .filter(({ expires, state }) => expires !== '' || state === 'removing')
      .map(({ app }) => app)
      .concat(applications.length === 0 ? [] : await coveredApplications(client))
    const names = (await listOf<Volume>(client, 'placement', 'volume-list'))
      .filter(({ backup, application = '' }) => backup === undefined && !exempt.includes(application))
      .map(({ name }) => name)
    if (names.length === 0) return ['volumes', 'ok', 'each has a backup schedule']
    const more = names.length > NAMES_SHOWN ? ` and ${names.length - NAMES_SHOWN} more` : ''
    return [
      'volumes',
      'warning',
      `without a backup: ${names.slice(0, NAMES_SHOWN).join(', ')}${more}`,
      'Give each one "x-hivemind: { backup: hourly }" in its Compose file, or: hivemind volume define NAME --backup hourly'
    ]
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    return ['volumes', 'warning', `unknown: ${error.message}`, error.hint]
  }
}
