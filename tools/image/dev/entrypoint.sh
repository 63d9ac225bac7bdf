#!/bin/bash
# The development image's entry point. A program or a script runs as in Kafka's images. All other arguments mean
# the same as in the production image.
case ${1-} in
  node | tidemark | -*) ;;
  "") exec /etc/kafka/docker/run ;;
  *.sh) exec "$@" ;;
  *) if type -P -- "$1" >/dev/null; then exec "$@"; fi ;;
esac
exec /usr/local/bin/node /app/dist/cli-container-main.js "$@"
