/**
 * Goal: power cuts during an upgrade, an import, `apply` and a backup lose nothing that was acknowledged, and all
 * returns without a person. Method: Debian 12 under user-mode Linux is killed at seeded moments, while clients write.
 */
import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import { draw, prng } from '@hivemind/base'
import { REPLACE_NFT, userModeLinux } from '../harness/emulators.ts'
import { ADDRESS } from '../harness/images.ts'
import type { Machine } from '../harness/machine.ts'
import type { Given, Part, Scenario } from '../harness/scenario.ts'
import { oldPackage } from './old-package.ts'
import { Shop } from './shop.ts'
import { drawStages } from './upgrade-stages.ts'

const KINDS = ['upgrade', 'import', 'apply', 'backup'] as const
type Kind = (typeof KINDS)[number]
type Work = () => Promise<unknown>

/** Each kind has its own random numbers, so that a part draws the same moments when it runs alone. */
function shareOf(kind: Kind, { cuts, seed }: Given) {
  const nth = KINDS.indexOf(kind)
  return { count: Math.ceil((cuts - nth) / KINDS.length), chance: { prng: prng(seed * KINDS.length + nth) } }
}

/** Cut the power at the moment, or as soon as the command has succeeded. Then boot, and check everything. */
async function cutDuring(machine: Machine, title: string, command: Work, moment: Work): Promise<void> {
  const shop = new Shop(machine)
  const clients = await shop.startClients()
  const reached = moment()
  const typed = command()
  try {
    await Promise.race([reached, typed])
  } finally {
    await machine.cutPower()
  }
  const [{ status }] = await Promise.allSettled([typed, clients.ended])
  await machine.boot()
  await shop.awaitReturn()
  await shop.expectNothingLost()
  const kept = `${shop.ledger.all('event').length} events and ${shop.ledger.all('order').length} orders are kept`
  console.log(`  cut ${title}${status === 'fulfilled' ? ', right after its success' : ''}: ${kept}`)
}

/** An undisturbed run measures the command. Each cut then falls into its own section of that time. */
async function cutRepeatedly(machine: Machine, given: Given, kind: Kind, command: Work): Promise<void> {
  const { count, chance } = shareOf(kind, given)
  await new Shop(machine).awaitReturn()
  const startMs = performance.now()
  await command()
  const wholeMs = performance.now() - startMs
  for (let nth = 0; nth < count; nth++) {
    // The last section reaches past the end, because a cut right after the success is the hardest test of a sync.
    const percent = Math.round(20 + (100 * nth + draw(chance, 100)) / count)
    const title = `${kind} at ${percent} % of ${Math.round(wholeMs / 1_000)} s`
    await cutDuring(machine, title, command, async () => await delay((wholeMs * percent) / 100))
  }
  await command()
}

const install: Part = async machine => {
  await machine.run(`${REPLACE_NFT}\nrm -f /etc/apt/sources.list /etc/apt/sources.list.d/*`)
  await machine.install(oldPackage())
  const { item } = JSON.parse(await machine.run(`hivemind init --name a --listen ${ADDRESS}:7400 -o json`))
  await machine.run('hivemind backup enable /srv/backups --recovery-key-file - --timeout 10m', item.recoveryKey)
  await machine.hivemind('role', 'enable', 'hypervisor')
  const shop = new Shop(machine)
  await shop.importImage()
  await shop.apply(shop.ledger.all('image').join())
  await machine.run('sync')
}

/** All cuts hit one upgrade, which the admin types again after each. */
const upgrade: Part = async (machine, given) => {
  const { count, chance } = shareOf('upgrade', given)
  const words = ['upgrade', 'run', `root@${ADDRESS}`, '--package', given.debianPackage(), '--wait', '10m', '--yes']
  const command = async (): Promise<string> => await machine.hivemind(...words)
  await new Shop(machine).awaitReturn()
  for (const { name, script } of drawStages(given.debianPackage(), count, chance)) {
    // The old release does not come back from a cut in the seconds after a container's start.
    await machine.run('sync')
    await cutDuring(machine, `upgrade ${name}`, command, async () => await machine.run(script))
    console.log(
      `    ${await machine.run('echo $(dpkg-query --status hivemind | grep ^Status), $(hivemind --version)')}`
    )
  }
  await command()
  assert.equal(await machine.run('dpkg --audit; dpkg --verify hivemind; echo /usr/lib/hivemind*'), '/usr/lib/hivemind')
  await machine.hivemind('upgrade', 'finish')
}

const importImages: Part = async (machine, given) =>
  await cutRepeatedly(machine, given, 'import', async () => await new Shop(machine).importImage())

/** The releases take all listed images in turn, also those whose import was cut. */
const apply: Part = async (machine, given) => {
  const shop = new Shop(machine)
  await shop.awaitReturn()
  const images = await shop.images()
  let turn = 0
  await cutRepeatedly(machine, given, 'apply', async () => await shop.apply(images[++turn % images.length] ?? ''))
}

/** The repository is on the same disk, so it loses its power too. */
const backup: Part = async (machine, given) => {
  const shop = new Shop(machine)
  await cutRepeatedly(machine, given, 'backup', async () => await shop.backUp())
  await machine.hivemind('backup', 'verify', '--read-back')
  await machine.hivemind('app', 'restore', 'shop', '--yes')
  await shop.expectNothingLost()
}

export const powerCuts: Scenario = {
  suite: 'bookworm',
  emulator: userModeLinux,
  parts: { install, upgrade, import: importImages, apply, backup }
}
