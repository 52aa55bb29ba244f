/** The processor architectures of images and nodes, under the names that images use. Pure. */
import * as z from 'zod'

/** The capability of hypervisors that record an image's architecture. The log lists it after `upgrade finish`. */
export const IMAGE_ARCHITECTURES = 'hypervisor.image-architectures/1'

export const architectureName = z
  .string()
  .regex(/^[a-z0-9]{1,16}$/, 'expected a CPU architecture such as amd64 or arm64')

const ALIASES: ReadonlyMap<string, string> = new Map(
  Object.entries({
    x64: 'amd64',
    x86_64: 'amd64',
    'x86-64': 'amd64',
    aarch64: 'arm64',
    ia32: '386',
    i386: '386',
    ppc64: 'ppc64le'
  })
)

/** Images name architectures as Go does. @param name - as in `process.arch` or `uname -m` */
export const goArchitecture = (name: string): string => ALIASES.get(name) ?? name

/** Release 0.1.3 recorded the architecture of neither images nor nodes, so an unknown one fits every other. */
export const fitsArchitecture = (one: string | undefined, other: string | undefined): boolean =>
  one === undefined || other === undefined || one === other
