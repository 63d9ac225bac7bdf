# Builds the same layout as the daemonless build of `make image`. With Podman, `--format docker` keeps the health check.
# BASE provides Node 26, npm and glibc. Only Node and its libraries go into the image.
ARG BASE=docker.io/library/node:26-slim

FROM ${BASE} AS build
USER 0
WORKDIR /src
COPY package.json package-lock.json .npmrc ./
COPY .ci/package.json .ci/
COPY package/libraries/package.json package/libraries/
# Scripts are not needed: native add-ons come as packages of their own.
RUN npm ci --ignore-scripts
COPY LICENSE tsconfig.json ./
COPY common common
COPY broker broker
COPY controller controller
COPY operator operator
COPY client client
COPY console console
COPY mirror mirror
COPY cli cli
COPY package package
COPY tools/image tools/image
RUN node tools/image/stage.ts /stage

FROM scratch AS production
COPY --from=build /stage/system /
COPY --from=build /stage/packages /
COPY --from=build /stage/application /
# These settings repeat tools/image/runtime-config.ts.
WORKDIR /app
USER 65532:65532
ENV PATH=/usr/local/bin:/usr/bin:/bin NODE_ENV=production HOME=/tmp
EXPOSE 9092/tcp
VOLUME /var/lib/tidemark
HEALTHCHECK --interval=5s --timeout=10s --start-period=60s --retries=3 CMD ["/usr/local/bin/tidemark", "health"]
ENTRYPOINT ["/usr/local/bin/node", "/app/dist/cli-container-main.js"]

# The development image (`--target dev`) adds a shell, tools from Debian's packages, and Kafka's scripts.
FROM build AS build-dev
RUN node tools/image/stage.ts /stage-dev dev

FROM production AS dev
COPY --from=build-dev /stage-dev/dev /
WORKDIR /
ENTRYPOINT ["/usr/local/bin/entrypoint.sh"]

# The last stage is the default target.
FROM production
