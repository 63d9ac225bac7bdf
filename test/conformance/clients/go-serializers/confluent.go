package main

import (
	"github.com/confluentinc/confluent-kafka-go/v2/kafka"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/avrov2"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/jsonschema"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/protobuf"
	"google.golang.org/protobuf/types/dynamicpb"
)

// The serializers of confluent-kafka-go.
type confluent struct{ client schemaregistry.Client }

func newConfluentClient() schemaregistry.Client {
	config := schemaregistry.NewConfig(session.URL)
	if access := session.Access; access != nil {
		config = schemaregistry.NewConfigWithBasicAuthentication(session.URL, access.Username, access.Password)
		config.SslCaLocation = access.Authorities
	}
	config.MaxRetries = 0
	return must(schemaregistry.NewClient(config))
}

func newConfluent() library { return confluent{newConfluentClient()} }

func (c confluent) register(t task) int {
	schema := parsed[schemaregistry.SchemaInfo](t.Schema)
	must(c.client.Register(t.Subject, schema, false))
	return must(newConfluentClient().GetVersion(t.Subject, schema, false))
}

func (c confluent) serialize(t task) record {
	config := *serde.NewSerializerConfig()
	config.AutoRegisterSchemas, config.UseLatestVersion = t.Mode == "register", t.Mode == "latest"
	var serializer serde.Serializer
	var base *serde.BaseSerializer
	var value any = new(parsed[Tide](t.Value))
	switch parsed[schemaregistry.SchemaInfo](t.Schema).SchemaType {
	case "AVRO":
		s := must(avrov2.NewSerializer(c.client, serde.ValueSerde, &avrov2.SerializerConfig{SerializerConfig: config}))
		serializer, base = s, &s.BaseSerializer
	case "JSON":
		validating := &jsonschema.SerializerConfig{SerializerConfig: config, EnableValidation: true}
		s := must(jsonschema.NewSerializer(c.client, serde.ValueSerde, validating))
		serializer, base = s, &s.BaseSerializer
	case "PROTOBUF":
		s := must(protobuf.NewSerializer(c.client, serde.ValueSerde, &protobuf.SerializerConfig{SerializerConfig: config}))
		serializer, base, value = s, &s.BaseSerializer, protoValue(t)
	}
	if t.HasIDInHeader {
		base.SchemaIDSerializer = serde.HeaderSchemaIDSerializer
	}
	headers, payload, err := serializer.SerializeWithHeaders(t.Topic, value)
	check(err)
	if len(headers) == 0 {
		return record{Payload: payload}
	}
	return record{Payload: payload, Header: headers[0].Value}
}

func (c confluent) deserialize(t task) any {
	var headers []kafka.Header
	if t.Header != nil {
		headers = []kafka.Header{{Key: "__value_schema_id", Value: t.Header}}
	}
	into := func(deserializer serde.Deserializer, value any) any {
		check(deserializer.DeserializeWithHeadersInto(t.Topic, headers, t.Payload, value))
		return value
	}
	switch t.Format {
	case "AVRO":
		return into(must(avrov2.NewDeserializer(c.client, serde.ValueSerde, avrov2.NewDeserializerConfig())), &Tide{})
	case "JSON":
		validating := &jsonschema.DeserializerConfig{EnableValidation: true}
		return into(must(jsonschema.NewDeserializer(c.client, serde.ValueSerde, validating)), &Tide{})
	}
	message := dynamicpb.NewMessage(tideMessage)
	into(must(protobuf.NewDeserializer(c.client, serde.ValueSerde, protobuf.NewDeserializerConfig())), message)
	return protoJSON(message)
}
