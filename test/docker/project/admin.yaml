# The keys that need an admin.
services:
  trusted:
    image: ${REGISTRY}/box
    command: [sh, /probes/trusted.sh]
    network_mode: host
    cap_drop: [ALL]
    cap_add: [SYS_NICE, IPC_LOCK]
    security_opt: ["seccomp:unconfined"]
    devices: ["/dev/net/tun:/dev/passed"]
    pids_limit: 20000
    ulimits: { memlock: 32768 }
    volumes: ["${HOST_PATH}:/host", "${HOST_PATH}/new:/new:ro", "bound:/bound", "left:/left"]
  privileged:
    image: ${REGISTRY}/box
    command: [sh, /probes/privileged.sh]
    network_mode: none
    privileged: true
volumes:
  bound:
    driver_opts: { type: none, o: bind, device: "${HOST_PATH}/bound" }
  left: { external: true, name: suite_shared }
