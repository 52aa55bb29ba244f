/**
 * Clients of cloud providers, for the roles `fleet`, `floating-ip` and `placement`.
 *
 * To add a provider, write a `Cloud` in `providers/` and export it from `providers/index.ts`. Settings, schemas, the
 * name of its secret and help texts follow from that list. A team adds one as a module: `provider-module.ts`.
 */
export {
  accountSettings,
  assignAddress,
  CLOUD_NAMES,
  type CloudName,
  openPower,
  openServers,
  POWER_SECRETS,
  powerSettings,
  publicUrl,
  TOKEN_SECRETS
} from './accounts.ts'
export type { Attachment, Created, Instance, Order, Power, Provider, ServerState, Size } from './cloud.ts'
export { ProviderError } from './http-client.ts'
export { loadModule, MODULE_SECRETS, moduleSetting, openModule } from './provider-module.ts'
