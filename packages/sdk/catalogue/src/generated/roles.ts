// Made by `npm run docs -- --fix` from the code of the roles; edit there.
import type { ShippedRole } from '../shipped-role.ts'
import { hivemindBackup } from './hivemind-backup.ts'
import { certificates } from './certificates.ts'
import { hivemindDeployer } from './hivemind-deployer.ts'
import { dns } from './dns.ts'
import { fleet } from './fleet.ts'
import { floatingIp } from './floating-ip.ts'
import { host } from './host.ts'
import { hypervisor } from './hypervisor.ts'
import { placement } from './placement.ts'
import { nginx } from './nginx.ts'
import { hivemindNotifier } from './hivemind-notifier.ts'
import { packageServer } from './package-server.ts'
import { sshProxy } from './ssh-proxy.ts'
import { accounts } from './accounts.ts'

export const SHIPPED_ROLES: readonly ShippedRole[] = [hivemindBackup, certificates, hivemindDeployer, dns, fleet, floatingIp, host, hypervisor, placement, nginx, hivemindNotifier, packageServer, sshProxy, accounts]
