# A Folkmoot agent. From the root of the repository: docker build -f packaging/Dockerfile -t folkmoot .

FROM node:26-slim AS build
WORKDIR /build
COPY package.json package-lock.json .npmrc ./
RUN npm ci --ignore-scripts
COPY tsconfig.base.json tsconfig.build.json rolldown.config.mjs ./
COPY scripts scripts
COPY src src
COPY ui ui
RUN npm run build && npm prune --omit=dev --ignore-scripts

FROM node:26-slim
ENV NODE_ENV=production
RUN apt-get update && apt-get install -y --no-install-recommends tini && rm -rf /var/lib/apt/lists/*
WORKDIR /opt/folkmoot
COPY --from=build /build/node_modules node_modules
COPY --from=build /build/dist dist
COPY package.json LICENSE ./
COPY packaging/config /etc/folkmoot
COPY packaging/folkmoot-under-tini /usr/local/bin/
# Any user id may run it: all can read the files, and all can write to the folder of the state, as to /tmp.
RUN ln -s /opt/folkmoot/dist/agent/main.js /usr/local/bin/folkmoot \
  && chmod -R a+rX package.json LICENSE /etc/folkmoot \
  && chmod 0755 dist/agent/main.js /usr/local/bin/folkmoot-under-tini \
  && install -d -m 1777 /var/lib/folkmoot
# The user `node`, by its number, because Kubernetes cannot check a name for `runAsNonRoot`.
USER 1000:1000
VOLUME /var/lib/folkmoot
EXPOSE 7946/tcp 7946/udp
# An interrupt leaves the cluster; Docker's own choice, SIGTERM, does so by the configuration.
STOPSIGNAL SIGINT
HEALTHCHECK --interval=10s --timeout=5s --start-period=10s CMD ["folkmoot", "ready"]
ENTRYPOINT ["folkmoot-under-tini"]
CMD ["agent", "-config-dir=/etc/folkmoot", "-data-dir=/var/lib/folkmoot", "-snapshot=/var/lib/folkmoot/snapshot", "-rejoin"]
