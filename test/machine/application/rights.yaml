name: rights
x-idle: &idle { image: "tiny@sha256:${DIGEST}", command: sleep 1d, init: true, network_mode: none }
services:
  mounter: { <<: *idle, cap_add: [SYS_ADMIN] }
  free: { <<: *idle, security_opt: ["apparmor:unconfined"] }
