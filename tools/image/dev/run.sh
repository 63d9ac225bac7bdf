#!/bin/bash
# Starts the cluster, at the paths where Kafka's images have their start scripts.
/usr/local/bin/node /app/kafka-scripts/cli-kafka-scripts-ready-line.js $$ &
exec /usr/local/bin/node /app/dist/cli-container-main.js up "$@"
