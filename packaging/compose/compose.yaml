# Three servers of examples/replicated-log.mjs and an agent, as one cluster. See docs/guides/KUBERNETES.md#docker-compose.
name: folkmoot

x-member: &member
  build:
    context: ../..
    dockerfile: packaging/Dockerfile
  read_only: true
  cap_drop: [ALL]
  restart: unless-stopped
  networks:
    default:
      # Docker's DNS answers this name with the address of every container that has it.
      aliases: [folkmoot-seeds]

services:
  log:
    <<: *member
    entrypoint: [node, replicated-log.mjs]
    environment:
      PORT: 8080
      SEEDS: folkmoot-seeds
      # An older .env file sets FOLKMOOT_KEY. Compose 2 raises a nested `:?` even if the first variable is set. So the
      # last default is an invalid key: no member starts with it, and the agent's error names the variable.
      FOLKMOOT_ENCRYPT_KEY: &key ${FOLKMOOT_ENCRYPT_KEY:-${FOLKMOOT_KEY:-missing}}
    volumes:
      - ../../examples/replicated-log.mjs:/opt/folkmoot/replicated-log.mjs:ro
      - ../../examples/replicated-log:/opt/folkmoot/replicated-log:ro
    ports:
      - 127.0.0.1::8080
    deploy:
      replicas: 3
    stop_signal: SIGTERM
    stop_grace_period: 30s
    healthcheck:
      test:
        - CMD
        - node
        - -e
        - "fetch('http://127.0.0.1:8080/ready').then(({ ok }) => process.exit(ok ? 0 : 1))"
      interval: 5s
      # Without it, `up --wait` fails if the start takes longer than three intervals.
      start_period: 2m

  agent:
    <<: *member
    command:
      - agent
      - -node=agent
      - -retry-join=folkmoot-seeds
      - -data-dir=/var/lib/folkmoot
      - -http-addr=0.0.0.0:8500
      - -dns-addr=0.0.0.0:8600
    environment:
      FOLKMOOT_ENCRYPT_KEY: *key
      FOLKMOOT_HTTP_WRITE_TOKEN: ${FOLKMOOT_TOKEN:?make one with folkmoot keygen}
      # The label that the program gives its node. All members need the same.
      FOLKMOOT_LABEL: log
      FOLKMOOT_HTTP_HOSTS: agent
    volumes:
      - agent-data:/var/lib/folkmoot
    ports:
      - 127.0.0.1:8500:8500
      - 127.0.0.1:8600:8600/udp
    healthcheck:
      test: [CMD, folkmoot, ready]
      interval: 5s
      start_period: 2m

volumes:
  agent-data:
