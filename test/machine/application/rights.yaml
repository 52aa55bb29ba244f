name: rights
services:
  mounter: { image: tiny, command: sleep 1d, init: true, network_mode: none, cap_add: [SYS_ADMIN] }
  free: { image: tiny, command: sleep 1d, init: true, network_mode: none, security_opt: ["apparmor:unconfined"] }
