/** Volumes on the machine's loop devices: `data` has btrfs, and `files` has ext4. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Machine } from '../harness/machine.ts'
import type { Part } from '../harness/scenario.ts'
import { apply, checkServes, exec, removeWithData, type, writePage } from './shop.ts'

export const backUp: Part = async machine => {
  await writePage(machine, 'saved')
  const { recoveryKey } = JSON.parse(await type(machine, 'secret rotate -o json')).item
  writeFileSync(join(machine.folder, 'recovery.key'), recoveryKey, { mode: 0o600 })
  await machine.run('mkdir -p /srv/backups')
  await type(machine, 'backup enable /srv/backups --recovery-key-file recovery.key')
  assert.match(await type(machine, 'app backup shop'), /backed up shop_data/)
}

export const restore: Part = async machine => {
  await writePage(machine, 'later')
  await checkServes(machine, 'later')
  await type(machine, 'app restore shop --yes --wait 15m')
  await checkServes(machine, 'saved')
  await type(machine, 'vm discard volume.shop_data --name volume.shop_data')
}

/** Each volume begins small, and doubles when half is used. A restart of the replica would end the script. */
async function growVolumes(machine: Machine): Promise<void> {
  await exec(
    machine,
    `for step in /data:230M /files:600M; do
    cd \${step%:*}; before=$(stat -fc %b .); fallocate -l \${step#*:} first; sync -f .
    until [ $(stat -fc %b .) -gt $((before * 17 / 10)) ]; do sleep 1; done
    rm first; sync -f .
  done`
  )
  const list = await type(machine, 'volume list')
  assert.match(list, /^shop_data +\S+ +a +768\.0 MiB/m)
  assert.match(list, /^shop_files +\S+ +a +2\.0 GiB/m)
}

/** Each takes 900 MiB. Under emulation, dd reaches about 400 MB a second, and the loop imitates 900 MB a second. */
const DD = 'dd if=/dev/zero of=large bs=1M count=900 conv=fsync'
const FASTER = 'for n in $(seq 45); do dd if=/dev/zero of=$n bs=2M count=1; fallocate -l 20M $n; usleep 14000; done'
/** A replica's own disk, a shared one, and a protected volume with its headroom. */
const WRITERS = [
  ['store', '/', 256, DD],
  ['web', '/', 256, FASTER],
  ['store', '/data', 1_024, DD]
] as const

/** Unlike the shop, a site has no limits that would slow its writer. */
async function growUnderWriters(machine: Machine): Promise<void> {
  await apply(machine, 'site.yaml', '-p', 'writer')
  for (const [service, folder, firstMiB, write] of WRITERS) {
    const script = `cd ${folder}; echo $(($(stat -fc '%b * %S' .) >> 20)); ${write}; cat /starts`
    const [sizeMiB, ...starts] = (await exec(machine, script, 'writer', service)).split('\n')
    assert.ok(Number(sizeMiB) <= firstMiB, `${service}:${folder} began with ${sizeMiB} MiB`)
    assert.deepEqual(starts, ['started'])
  }
  await removeWithData(machine, 'writer', ['data'])
}

export const grow: Part = async machine => {
  await growUnderWriters(machine)
  await growVolumes(machine)
}

export async function checkTrim(machine: Machine): Promise<void> {
  assert.match(await machine.run('fstrim --all --verbose'), /^\/: .* trimmed/m, "the node's own disk is trimmed")
  const files = (await machine.run('stat -c "%b %s %n" $(losetup --noheadings --output BACK-FILE)')).split('\n')
  assert.equal(files.length, 3, `two volumes and the disk of the replica: ${files}`)
  const withHoles = files.map(line => line.split(' ')).filter(([blocks, bytes]) => Number(blocks) * 512 < Number(bytes))
  assert.deepEqual(withHoles, [])
}
