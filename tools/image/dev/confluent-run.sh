#!/bin/bash
# Testcontainers and Compose files append their own steps to the first two scripts, which are otherwise empty.
/etc/confluent/docker/configure && /etc/confluent/docker/ensure && exec /etc/confluent/docker/launch "$@"
