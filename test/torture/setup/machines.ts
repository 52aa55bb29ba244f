/** Machines of Debian 12 and 13 that can run containers, and the application of the tutorial. */
import { equal, match } from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { get } from '../../rig/clients/steady-clients.ts'
import { stepsOf } from '../../rig/fixtures/manual-page.ts'
import type { Suite } from '../../rig/hosts/container.ts'
import { GATEWAY } from '../../rig/hosts/network.ts'
import { addressOf, prepareSshRoot, type SshMachines } from '../../rig/hosts/ssh-machines.ts'
import { type CommandResult, expectOk } from '../../rig/index.ts'

export const siteRoot = (suite: Suite): string => prepareSshRoot(suite, ['sudo', 'ufw', 'docker.io'])

/** nspawn mounts the machine's own control groups read-only if they are of version 1. */
const WITH_CONTROLLERS = 'for group in $(findmnt -nlt cgroup -o TARGET); do mount -o remount,bind,rw $group; done'
/** For volumes. */
const WITH_LOOP_DEVICES = 'mknod /dev/loop-control c 10 237; for n in $(seq 0 99); do mknod /dev/loop$n b 7 $n; done'
const REPLICA_ADDRESS = `for pid in $(grep -lsx nginx /proc/[0-9]*/comm | cut -d / -f 3); do
  [ /proc/$pid/ns/net -ef /proc/1/ns/net ] || nsenter -t $pid -n ip -4 address show scope global || :
done`
const TUTORIAL = join(import.meta.dirname, '../../../docs/start/tutorial.md')

export const visit = async (name: string): Promise<string> =>
  await get({ host: addressOf(name), headers: { host: 'shop.example.com' }, signal: AbortSignal.timeout(30_000) })

/** Where the admin types. */
interface Laptop {
  hivemind: (words: readonly string[]) => Promise<CommandResult>
}

/** @param trusted - the certificate of the local Docker Hub */
export async function startMachines(
  machines: SshMachines,
  trusted: string,
  suites: Readonly<Record<string, Suite>>,
  rootOf = siteRoot
): Promise<void> {
  for (const [name, suite] of Object.entries(suites)) {
    const machine = machines.add(name, rootOf(suite), ['--system-call-filter=@keyring bpf'])
    machine.write('/etc/resolv.conf', `nameserver ${GATEWAY}\n`)
    machine.write('/etc/hub.pem', trusted)
    machine.write(
      '/etc/systemd/system/hivemind.service.d/hub.conf',
      '[Service]\nEnvironment=NODE_EXTRA_CA_CERTS=/etc/hub.pem'
    )
    await machines.boot(name)
    machine.run(`${WITH_CONTROLLERS}; ${WITH_LOOP_DEVICES}`)
  }
}

/** Deploy the tutorial's file, and see that these balancers reach all replicas. */
export async function deploy(
  machines: SshMachines,
  balancers: readonly string[],
  laptop: Laptop = machines
): Promise<void> {
  for (const step of stepsOf(readFileSync(TUTORIAL, 'utf8')))
    if (step.type === 'file') writeFileSync(join(machines.home, step.path), step.text)
  mkdirSync(join(machines.home, 'site'))
  writeFileSync(join(machines.home, 'site/index.html'), 'version 1')
  await type(laptop, 'apply --yes')
  const replicas = balancers.map(name => /inet ([\d.]+)/.exec(machines.on(name).run(REPLICA_ADDRESS))?.[1])
  equal(new Set(replicas).size, balancers.length)
  for (const name of balancers) {
    match(await visit(name), /^200 version 1/)
    // A balancer prefers the quickest replica, so its answer says nothing of the way to the other nodes.
    for (const replica of replicas) equal(machines.on(name).run(`curl -sS --max-time 30 ${replica}`), 'version 1')
  }
}

/** Type a command on the laptop that must work. @returns all that it prints */
export async function type(laptop: Laptop, line: string): Promise<string> {
  const { stdout, stderr } = expectOk(await laptop.hivemind(line.split(' ')))
  return stderr + stdout
}
