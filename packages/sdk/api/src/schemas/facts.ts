/** Facts about the host of an agent. They come from other nodes, so they are validated by these schemas before use. */
import * as z from 'zod'
import { count, milliseconds, time } from './primitive.ts'

const word = z.string().max(256)
const bytes = count.meta({ description: 'In bytes.' })

/** Each fact by the key under which it is published. */
export const factShapes = {
  host: z.object({
    name: word,
    fqdn: word.nullable().meta({ description: 'From /etc/hosts or the host name, without a DNS query.' }),
    virtualisation: word.nullable().meta({ description: 'Such as kvm or vmware; null on bare metal.' }),
    container: word.nullable().meta({ description: 'Such as docker or lxc; null outside a container.' }),
    vendor: word.nullable(),
    product: word.nullable()
  }),
  os: z.object({ name: word, id: word, version: word, kernel: word, architecture: word }),
  cpu: z.object({
    model: word,
    threads: count,
    usable: count.meta({ description: 'Number of CPU threads available to the agent.' })
  }),
  memory: z.object({
    totalBytes: bytes,
    swapBytes: bytes,
    limitBytes: bytes.nullable().meta({
      description: "Memory limit of the agent's control group; null if there is none."
    })
  }),
  disks: z.array(z.object({ name: word, bytes, rotational: z.boolean(), model: word })),
  filesystems: z.array(z.object({ mount: word, device: word, type: word, bytes })),
  interfaces: z.array(z.object({ name: word, mac: word, addresses: z.array(word) })),
  agent: z.object({ version: word, nodeVersion: word, startedAt: time })
} as const

/** A missing or invalid fact is null. */
export const hostFacts = z
  .object({
    at: time.meta({ description: 'Time of the last change, by the clock of the node.' }),
    ageMs: milliseconds,
    boot: count.meta({ description: 'Number of times the agent has started.' }),
    seq: count.meta({ description: 'Number of updates since that start.' }),
    host: factShapes.host.nullable(),
    os: factShapes.os.nullable(),
    cpu: factShapes.cpu.nullable(),
    memory: factShapes.memory.nullable(),
    disks: factShapes.disks.nullable(),
    filesystems: factShapes.filesystems.nullable(),
    interfaces: factShapes.interfaces.nullable(),
    agent: factShapes.agent.nullable()
  })
  .meta({ id: 'HostFacts' })
export type HostFacts = z.output<typeof hostFacts>
export type FactKey = keyof typeof factShapes
/** The published value of a fact. */
export type Fact<Key extends FactKey> = z.output<(typeof factShapes)[Key]>
