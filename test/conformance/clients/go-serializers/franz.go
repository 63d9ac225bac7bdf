package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"os"

	"github.com/bufbuild/protocompile"
	"github.com/hamba/avro/v2"
	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/dynamicpb"
)

// franz-go's package sr has a REST client and the wire format, and leaves the encoding to other libraries.
type franz struct{ client *sr.Client }

var (
	background = context.Background()
	wireFormat sr.ConfluentHeader
)

func newFranz() library {
	options := []sr.ClientOpt{sr.URLs(session.URL)}
	if access := session.Access; access != nil {
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(must(os.ReadFile(access.Authorities)))
		options = append(options, sr.DialTLSConfig(&tls.Config{RootCAs: roots}))
		options = append(options, sr.BasicAuth(access.Username, access.Password))
	}
	return franz{must(sr.NewClient(options...))}
}

func (f franz) register(t task) int {
	return must(f.client.CreateSchema(background, t.Subject, parsed[sr.Schema](t.Schema))).Version
}

// The texts of the referenced schemas, by name.
func (f franz) references(schema sr.Schema) map[string]string {
	texts := map[string]string{}
	for _, each := range schema.References {
		texts[each.Name] = must(f.client.SchemaByVersion(background, each.Subject, each.Version)).Schema.Schema
	}
	return texts
}

func (f franz) avroSchema(schema sr.Schema) avro.Schema {
	names := &avro.SchemaCache{}
	for _, text := range f.references(schema) {
		must(avro.ParseWithCache(text, "", names))
	}
	return must(avro.ParseWithCache(schema.Schema, "", names))
}

func (f franz) serialize(t task) record {
	latest := must(f.client.SchemaByVersion(background, t.Topic+"-value", -1))
	var index []int
	payload := []byte(t.Value)
	switch latest.Type {
	case sr.TypeAvro:
		payload = must(avro.Marshal(f.avroSchema(latest.Schema), parsed[Tide](t.Value)))
	case sr.TypeProtobuf:
		index, payload = []int{tideMessage.Index()}, must(proto.Marshal(protoValue(t)))
	}
	if t.HasIDInHeader {
		return record{Payload: payload, Header: must(wireFormat.AppendEncodeGUID(nil, latest.GUID, index))}
	}
	return record{Payload: append(must(wireFormat.AppendEncode(nil, latest.ID, index)), payload...)}
}

func (f franz) deserialize(t task) any {
	id, guid, rest, err := wireFormat.DecodeIDOrGUID(append(t.Header, t.Payload...))
	check(err)
	var schema sr.Schema
	if guid == "" {
		schema = must(f.client.SchemaByID(background, id))
	} else {
		schema = must(f.client.SchemaByGUID(background, guid)).Schema
	}
	switch schema.Type {
	case sr.TypeAvro:
		var value any
		check(avro.Unmarshal(f.avroSchema(schema), rest, &value))
		return value
	case sr.TypeJSON:
		return json.RawMessage(rest)
	}
	index, rest, err := wireFormat.DecodeIndex(rest, 1)
	check(err)
	files := f.references(schema)
	files["value.proto"] = schema.Schema
	sources := &protocompile.SourceResolver{Accessor: protocompile.SourceAccessorFromMap(files)}
	compiler := protocompile.Compiler{Resolver: protocompile.WithStandardImports(sources)}
	message := dynamicpb.NewMessage(must(compiler.Compile(background, "value.proto"))[0].Messages().Get(index[0]))
	check(proto.Unmarshal(rest, message))
	return protoJSON(message)
}
