# Start it with `docker compose up`. Clients on the host use localhost:9092, and other services use kafka:19092.
# The schema registry is at http://localhost:8082 and http://kafka:8082.
services:
  kafka:
    image: ${TIDEMARK_IMAGE:-docker.io/local/tidemark:0.8.0}
    ports:
      - "127.0.0.1:9092:9092"
      - "127.0.0.1:8082:8082"
      - "127.0.0.1:9080:9080"
    environment:
      KAFKA_LISTENERS: HOST://:9092,DOCKER://:19092
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9092,DOCKER://kafka:19092
      TIDEMARK_SCHEMAS: "true"
      # The service prints the web console's address.
      TIDEMARK_CONSOLE: "true"
    volumes:
      - data:/var/lib/tidemark
      - ./topics.yaml:/etc/tidemark/topics.yaml:ro

  # Replace this service with your application. It prints the records of `orders`.
  consumer:
    image: ${TIDEMARK_IMAGE:-docker.io/local/tidemark:0.8.0}
    command: [consume, orders, --group, example, --bootstrap, "kafka:19092"]
    restart: on-failure
    # The image's health check is for a cluster.
    healthcheck:
      test: [NONE]
    depends_on:
      kafka:
        condition: service_healthy

volumes:
  data:
