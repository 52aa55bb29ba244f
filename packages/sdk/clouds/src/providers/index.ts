/** The list of providers. The name of an export is the name in settings, pools and addresses. */
export { digitalocean } from './digitalocean.ts'
export { hetzner } from './hetzner.ts'
export { vultr } from './vultr.ts'
