/** The profile of containers, as a real AppArmor enforces it. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Machine } from '../harness/machine.ts'
import type { Part } from '../harness/scenario.ts'
import { apply, CAT, exec, type } from './shop.ts'

const PROFILE = 'hivemind-container'
const LABELS = 'cat /proc/1/attr/current /proc/self/attr/current'
/** Debian 13 has profiles without rules that only give a name to runc and BusyBox. */
const UNCONFINED = /^((unconfined|\w+ \(unconfined\))\n?){2}$/
const PERMISSIVE = `${PROFILE}-permissive (enforce)\n${PROFILE}-permissive (enforce)`
/** Docker's default profile denies these. None changes the machine, since files are only opened. */
const DENIED = [
  'mount -t tmpfs none /mnt && umount /mnt',
  ': >> /proc/sys/kernel/domainname',
  ': >> /proc/sys/vm/swappiness',
  ': >> /proc/sysrq-trigger',
  ': < /proc/kcore',
  ': >> /sys/kernel/mm/transparent_hugepage/enabled',
  ': >> /sys/fs/ext4/nvme0n1/inode_goal',
  ': < /sys/firmware/memmap/0/type',
  ': < /sys/kernel/security/lsm',
  'kill -CONT 1',
  'readlink /proc/1/exe'
]
const PERMITTED = [
  'sleep 9 & readlink /proc/$!/exe && kill $!',
  ': >> /proc/self/oom_score_adj',
  ': >> /sys/fs/cgroup/cgroup.procs',
  ': < /proc/sys/kernel/domainname',
  'cd $(mktemp -d) && flock a ln a b && chown 1 b',
  'ip address',
  'logger permitted'
]

const denials = async (machine: Machine): Promise<string[]> =>
  (await machine.run('dmesg')).split('\n').filter(line => line.includes('apparmor="DENIED"'))

/** The health check of shop.yaml passes only under the profile. */
export async function checkConfined(machine: Machine): Promise<void> {
  const confined = `${PROFILE} (enforce)\n${PROFILE} (enforce)`
  assert.equal(await exec(machine, LABELS), confined)
  assert.equal(await type(machine, `vm exec box -- ${LABELS}`), confined)
  assert.deepEqual(await denials(machine), [])
}

/** In a container, other guards would refuse most of these first. So root tries them with only the profile. */
async function checkRules(machine: Machine): Promise<void> {
  const failures = async (prefix: string): Promise<string> =>
    await machine.run(
      `while read -r line; do ${prefix} sh -c "$line" &> /dev/null || echo "$line"; done`,
      `${[...DENIED, ...PERMITTED].join('\n')}\n`
    )
  assert.equal(await failures(''), '')
  assert.equal(await failures(`aa-exec --profile ${PROFILE} --`), DENIED.join('\n'))
}

async function checkProfileOfNode(machine: Machine, app?: string, service?: string): Promise<void> {
  await machine.run(`cp /bin/cat ${CAT}; apparmor_parser --replace`, `profile cat ${CAT} { /{opt,usr}/** rm, }`)
  assert.match((await machine.try(`${CAT} /etc/group`)).stderr, /Permission denied/)
  assert.match(await exec(machine, `${CAT} /etc/group`, app, service), /^root:/)
}

export const confine: Part = async machine => {
  await checkConfined(machine)
  try {
    await checkRules(machine)
    await checkProfileOfNode(machine)
    assert.notDeepEqual(await denials(machine), [], 'denials do reach the log')
  } finally {
    await machine.run('dmesg --clear')
  }
}

export const grantRights: Part = async machine => {
  // Only an image that is named by its digest gets rights on the node.
  const { sha256 } = JSON.parse(await type(machine, 'image show tiny -o json')).item
  writeFileSync(join(machine.folder, 'rights.env'), `DIGEST=${sha256}\n`)
  await apply(machine, 'rights.yaml', '--env-file', 'rights.env')
  assert.match(await exec(machine, LABELS, 'rights', 'free'), UNCONFINED)
  assert.equal(await exec(machine, `mount -t tmpfs none /tmp; ${LABELS}`, 'rights', 'mounter'), PERMISSIVE)
  await checkProfileOfNode(machine, 'rights', 'mounter')
  await machine.run('dmesg --clear')
  await type(machine, 'app remove rights --yes')
}
