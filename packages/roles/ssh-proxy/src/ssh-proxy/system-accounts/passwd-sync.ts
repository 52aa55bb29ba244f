/** Creates and removes system accounts to match the users. It runs vipw(8), which locks /etc/passwd for the edit. */
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { NAMES } from '@hivemind/role'
import { type ProgramError, readIfAny, replaceFileSync, run } from '@hivemind/system'
import { NODE_OPTIONS, scriptPath } from '../scripts.ts'
import { ownerComment } from './comment.ts'
import { ownAccounts, type WantedAccounts } from './passwd.ts'

export const VIPW = '/usr/sbin/vipw'
const PASSWD = '/etc/passwd'
const WANTED_FILE = 'accounts.json'
const EDITOR = scriptPath(new URL('./passwd-editor.ts', import.meta.url))

/** A directory service may not answer, and another program may keep the accounts locked. */
const TIMEOUT_MS = 30_000

export interface SyncedAccounts {
  /** Users that have an account. */
  readonly names: ReadonlySet<string>
  /** Why others have none; empty when all have one. */
  readonly problem: string
}

/** Create and remove accounts, so that these users have one and no others. */
export async function syncAccounts(names: readonly string[]): Promise<SyncedAccounts> {
  let problem = ''
  try {
    await editPasswd(names)
  } catch (error) {
    problem = (error as Error).message
  }
  const present = ownAccounts(readFileSync(PASSWD, 'utf8'), ownerComment())
  const missing = names.filter(name => !present.has(name))
  if (missing.length === 0) return { names: present, problem }
  const [first = ''] = missing
  const who = missing.length === 1 ? first : `${first} and ${missing.length - 1} others`
  const reason = problem === '' ? 'the name belongs to another account, or is not a valid account name' : problem
  return { names: present, problem: `there is no account for ${who}: ${reason}` }
}

async function editPasswd(names: readonly string[]): Promise<void> {
  const comment = ownerComment()
  const present = ownAccounts(readFileSync(PASSWD, 'utf8'), comment)
  const possible = names.filter(name => NAMES.account.pattern.test(name))
  const others = await foreignAccounts(possible.filter(name => !present.has(name)))
  const wanted = possible.filter(name => !others.has(name))
  if (present.size === wanted.length && wanted.every(name => present.has(name))) return
  const { lastUid } = JSON.parse(readIfAny(WANTED_FILE) ?? '{}') as Partial<WantedAccounts>
  replaceFileSync(WANTED_FILE, JSON.stringify({ names: wanted, lastUid } satisfies WantedAccounts))
  await run(VIPW, ['-q'], {
    timeoutMs: TIMEOUT_MS,
    env: {
      PATH: process.env['PATH'],
      EDITOR: '"$ACCOUNTS_NODE" "$ACCOUNTS_EDITOR" "$ACCOUNTS_COMMENT" "$ACCOUNTS_NAMES"',
      ACCOUNTS_NODE: process.execPath,
      ACCOUNTS_EDITOR: EDITOR,
      ACCOUNTS_COMMENT: comment,
      ACCOUNTS_NAMES: resolve(WANTED_FILE),
      NODE_OPTIONS: NODE_OPTIONS.join(' ')
    }
  })
}

/**
 * The names that other accounts have already. getent also finds those of a directory service, which ours would hide.
 */
async function foreignAccounts(names: readonly string[]): Promise<ReadonlySet<string>> {
  const found = new Set<string>()
  for (let at = 0; at < names.length; at += 500) {
    const { stdout } = await run('getent', ['passwd', '--', ...names.slice(at, at + 500)], {
      timeoutMs: TIMEOUT_MS
    }).catch((error: ProgramError) => {
      if (error.exitCode !== 2) throw error // 2: some were not found.
      return error
    })
    for (const line of stdout.split('\n')) found.add(line.slice(0, line.indexOf(':')))
  }
  return found
}
