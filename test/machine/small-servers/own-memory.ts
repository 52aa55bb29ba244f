/** Samples what the machine uses beside its guests, which the reserve of the hypervisor has to cover. */
import assert from 'node:assert/strict'
import { type } from '../application/shop.ts'
import type { Machine } from '../harness/machine.ts'
import type { Part } from '../harness/scenario.ts'

const SAMPLES = '/var/log/memory-samples'

/**
 * Each line has two numbers of KiB. The first is for the unit of the agent, with its roles, nginx and restic: their
 * own pages, and the mapped pages of their programs. The second is all that is neither available nor a guest's.
 * Pages that a killed program has freed wait in a list of each processor, which `MemAvailable` leaves out.
 */
const SAMPLER = `sum() {
  total=0; [ -e "$1" ] || return 0
  while read -r name value unit; do [[ $name != @($2) ]] || total=$((total + value)); done < "$1"
}
while sleep 0.5; do
  sum /sys/fs/cgroup/system.slice/hivemind.service/memory.stat 'anon|file_mapped'; own=$((total / 1024))
  sum /sys/fs/cgroup/hivemind/memory.stat 'anon|shmem'; guests=$((total / 1024))
  sum /proc/meminfo MemAvailable:; available=$total
  sum /proc/zoneinfo count:; available=$((available + 4 * total))
  sum /proc/meminfo MemTotal:; echo $own $((total - available - guests)) >> ${SAMPLES}
done
`
const UNIT = '[Service]\nExecStart=/bin/bash /usr/local/bin/sample-memory\n[Install]\nWantedBy=multi-user.target\n'

export async function beginSampling(machine: Machine): Promise<void> {
  await machine.run('cat > /usr/local/bin/sample-memory', SAMPLER)
  await machine.run('cat > /etc/systemd/system/sample-memory.service; systemctl enable --now sample-memory', UNIT)
}

async function reserveMiBOf(machine: Machine): Promise<number> {
  const totalKiB = Number(await machine.run('awk "/MemTotal/ { print \\$2 }" /proc/meminfo'))
  const {
    items: [{ memoryMiB }]
  } = JSON.parse(await type(machine, 'vm nodes -o json'))
  return Math.floor(totalKiB / 1_024) - memoryMiB
}

/** The part also prints its peaks, and fails if they exceed the reserve, or if the machine has run out of memory. */
export const measured =
  (part: Part): Part =>
  async (machine, given) => {
    await machine.run(`: > ${SAMPLES}`)
    await part(machine, given)
    const samples = (await machine.run(`cat ${SAMPLES}`)).split('\n').map(line => line.split(' ').map(Number))
    const peakMiB = (column: number): number => Math.ceil(Math.max(...samples.map(one => one[column] ?? 0)) / 1_024)
    const ownMiB = peakMiB(0)
    const allMiB = peakMiB(1)
    const reserveMiB = await reserveMiBOf(machine)
    console.log(
      `# at most ${ownMiB} MiB for hivemind, and ${allMiB} MiB for all but guests; the reserve is ${reserveMiB} MiB`
    )
    assert.ok(ownMiB > 0 && Math.max(ownMiB, allMiB) <= reserveMiB)
    assert.doesNotMatch(await machine.run('dmesg'), /global_oom/)
  }
