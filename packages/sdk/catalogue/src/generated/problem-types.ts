// Made by `npm run docs -- --fix` from the declarations of problems; edit there.
import type { DeclaredProblem } from '../shipped-role.ts'

export const PROBLEM_TYPES: Readonly<Record<string, DeclaredProblem>> = {
  // agent
  ' relayed': {"about":["node"],"reporter":"own-node"},
  // hivemind-backup
  // certificates
  // hivemind-deployer
  // dns
  // fleet
  // floating-ip
  // host
  'host check-fails': {"about":["service"]},
  'host loopback-only': {"about":["service"]},
  // hypervisor
  // placement
  // nginx
  // hivemind-notifier
  // package-server
  // ssh-proxy
  // accounts
}
