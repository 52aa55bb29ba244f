/** Checks settings beyond their schema on a node that runs the role: its programs, the account, and the port. */
import { accessSync, constants } from 'node:fs'
import { userInfo } from 'node:os'
import { type ConfigCheck, portProblem } from '@hivemind/role'
import { run } from '@hivemind/system'
import { PERL, SS } from './accounting/socket-counters.ts'
import { addressOf, type Config, guardsAll } from './config.ts'
import { probeGuard } from './gate/guard.ts'
import { VIPW } from './system-accounts/passwd-sync.ts'

export const SSHD = '/usr/sbin/sshd'
export const SSH_KEYGEN = '/usr/bin/ssh-keygen'
export const GREP = '/usr/bin/grep'

/** Debian's packages, with a program of each. */
export const systemPackages = {
  'openssh-server': SSHD,
  'openssh-client': SSH_KEYGEN,
  grep: GREP,
  iproute2: SS,
  'perl-base': PERL
}

/** The account that everybody logs in as. Only root can let users log in as another one. */
export const loginOf = ({ login }: Pick<Config, 'login'>): string => {
  const { uid, username } = userInfo()
  return login ?? (uid === 0 ? 'nobody' : username)
}

export async function checkConfig(
  config: Config,
  { self, runsHere, present }: ConfigCheck<Config>
): Promise<string | null> {
  if (!runsHere) return null
  const missing = Object.values(systemPackages).find(path => !isExecutable(path))
  if (missing !== undefined) return `${missing} is missing`
  const guardProblem = guardsAll(config) ? await probeGuard() : ''
  if (guardProblem !== '') return `deny and forwardLogDays do not work on this node: ${guardProblem}`
  const isOurs = present?.port === config.port
  const address = addressOf(config, self.name, null) // The address of the node may still change.
  return (await loginProblem(config)) ?? (address === null ? null : await portProblem(config.port, address, isOurs))
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return true
  } catch {
    return false
  }
}

async function loginProblem(config: Config): Promise<string | null> {
  const { uid, username } = userInfo()
  if (config.accounts === 'system')
    return uid !== 0
      ? `accounts is "system", but the role runs as ${username}, and only root can create accounts`
      : isExecutable(VIPW)
        ? null
        : `${VIPW} is missing on this node; install the package passwd`
  const login = loginOf(config)
  if (uid !== 0 && login !== username)
    return `login is ${login}, but the role runs as ${username}, and only root can let users log in as another account`
  const found = await run('id', ['-u', login]).then(
    ({ stdout }) => Number(stdout),
    () => null
  )
  if (found === null) return `login: there is no account "${login}" on this node`
  return found === 0 ? 'login: users must not log in as root; choose another account' : null
}
