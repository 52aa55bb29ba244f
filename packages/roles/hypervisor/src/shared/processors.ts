/** The processors that virtual machines on x86 can have. Pure. */
import type { Machine } from './vm.ts'

export interface Processor {
  /** QEMU's name of the model. It includes the version, without which its meaning depends on the machine type. */
  readonly model: string
  /** Features besides those of the model. */
  readonly flags: readonly string[]
}

/** The models lack what newer microcode offers against Spectre v4 and MDS (QEMU's manual, "CPU models"). */
const intel = (model: string): Processor => ({ model, flags: ['ssbd', 'md-clear'] })
const amd = (model: string): Processor => ({ model, flags: ['virt-ssbd'] })

/** By name, the best one first. A name keeps its meaning for ever, since guests move between releases. */
export const PROCESSORS = {
  icelake: intel('Icelake-Server-v4'),
  cascadelake: intel('Cascadelake-Server-v4'),
  skylake: intel('Skylake-Server-v4'),
  'epyc-milan': amd('EPYC-Milan-v1'),
  'epyc-rome': amd('EPYC-Rome-v1'),
  epyc: amd('EPYC-v2'),
  broadwell: intel('Broadwell-v4'),
  haswell: intel('Haswell-v4'),
  // What Intel, AMD and the emulation have in common: level 3 of the x86-64 psABI.
  // Only with `xsaveopt` does QEMU raise the last leaf of CPUID to 13, without which guests turn AVX off.
  'x86-64-v3': {
    model: 'Westmere-v1',
    flags: ['abm', 'avx', 'avx2', 'bmi1', 'bmi2', 'f16c', 'fma', 'movbe', 'xsave', 'xsaveopt']
  },
  ivybridge: intel('IvyBridge-v2'),
  sandybridge: intel('SandyBridge-v2'),
  westmere: { model: 'Westmere-v1', flags: [] }
} as const satisfies Readonly<Record<string, Processor>>

export const PROCESSOR_NAMES = Object.keys(PROCESSORS) as ReadonlyArray<keyof typeof PROCESSORS>

/** The value of the field `processor` that leaves the choice to `placement`. */
export const BEST = 'best'

/** The processor that a machine starts with. Empty means that of release 0.1.1, which every hypervisor has. */
export const processorOf = ({
  processor = BEST,
  commonProcessor = ''
}: Pick<Machine, 'processor' | 'commonProcessor'>): string => (processor === BEST ? commonProcessor : processor)

/** The features by which a node offers a processor, and UEFI firmware. */
export const processorFeature = (name: string): string => `processor ${name}`
export const UEFI_FEATURE = 'uefi'

/** A node with QEMU lists one of these among its features. */
export const ACCELERATION = { kvm: 'kvm', tcg: 'emulated' } as const

/** How a node runs virtual machines; undefined if it does not say. */
export const accelerationOf = (features: readonly string[] = []): 'kvm' | 'emulated' | undefined =>
  Object.values(ACCELERATION).find(one => features.includes(one))
