# Every key that needs no admin. Each service runs the probe of its name.
x-small: &small # A replica would otherwise reserve a GiB of the disk.
  storage_opt: { size: 64m }

services:
  plain:
    image: ${REGISTRY}/box

  the_peer:
    <<: *small
    image: ${REGISTRY}/box
    command: sh /probes/peer.sh 'two words' "" a\ b
    container_name: named-peer
    hostname: peer-host
    networks:
      default: { aliases: [peer.example.test] }
      back: { aliases: [back-peer] }
    secrets: [{ source: of-variable, target: owned, uid: "1000", gid: "50", mode: 0440 }]
    configs: [{ source: inline, target: /etc/inline.conf }]
    ports: ["8080:80", "127.0.0.1:8081:80", "8053:53/udp"]
    x-hivemind: { public: true } # The test's addresses are not private ones.
    healthcheck: { test: [CMD, sh, /probes/checks.sh, late], interval: 3s, timeout: 10m, retries: 1, start_period: 10m }

  keyed:
    <<: *small
    image: ${REGISTRY}/box
    entrypoint: [sh, /probes/keyed.sh]
    user: app
    group_add: [audio, "4242"]
    working_dir: /made/here
    env_file: variables.env
    environment:
      REPLACED: environment
      OF_SHELL:
      UNSET:
      EMPTY: ""
      NUMBER: 5432
      LINES_OF_TEXT: "first\nsecond = ü"
      INTERPOLATED: ${OF_DOTENV} ${OF_SHELL} ${MISSING:-default} $$KEPT
    extra_hosts: ["extra.test:192.0.2.7", "host.docker.internal:host-gateway"]
    dns: 198.18.0.1
    links: ["the_peer:linked"]
    sysctls: { net.core.somaxconn: 777, net.ipv4.ip_unprivileged_port_start: 500, kernel.msgmax: 4000 }
    ulimits: { nofile: { soft: 500, hard: 900 }, core: 0, stack: 4194304 }
    secrets: [of-file]
    configs: [of-file]
    healthcheck: { test: sh /probes/checks.sh obedient, interval: 4s, timeout: 20m, retries: 2 }
    restart: "no"
    deploy: { placement: { constraints: [node.labels.zone == ams] } }

  limited:
    <<: *small
    image: ${REGISTRY}/box
    command: [sh, /probes/limited.sh]
    user: "4000"
    init: true
    tty: true
    network_mode: none
    read_only: true
    tmpfs: [/tmp, "/sized:size=2m,exec,mode=700,uid=4000"]
    volumes: [{ type: tmpfs, target: /long, tmpfs: { size: 3m } }]
    cap_drop: [NET_RAW, MKNOD]
    security_opt: ["no-new-privileges:true"]
    mem_limit: 96m
    cpus: 0.5
    pids_limit: 100
    shm_size: 16m

  built:
    <<: *small
    build: { context: ., target: chosen, args: { GIVEN: compose } }
    environment: [VERSION]
    restart: on-failure
    stop_grace_period: 10m

  job:
    <<: *small
    image: ${REGISTRY}/box
    command: [sh, /probes/job.sh]
    volumes: ["shared:/shared"]
    deploy: { mode: replicated-job }
    depends_on:
      the_peer: { condition: service_healthy }

  stored:
    image: ${REGISTRY}/redis
    command: [sh, /probes/stored.sh]
    environment: [VERSION]
    volumes:
      - seeded:/seeded
      - shared:/shared:ro
      - /anonymous
      - ./missing:/missing
      - ./site:/site
      - ./config.txt:/etc/single.txt:ro
    tmpfs: /scratch
    healthcheck: { disable: true }
    stop_signal: SIGUSR1
    stop_grace_period: 10m
    deploy: { restart_policy: { condition: on-failure } }
    depends_on:
      job: { condition: service_completed_successfully }

  inner-service-whose-name-has-more-than-forty-characters:
    <<: *small
    image: ${REGISTRY}/box
    command: [sh, /probes/inner.sh]
    cap_drop: [ALL]
    networks: [back]
    depends_on: [the_peer]
    deploy:
      replicas: 2
      resources: { limits: { cpus: "1", memory: 80m, pids: 90 } }

  sidecar:
    <<: *small
    image: ${REGISTRY}/box
    command: [sh, /probes/sidecar.sh]
    user: app:audio
    stdin_open: true
    network_mode: service:the_peer
    healthcheck: { test: [CMD-SHELL, exec sh /probes/checks.sh hanging], interval: 4s, timeout: 5s, retries: 100 }
    profiles: [chosen]
    restart: always

  scaled:
    <<: *small
    extends: { file: base.yaml, service: base }
    image: ${REGISTRY}/moving
    pull_policy: always
    command: [sh, /probes/scaled.sh]
    scale: 2

  follower:
    <<: *small
    image: ${REGISTRY}/box
    command: sh -c '. /probes/probe.sh; start follower; idle'
    stop_grace_period: 10m
    depends_on:
      built: { condition: service_started, restart: true }

  unchosen:
    image: ${REGISTRY}/box
    profiles: [other]

networks:
  back: { internal: true }
volumes:
  seeded: { x-hivemind: { size: 64m } }
  shared:
secrets:
  of-file: { file: secret.txt }
  of-variable: { environment: OF_SHELL }
configs:
  of-file: { file: config.txt }
  inline: { content: "inline ${OF_SHELL}" }
