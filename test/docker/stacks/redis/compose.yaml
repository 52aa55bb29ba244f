services:
  redis:
    image: redis
    command: --appendonly yes
    sysctls: { net.core.somaxconn: 1024 }
    healthcheck: { test: [CMD, redis-cli, ping], interval: 5s }
  worker:
    image: redis
    user: redis
    init: true
    command:
      - sh
      - -ec
      - |
        while number=$$(redis-cli -h redis brpoplpush tasks taken 0); do
          redis-cli -h redis lpush results "the square of $$number is $$((number * number))"
        done
    depends_on:
      redis: { condition: service_healthy }
  client:
    image: redis
    command: sh -ec 'redis-cli -h redis lpush tasks 12; redis-cli -h redis brpop results 120'
    deploy: { mode: replicated-job }
    depends_on: [worker]
