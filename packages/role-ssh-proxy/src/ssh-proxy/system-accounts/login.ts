/** How users log in on this node: all as one account, or each as one that the role creates for him. */

import { run } from '@hivemind/system'
import type { Config } from '../config.ts'
import { loginOf, SSHD } from '../config-check.ts'
import type { Login } from '../sshd-files.ts'
import { PAM_SERVICE, removePamService, writePamService } from './pam.ts'
import { type SyncedAccounts, syncAccounts } from './passwd-sync.ts'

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

/** Leave no account and no file of the role in the system's directories. */
export async function removeAccounts (): Promise<void> {
  const { problem } = await syncAccounts([])
  if (problem !== '') throw new Error(`cannot remove the accounts of users: ${problem}`)
  await removePamService()
}

export async function loginFor (config: Pick<Config, 'accounts' | 'login'>): Promise<Login> {
  if (config.accounts === 'shared') return { accounts: 'shared', login: loginOf(config) }
  // Earlier releases print their version with an error, because they do not know the option.
  const output = await run(SSHD, ['-V']).catch((error: { readonly stderr: string }) => error)
  const [, major = 0, minor = 0] = /OpenSSH_(\d+)\.(\d+)/.exec(output.stderr) ?? []
  return { accounts: 'system', pamService: PAM_SERVICE, hasServiceSetting: Number(major) * 100 + Number(minor) >= 908 }
}
