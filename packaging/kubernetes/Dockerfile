# The image of deployment.yaml. From the root of the repository, after the agent's image:
# docker build -f packaging/kubernetes/Dockerfile -t replicated-log:0.18.0 examples

FROM folkmoot:0.18.0
COPY replicated-log.mjs ./
COPY replicated-log ./replicated-log
STOPSIGNAL SIGTERM
HEALTHCHECK NONE
ENTRYPOINT ["node", "replicated-log.mjs"]
