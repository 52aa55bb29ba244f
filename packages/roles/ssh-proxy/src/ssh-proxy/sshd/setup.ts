/**
 * Prepares what the sshd of a session needs, apart from the keys of users: settings, host key, PAM rules, and either
 * one shared account or an account for each user.
 */
import { existsSync, symlinkSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { userInfo } from 'node:os'
import { resolve } from 'node:path'
import type { Context } from '@hivemind/role'
import { replaceFileSync, run } from '@hivemind/system'
import { allTargets, type Config, guardsAll, LOGIN_SECONDS } from '../config.ts'
import { GREP, loginOf, SSHD } from '../config-check.ts'
import type { Endpoint } from '../discovery/endpoints.ts'
import { probeGuard } from '../gate/guard.ts'
import { isPattern, parseTarget } from '../gate/targets.ts'
import { limitsSessions } from '../limits.ts'
import { FILES, type ListenerSettings, makeRuntimeDirectory } from '../sessions.ts'
import { explainsRefusals, removePamService, writePamService } from '../system-accounts/pam.ts'
import { type SyncedAccounts, syncAccounts } from '../system-accounts/passwd-sync.ts'
import type { View } from '../view.ts'
import { type Login, sshdConfigText } from './files.ts'
import { HostKey } from './host-key.ts'

export class SshdSetup {
  /** What clients must know about this sshd; null before its files were written. */
  identity: Pick<Endpoint, 'hostKey' | 'isKeyShared' | 'account'> | null = null
  readonly #hostKey = new HostKey()
  readonly #logins = new Logins()
  #tested = ''
  #isGuardProbed = false
  #guardProblem = ''

  /** Why the shared host key is not used, and why targets with a pattern are closed; empty for what works. */
  get problems(): { readonly hostKey: string; readonly guard: string } {
    return { hostKey: this.#hostKey.problem, guard: this.#guardProblem }
  }

  /** @param refused - the lines of the keys without access */
  async write(refused: string, context: Context<Config, View>): Promise<Pick<ListenerSettings, 'sshd' | 'canGuard'>> {
    const { config, self, view } = context
    makeRuntimeDirectory()
    await this.#hostKey.write(context)
    const login = await this.#logins.prepare(config)
    const sshd = login.pam?.service ?? FILES.sshd
    if (!existsSync(sshd)) symlinkSync(SSHD, sshd)
    replaceFileSync(FILES.refusedKeys, login.explains ? refused : '', { durable: false })
    if (view.isDraining) replaceFileSync(FILES.notice, noticeText(self.name), { durable: false })
    const paths = {
      hostKey: resolve(FILES.hostKey),
      authorizedKeys: resolve(FILES.authorizedKeys),
      grep: GREP,
      refusedKeys: resolve(FILES.refusedKeys),
      notice: view.isDraining ? resolve(FILES.notice) : null
    }
    const rules = { targets: await this.#usableTargets(config), loginSeconds: config.loginSeconds ?? LOGIN_SECONDS }
    await this.#writeConfig(sshdConfigText(rules, paths, login, userInfo().username))
    this.identity = {
      hostKey: await this.#hostKey.readPublicKey(),
      isKeyShared: this.#hostKey.isShared,
      account: login.account
    }
    return { sshd, canGuard: this.#guardProblem === '' && (await this.#canGuardLimits(config)) }
  }

  /** Session limits use a guard where one works. They hold without it, so its lack is no problem. */
  async #canGuardLimits(config: Config): Promise<boolean> {
    if (!limitsSessions(config) || this.#isGuardProbed) return true
    this.#isGuardProbed = (await probeGuard()) === ''
    return this.#isGuardProbed
  }

  /** Patterns stay closed unless a guard checks them. */
  async #usableTargets(config: Config): Promise<readonly string[]> {
    const all = allTargets(config)
    const named = all.filter(target => !isPattern(parseTarget(target)))
    const needsGuard = named.length < all.length || guardsAll(config)
    this.#guardProblem = needsGuard && !this.#isGuardProbed ? await probeGuard() : ''
    if (this.#guardProblem !== '') return named
    this.#isGuardProbed ||= needsGuard
    return all
  }

  async #writeConfig(text: string): Promise<void> {
    if (text === this.#tested && existsSync(FILES.sshdConfig)) return
    const next = `${FILES.sshdConfig}.next`
    replaceFileSync(next, text, { durable: false })
    await run(SSHD, ['-t', '-f', resolve(next)])
    replaceFileSync(FILES.sshdConfig, text)
    await rm(next)
    this.#tested = text
  }
}

/** sshd shows it to clients before they log in. It cannot send a text to those that have. */
const noticeText = (node: string): string =>
  `${node} will be switched off. Sessions continue until then; reconnect to use another proxy.\n`

/** Who may log in; `names` is null for everybody. */
export interface PreparedAccounts extends Pick<SyncedAccounts, 'problem'> {
  readonly names: SyncedAccounts['names'] | null
}

/** Create and remove accounts. A problem is returned, since it must not keep the role from withdrawing access. */
export async function prepareAccounts(
  users: readonly string[],
  { accounts }: Pick<Config, 'accounts'>
): Promise<PreparedAccounts> {
  const synced = accounts === 'shared' ? null : await syncAccounts(users)
  try {
    if (synced === null) await removeAccounts()
    else writePamService()
    return synced ?? { names: null, problem: '' }
  } catch (error) {
    return { names: synced?.names ?? null, problem: (error as Error).message }
  }
}

/** Remove the accounts of users, and their PAM service. */
export async function removeAccounts(): Promise<void> {
  const { problem } = await syncAccounts([])
  if (problem !== '') throw new Error(`cannot remove the accounts of users: ${problem}`)
  await removePamService()
}

class Logins {
  #hasPamSetting: boolean | null = null

  /** A shared account needs PAM only to explain refusals, and does without where the role cannot write its rules. */
  async prepare(config: Pick<Config, 'accounts' | 'login'>): Promise<Login> {
    const account = config.accounts === 'shared' ? loginOf(config) : null
    if (account !== null && !writeSharedService()) return { account, pam: null, explains: false }
    const service = account === null ? FILES.sshd : FILES.sharedSshd
    this.#hasPamSetting ??= await hasPamSetting()
    return { account, pam: { service, hasSetting: this.#hasPamSetting }, explains: explainsRefusals(service) }
  }
}

function writeSharedService(): boolean {
  if (process.getuid?.() !== 0) return false
  try {
    writePamService(FILES.sharedSshd)
    return true
  } catch {
    return false
  }
}

async function hasPamSetting(): Promise<boolean> {
  // Older versions of OpenSSH do not know `-V`, but print their version with the error.
  const output = await run(SSHD, ['-V']).catch((error: { readonly stderr: string }) => error)
  const [, major = 0, minor = 0] = /OpenSSH_(\d+)\.(\d+)/.exec(output.stderr) ?? []
  return Number(major) * 100 + Number(minor) >= 908
}
