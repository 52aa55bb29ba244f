/** Settings of the role `hivemind-deployer`. */
import * as z from 'zod'

export const config = z.object({
  smallDisks: z
    .boolean()
    .optional()
    .describe(
      'Whether new volumes and disks with no explicit size start small, ' +
        'if they can grow while in use. On by default in clusters that first enabled the role with release ' +
        '0.1.5 or later.'
    ),
  dailyBackups: z
    .boolean()
    .optional()
    .describe(
      'Whether the volumes of applications without any backup schedule are backed up daily. On by default in ' +
        'clusters whose first `backup enable` ran with release 0.1.9 or later.'
    )
})
export type Config = z.output<typeof config>

/** The programs of an upgraded cluster may count on the space that a new disk has had so far. */
export const initialConfig = ({ smallDisks }: Config): Config => (smallDisks === undefined ? { smallDisks: true } : {})
