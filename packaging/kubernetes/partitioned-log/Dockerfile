# The image of statefulset.yaml. From the root of the repository, after the agent's image:
# docker build -f packaging/kubernetes/partitioned-log/Dockerfile -t partitioned-log:0.18.0 examples

FROM folkmoot:0.18.0
COPY partitioned-log.mjs ./
COPY partitioned-log ./partitioned-log
STOPSIGNAL SIGTERM
HEALTHCHECK NONE
ENTRYPOINT ["node", "partitioned-log.mjs"]
