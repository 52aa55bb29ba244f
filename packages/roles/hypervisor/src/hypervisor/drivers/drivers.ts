/**
 * The drivers of this node, with the Debian packages that they need. Three drivers are built in, and a team can name
 * modules with more in the settings.
 */
import { pathToFileURL } from 'node:url'
import { GROWTH_FEATURES } from '@hivemind/contracts'
import { PROTECTION_FEATURE, VOLUME_DRIVER } from '../../shared/volume.ts'
import type { Driver } from '../own-driver.ts'
import { protectionProblem } from '../volumes/btrfs.ts'
import { volume } from '../volumes/driver.ts'
import { canGrowMounted } from '../volumes/formats/ext4.ts'
import { container } from './container/driver.ts'
import { ARCHITECTURES } from './qemu/command-line.ts'
import { driver as qemu } from './qemu/driver.ts'

const BUILT_IN: Readonly<Record<string, Driver>> = { container, qemu, [VOLUME_DRIVER]: volume }

export class Drivers {
  readonly #drivers = new Map<string, Driver>()
  /** Why a driver does not work here, or why volumes cannot have backups and standbys (see `volumes/btrfs.ts`). */
  readonly problems: Record<string, string> = {}
  /** The features of the working drivers, which guests can ask for. */
  features: readonly string[] = []

  /** @param modules - paths by name; each module exports `driver` */
  async load(modules: Readonly<Record<string, string>>): Promise<void> {
    await this.import(modules)
    await this.check()
  }

  /** Load the drivers without checking them. `power/shut-down.ts` needs no more, since it only stops guests. */
  async import(modules: Readonly<Record<string, string>>): Promise<void> {
    for (const [name, driver] of Object.entries(BUILT_IN)) this.#drivers.set(name, driver)
    for (const [name, path] of Object.entries(modules)) {
      try {
        const { driver } = (await import(pathToFileURL(path).href)) as { readonly driver?: Driver }
        if (driver === undefined) throw new Error(`${path} does not export "driver"`)
        this.#drivers.set(name, driver)
      } catch (error) {
        this.problems[name] = (error as Error).message
      }
    }
  }

  /** Check again whether the drivers work, because an admin may have installed what was missing. */
  async check(): Promise<void> {
    const features: string[] = []
    for (const [name, driver] of this.#drivers) {
      try {
        const problem = await driver.problem()
        if (problem !== null) throw new Error(problem)
        features.push(...((await driver.features?.()) ?? []))
        delete this.problems[name]
      } catch (error) {
        this.problems[name] = (error as Error).message
      }
    }
    const lack = this.problems[VOLUME_DRIVER] ?? (await protectionProblem())
    if (lack === null) delete this.problems[PROTECTION_FEATURE]
    else this.problems[PROTECTION_FEATURE] = lack
    features.push(GROWTH_FEATURES.btrfs, ...(canGrowMounted() ? [GROWTH_FEATURES.ext4] : []))
    this.features = lack === null ? [...features, PROTECTION_FEATURE] : features
  }

  get working(): readonly string[] {
    return [...this.#drivers.keys()].filter(name => this.problems[name] === undefined).sort()
  }

  /** This also returns a driver that has a problem, which can still manage the guests that it has started. */
  get(name: string): Driver {
    const driver = this.#drivers.get(name)
    if (driver === undefined) throw new Error(`driver ${name}: ${this.problems[name] ?? 'this node has none'}`)
    return driver
  }
}

/** Debian's packages for machines, containers, networks and backups. If some are missing, the rest still works. */
export const SYSTEM_PACKAGES = {
  // Debian installs the QEMU of a machine's own architecture under this name.
  'qemu-kvm': ARCHITECTURES[process.arch]?.program ?? 'qemu-system-x86_64',
  'qemu-utils': 'qemu-img',
  genisoimage: 'genisoimage',
  e2fsprogs: 'mkfs.ext4',
  runc: 'runc',
  conmon: 'conmon',
  iproute2: 'ip',
  nftables: 'nft',
  'dnsmasq-base': 'dnsmasq',
  'wireguard-tools': 'wg',
  tini: 'tini-static',
  'btrfs-progs': 'btrfs',
  restic: 'restic'
} as const
