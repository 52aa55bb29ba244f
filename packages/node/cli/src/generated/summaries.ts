// Made by `npm run docs -- --fix` from the commands and program/menu.ts; edit there.
export const SUMMARIES: Readonly<Record<string, string>> = {
  status:
    "Show a summary of the cluster.",
  problems:
    "List the problems of the cluster, with their causes and remedies.",
  why:
    "Troubleshoot a route, application, node, role or other object: show the root cause and its history.",
  log:
    "Read and write the replicated log.",
  ui:
    "Open the web console (dashboard), until Ctrl-C.",
  apply:
    "Deploy the application of a Compose file, or apply the configuration of a cluster.",
  plan:
    "Show what \"hivemind apply\" would change, and what it would expose.",
  app:
    "Inspect and operate applications.",
  volume:
    "Manage the persistent volumes of containers.",
  backup:
    "Make, list, check and restore backups.",
  route:
    "Route web and TCP traffic to services (ingress).",
  setup:
    "Install hivemind on machines over ssh, and make them a cluster or add them to yours.",
  init:
    "Create a cluster with this node as its first voter.",
  join:
    "Join a cluster.",
  node:
    "Manage the nodes of the cluster.",
  upgrade:
    "Upgrade the cluster to another release, node by node.",
  person:
    "Manage the people who may use the cluster from anywhere.",
  vm:
    "Manage virtual machines and single containers.",
  pool:
    "Manage autoscaling pools of cloud machines.",
  user:
    "Manage the users of the ssh proxies.",
  role:
    "Enable, update and write roles, the programs that do the work.",
  lab:
    "Run a test cluster on this machine."
}
