/** Prepares what the sshd of a session reads, apart from the keys of users: settings, host key, and PAM rules. */
import { existsSync, symlinkSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { userInfo } from 'node:os'
import { resolve } from 'node:path'
import type { Context } from '@hivemind/role'
import { replaceFileSync, run } from '@hivemind/system'
import { allTargets, type Config, guardsAll, LOGIN_SECONDS } from '../config.ts'
import { GREP, SSHD } from '../config-check.ts'
import { probeGuard } from '../gate/guard.ts'
import { isPattern, parseTarget } from '../gate/targets.ts'
import { FILES, type ListenerSettings, makeRuntimeDirectory } from '../sessions.ts'
import type { View } from '../view.ts'
import { sshdConfigText } from './files.ts'
import { HostKey } from './host-key.ts'
import { Logins } from './login.ts'

export class SshdSetup {
  readonly #hostKey = new HostKey()
  readonly #logins = new Logins()
  #tested = ''
  #isGuardProbed = false
  #guardProblem = ''

  /** Why the shared host key is not used, and why targets with a pattern are closed; empty for what works. */
  get problems (): { readonly hostKey: string, readonly guard: string } {
    return { hostKey: this.#hostKey.problem, guard: this.#guardProblem }
  }

  /** @param refused - the lines of the keys without access */
  async write (refused: string, context: Context<Config, View>): Promise<Pick<ListenerSettings, 'sshd' | 'canGuard'>> {
    const { config, self, view } = context
    makeRuntimeDirectory()
    await this.#hostKey.write(context)
    const login = await this.#logins.prepare(config)
    const sshd = login.pam?.service ?? FILES.sshd
    if (!existsSync(sshd)) symlinkSync(SSHD, sshd)
    replaceFileSync(FILES.refusedKeys, login.explains ? refused : '', { durable: false })
    if (view.isDraining) replaceFileSync(FILES.notice, noticeText(self.name), { durable: false })
    const paths = {
      hostKey: resolve(FILES.hostKey), authorizedKeys: resolve(FILES.authorizedKeys), grep: GREP,
      refusedKeys: resolve(FILES.refusedKeys), notice: view.isDraining ? resolve(FILES.notice) : null
    }
    const rules = { targets: await this.#usableTargets(config), loginSeconds: config.loginSeconds ?? LOGIN_SECONDS }
    await this.#writeConfig(sshdConfigText(rules, paths, login, userInfo().username))
    return { sshd, canGuard: this.#guardProblem === '' }
  }

  /** Patterns stay closed unless a guard checks them. */
  async #usableTargets (config: Config): Promise<readonly string[]> {
    const all = allTargets(config)
    const named = all.filter(target => !isPattern(parseTarget(target)))
    const needsGuard = named.length < all.length || guardsAll(config)
    this.#guardProblem = needsGuard && !this.#isGuardProbed ? await probeGuard() : ''
    if (this.#guardProblem !== '') return named
    this.#isGuardProbed ||= needsGuard
    return all
  }

  async #writeConfig (text: string): Promise<void> {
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
  `${node} will be switched off. Sessions go on until then; connect again to get another proxy.\n`
