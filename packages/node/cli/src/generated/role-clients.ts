// Made by `npm run docs -- --fix` from the code of the roles; edit there.
import { RoleClients } from '@hivemind/command/clients'
import { client as backup } from '@hivemind/role-backup/client'
import { client as certificates } from '@hivemind/role-certificates/client'
import { client as deployer } from '@hivemind/role-deployer/client'
import { client as dns } from '@hivemind/role-dns/client'
import { client as fleet } from '@hivemind/role-fleet/client'
import { client as host } from '@hivemind/role-host/client'
import { client as hypervisor } from '@hivemind/role-hypervisor/client'
import { client as nginx } from '@hivemind/role-nginx/client'
import { client as notifier } from '@hivemind/role-notifier/client'
import { client as sshProxy } from '@hivemind/role-ssh-proxy/client'

export const ROLE_CLIENTS = new RoleClients([backup, certificates, deployer, dns, fleet, host, hypervisor, nginx, notifier, sshProxy])
