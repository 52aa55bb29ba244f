/** Settings of shipped roles whose defaults would use ports or directories of this machine. */
import { join } from 'node:path'

export const localSettings = (role: string, port: number, directory: string): Record<string, never> =>
  ((
    ({
      dns: { zone: 'hive.internal', listen: `127.0.0.1:${port}` },
      fleet: { providers: { local: { directory: join(directory, 'machines') } } },
      hypervisor: { port: 0 },
      nginx: { port, address: '127.0.0.1' },
      'package-server': { port, address: '127.0.0.1' },
      'ssh-proxy': { port, address: '127.0.0.1', targets: ['127.0.0.1:1'] }
    }) as Record<string, object>
  )[role] as Record<string, never>) ?? {}
