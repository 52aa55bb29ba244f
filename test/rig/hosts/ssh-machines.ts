/**
 * Empty Debian machines with sshd on a network, and this process as the laptop of their admin. Call `prepareSshRoot`,
 * which downloads packages, and then `enterOwnNetwork` and `createLan`.
 */
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { APPLICATION_PACKAGES } from '../../../packages/sdk/installer/src/setup/plan.ts'
import { runSystem } from '../cleanup.ts'
import type { CommandResult } from '../commands.ts'
import { until } from '../until.ts'
import { buildRoot, Container, rootOf, type Suite } from './container.ts'
import { BRIDGE, GATEWAY } from './network.ts'

const PROGRAM = join(import.meta.dirname, '../../../packages/node/cli/bin/hivemind.js')

/** The machines reach no mirror, so what `setup` installs, and `more`, waits in the cache of apt. */
export function prepareSshRoot(suite: Suite, more: readonly string[] = []): string {
  const offered = ['libatomic1', ...APPLICATION_PACKAGES, ...more].join(' ')
  const root = `${rootOf(suite)}-sshd-${createHash('sha256').update(offered).digest('hex').slice(0, 8)}`
  const install =
    'DEBIAN_FRONTEND=noninteractive apt-get -qq -o Acquire::Retries=5 install --yes --no-install-recommends'
  const problem = buildRoot(
    root,
    `cp -a '${rootOf(suite)}' "$0.new" && TMPDIR=/tmp chroot "$0.new" sh -ec '
    echo force-unsafe-io > /etc/dpkg/dpkg.cfg.d/tests
    printf "#!/bin/sh\\nexit 101\\n" > /usr/sbin/policy-rc.d; chmod +x /usr/sbin/policy-rc.d
    dpkg --purge libatomic1; apt-get -qq update; ${install} openssh-server; ${install} --download-only ${offered}
    rm /usr/sbin/policy-rc.d; : > /etc/resolv.conf; ln -s /dev/null /etc/systemd/system/apt-daily.timer'`
  )
  if (problem !== false) throw new Error(problem)
  return root
}

/** `a` is 10.0.0.1, `b` is 10.0.0.2, and so on. */
export const addressOf = (name: string): string => `10.0.0.${name.charCodeAt(0) - 96}`

export class SshMachines {
  /** The admin's home, which is first in their `PATH`. */
  readonly home = mkdtempSync(join(tmpdir(), 'hm-'))
  readonly #containers = new Map<string, Container>()

  constructor() {
    runSystem('ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', join(this.home, 'key'))
    this.configureSsh(`IdentityFile ${this.home}/key\nUserKnownHostsFile ${this.home}/known_hosts`)
    this.wrapSsh('exec "$@"')
  }

  configureSsh(lines: string): void {
    appendFileSync(join(this.home, 'config'), `${lines}\n`)
  }

  /** ssh does not look for its configuration in `$HOME`. @param script - gets the real command as its arguments */
  wrapSsh(script: string): void {
    writeFileSync(join(this.home, 'ssh'), `#!/bin/bash\nset /usr/bin/ssh -F ${this.home}/config "$@"\n${script}\n`, {
      mode: 0o755
    })
  }

  add(name: string, root: string, options: readonly string[] = []): Container {
    const container = new Container(root, options)
    this.#containers.set(name, container)
    container.write('/etc/hostname', `${name}\n`)
    container.write('/etc/hosts', `127.0.0.1 localhost\n127.0.1.1 ${name}\n`)
    container.write('/etc/ssh/sshd_config.d/admin.conf', 'AuthorizedKeysFile /etc/ssh/admin.pub\n')
    container.write('/etc/ssh/admin.pub', readFileSync(join(this.home, 'key.pub'), 'utf8'))
    const hostKey = readFileSync(join(root, 'etc/ssh/ssh_host_ed25519_key.pub'), 'utf8')
    appendFileSync(join(this.home, 'known_hosts'), `${addressOf(name)} ${hostKey}`)
    this.configureSsh(`Host ${name}\nHostName ${addressOf(name)}`)
    return container
  }

  on(name: string): Container {
    const container = this.#containers.get(name)
    if (container === undefined) throw new Error(`there is no machine ${name}`)
    return container
  }

  async boot(name: string): Promise<void> {
    const container = this.on(name)
    await container.boot()
    const peer = `peer name eth0 address 02:00:00:00:00:${name.charCodeAt(0).toString(16)} netns ${container.pid}`
    runSystem('ip', ...`link add to-${container.pid} up master ${BRIDGE} type veth ${peer}`.split(' '))
    container.run(
      `ip link set eth0 up; ip address add ${addressOf(name)}/24 dev eth0; ip route add default via ${GATEWAY}`
    )
    await until('sshd', async () => container.try('systemctl is-active ssh') === 'active')
  }

  /** Type a command on the laptop. The machines share a few cores with other tests, so it is patient. */
  async hivemind(words: readonly string[], program = PROGRAM): Promise<CommandResult> {
    // Root would otherwise look for an agent in /var/lib/hivemind of this machine.
    const hide = 'mount -t tmpfs none /var/lib && exec "$@"'
    const isolated = ['--mount', '--propagation=slave', 'sh', '-c', hide, 'sh', process.execPath]
    const env = { HOME: this.home, TMPDIR: tmpdir(), PATH: `${this.home}:${process.env['PATH']}` }
    return await new Promise(resolve => {
      const child = execFile(
        'unshare',
        [...isolated, program, '--timeout', '60s', ...words],
        { env, cwd: this.home },
        (_error, stdout, stderr) => resolve({ code: child.exitCode, stdout, stderr })
      )
      child.stdin?.end()
    })
  }

  async remove(): Promise<void> {
    for (const container of this.#containers.values()) {
      container.try('ip link delete eth0') // Its network may outlive it, and would answer for its successor.
      await container.cutPower()
      await container.remove()
    }
    rmSync(this.home, { recursive: true, force: true })
  }
}
