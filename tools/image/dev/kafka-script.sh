#!/bin/bash
# Each of Kafka's scripts is a link to this file.
exec /usr/local/bin/node /app/kafka-scripts/cli-kafka-scripts-main.js "${0##*/}" "$@"
