// Made by `npm run docs -- --fix` from the code of the roles; edit there.
import type { ShippedRole } from '../shipped-role.ts'

export const hivemindDeployer: ShippedRole = {
  name: "hivemind-deployer",
  about: "Rolls out applications, and keeps their replicas running.",
  module: "@hivemind/role-deployer",
  holders: "one",
  systemPackages: [],
  topics: [],
  secrets: ["hivemind-deployer.*"],
  settings: [],
  kinds: [
    {"name":"hivemind-app","fields":[{"name":"version","type":"whole number","about":"Number of the last order. One that was planned before it is refused.","required":true},{"name":"wanted","type":"whole number","about":"Number of the newest release. It only grows: going back is a new release.","required":true},{"name":"serving","type":"whole number","about":"Number of the last release that has passed; 0 for none.","required":true},{"name":"canaryPercent","type":"whole number","about":"Share of the requests that the wanted release gets until it is promoted.","required":false},{"name":"shadow","type":"object","about":"How the wanted release is tried as a shadow first, and the services that lose their `scale` after that.","required":false},{"name":"scale","type":"object","about":"Replicas by service, instead of those of the release.","required":true},{"name":"past","type":"list","about":"The earlier releases that are kept, and what became of them; the newest first.","required":true},{"name":"preview","type":"object","about":"For a preview: how long it lives after an apply, and when it is removed, in milliseconds since 1970.","required":false},{"name":"limited","type":"true or false","about":"Whether it gets default limits, because a deployer has ordered a release.","required":false},{"name":"removing","type":"true or false","about":"Whether it is being removed.","required":false},{"name":"rollout","type":"object","about":"How far the last rollout is.","required":false}]},
    {"name":"hivemind-release","fields":[{"name":"app","type":"text","about":"Name of its application.","required":true},{"name":"number","type":"whole number","about":"Counts the releases of the application.","required":true},{"name":"origin","type":"text","about":"The command that made it.","required":true},{"name":"restores","type":"whole number","about":"For a rollback or restart, the applied release that it repeats.","required":false},{"name":"author","type":"text","about":"Who ordered it.","required":true},{"name":"at","type":"whole number","about":"When, in milliseconds since 1970.","required":true},{"name":"services","type":"object","about":"By service, the number of its revision and of its replicas.","required":true},{"name":"backups","type":"object","about":"By volume, how often it is backed up.","required":false},{"name":"standbys","type":"object","about":"By volume, the seconds between transfers to its standby.","required":false}]},
    {"name":"hivemind-revision","fields":[{"name":"app","type":"text","about":"Name of its application.","required":true},{"name":"service","type":"text","about":"Name of its service.","required":true},{"name":"number","type":"whole number","about":"That of the release that brought it.","required":true},{"name":"spec","type":"object","about":"The service, without its environment and secrets.","required":true},{"name":"images","type":"object","about":"By name, the SHA-256 that its images had.","required":true},{"name":"secret","type":"text","about":"Name of the secret with its environment and secrets; empty if it has none.","required":true},{"name":"secretBytes","type":"whole number","about":"Size of that secret.","required":true}]}
  ],
  protects: {"reserved":[],"privileged":["hivemind-app","hivemind-release","hivemind-revision"],"admin":["hivemind-app","hivemind-release","hivemind-revision"],"secrets":["vm.secret"]},
  asks: [
    {"name":"app-apply","reads":false,"permission":{"needs":"operator","scoped":{}}},
    {"name":"app-rollback","reads":false,"permission":{"needs":"operator","scoped":{}}},
    {"name":"app-restart","reads":false,"permission":{"needs":"operator","scoped":{}}},
    {"name":"app-scale","reads":false,"permission":{"needs":"operator","scoped":{}}},
    {"name":"app-restore","reads":false,"permission":{"needs":"operator","scoped":{"grant":"restores"}}},
    {"name":"app-promote","reads":false,"permission":{"needs":"operator","scoped":{}}},
    {"name":"app-remove","reads":false,"permission":{"needs":"operator","scoped":{}}},
    {"name":"app-list","reads":true,"permission":{"needs":"viewer","scoped":{}}},
    {"name":"app-show","reads":true,"permission":{"needs":"viewer","scoped":{}}},
    {"name":"app-history","reads":true,"permission":{"needs":"viewer","scoped":{}}},
    {"name":"app-replicas","reads":true,"permission":{"needs":"viewer","scoped":{}}},
    {"name":"app-exec","reads":true,"permission":{"needs":"viewer"}}
  ],
  actions: [],
  commands: [
    {"name":"app list","ask":"app-list","reads":true,"permission":{"needs":"viewer","scoped":{}},"fields":[],"about":"List applications, each with the release that serves and the one that is wanted.","examples":["hivemind app list"],"arguments":[],"columns":["app","state","serving","wanted","services","replicas","exposed","expires"],"fromLog":true},
    {"name":"app show","ask":"app-show","reads":true,"permission":{"needs":"viewer","scoped":{}},"fields":[{"name":"name","about":"Name of the application.","kind":"text","required":true}],"about":"Show an application with its services, replicas and releases.","examples":["hivemind app show shop","hivemind app show shop -w"],"arguments":["name"],"columns":[],"fromLog":true},
    {"name":"app history","ask":"app-history","reads":true,"permission":{"needs":"viewer","scoped":{}},"fields":[{"name":"name","about":"Name of the application.","kind":"text","required":true}],"about":"List the last ten releases of an application: who ordered them, and what became of them.","examples":["hivemind app history shop"],"arguments":["name"],"columns":["release","state","origin","at","author","changed","verdict","reason"],"fromLog":true},
    {"name":"app exec","ask":"app-exec","reads":true,"permission":{"needs":"viewer"},"fields":[{"name":"name","about":"Name of the application.","kind":"text","required":true},{"name":"service","about":"Name of the service.","kind":"text","required":true},{"name":"command","about":"Program and its arguments, after \"--\".","kind":"list","required":true,"split":false},{"name":"user","about":"Run it as root, UID or UID:GID; by default as the program of the container.","kind":"text","required":false,"short":"u"},{"name":"replica","about":"Name of the replica; by default the first one that serves.","kind":"text","required":false}],"about":"Run a program in a replica of a service, and exit with its code.","details":"It gets stdin, and a terminal if stdin and stdout are one. It is ended when you leave.","examples":["hivemind app exec shop web -- sh","hivemind app exec shop db -- pg_dump -U postgres shop > shop.sql"],"arguments":["name","service","command"],"columns":[],"next":{"role":"hypervisor","ask":"exec","reads":false},"pipe":{"input":"exec-input"}}
  ],
  monitoring: {"serves":[{"kind":"hivemind-app","noun":"application","list":"app list"}]}
}
