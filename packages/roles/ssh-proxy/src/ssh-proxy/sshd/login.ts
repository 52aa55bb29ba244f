/** Prepares the accounts and the PAM service for logins: either one shared account, or an account for each user. */
import { run } from '@hivemind/system'
import type { Config } from '../config.ts'
import { loginOf, SSHD } from '../config-check.ts'
import { FILES } from '../sessions.ts'
import { explainsRefusals, removePamService, writePamService } from '../system-accounts/pam.ts'
import { type SyncedAccounts, syncAccounts } from '../system-accounts/passwd-sync.ts'
import type { Login } from './files.ts'


/** Who may log in; `names` is null for everybody. */
export interface PreparedAccounts extends Pick<SyncedAccounts, 'problem'> {
  readonly names: SyncedAccounts['names'] | null
}

/** Create and remove accounts. A problem is returned, since it must not keep the role from withdrawing access. */
export async function prepareAccounts (
  users: readonly string[], { accounts }: Pick<Config, 'accounts'>
): Promise<PreparedAccounts> {
  const synced = accounts === 'shared' ? null : await syncAccounts(users)
  try {
    if (synced === null) await removeAccounts()
    else writePamService()
    return synced ?? { names: null, problem: '' }
  } catch (error) { return { names: synced?.names ?? null, problem: (error as Error).message } }
}

/** Remove the accounts of users, and their PAM service. */
export async function removeAccounts (): Promise<void> {
  const { problem } = await syncAccounts([])
  if (problem !== '') throw new Error(`cannot remove the accounts of users: ${problem}`)
  await removePamService()
}

export class Logins {
  #hasPamSetting: boolean | null = null

  /** A shared account needs PAM only to explain refusals, and does without where the role cannot write its rules. */
  async prepare (config: Pick<Config, 'accounts' | 'login'>): Promise<Login> {
    const account = config.accounts === 'shared' ? loginOf(config) : null
    if (account !== null && !writeSharedService()) return { account, pam: null, explains: false }
    const service = account === null ? FILES.sshd : FILES.sharedSshd
    this.#hasPamSetting ??= await hasPamSetting()
    return { account, pam: { service, hasSetting: this.#hasPamSetting }, explains: explainsRefusals(service) }
  }
}

function writeSharedService (): boolean {
  if (process.getuid?.() !== 0) return false
  try {
    writePamService(FILES.sharedSshd)
    return true
  } catch { return false }
}

async function hasPamSetting (): Promise<boolean> {
  // Older versions of OpenSSH do not know `-V`, but print their version with the error.
  const output = await run(SSHD, ['-V']).catch((error: { readonly stderr: string }) => error)
  const [, major = 0, minor = 0] = /OpenSSH_(\d+)\.(\d+)/.exec(output.stderr) ?? []
  return Number(major) * 100 + Number(minor) >= 908
}
