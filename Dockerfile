# The image of operator and broker. `make image` builds the same layout without Docker.
# Any base with glibc and Node 26 at /usr/local/bin/node will do.
ARG BASE=docker.io/library/node:26-slim

FROM ${BASE} AS build
WORKDIR /src
COPY package.json package-lock.json .npmrc ./
COPY .ci/package.json .ci/
# Scripts are not needed: native add-ons come as packages of their own.
RUN npm ci --ignore-scripts
COPY LICENSE ./
COPY common common
COPY broker broker
COPY controller controller
COPY operator operator
COPY client client
COPY console console
COPY cli cli
COPY package package
COPY charts/image charts/image
RUN node charts/image/stage.ts /stage

FROM ${BASE}
COPY --from=build /stage/packages /
COPY --from=build /stage/application /
WORKDIR /app
# A user whom the platform chose is in no /etc/passwd, and has no home but this.
ENV NODE_ENV=production HOME=/tmp
USER 65532:65532
ENTRYPOINT ["/usr/local/bin/node"]
