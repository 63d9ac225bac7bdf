// The drivers of two libraries, run as `driver LIBRARY SESSION`. test/conformance/serializer.ts describes the tasks.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
	_ "google.golang.org/protobuf/types/known/timestamppb"
)

var session struct {
	URL         string
	Access      *struct{ Username, Password, Authorities string }
	Descriptors [][]byte
}

type task struct {
	Verb, Subject, Topic, Format, Mode string
	Schema, Value                      json.RawMessage
	HasIDInHeader                      bool
	record
}

type record struct {
	Payload []byte `json:"payload"`
	Header  []byte `json:"header,omitempty"`
}

type library interface {
	register(task) (version int)
	serialize(task) record
	deserialize(task) (value any)
}

type Place struct {
	Name string `json:"name" avro:"name"`
}

type Tide struct {
	Place  Place `json:"place" avro:"place"`
	Height int   `json:"height" avro:"height"`
}

var tideMessage protoreflect.MessageDescriptor

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func parsed[T any](text []byte) (value T) {
	check(json.Unmarshal(text, &value))
	return value
}

func protoValue(t task) proto.Message {
	message := dynamicpb.NewMessage(tideMessage)
	check(protojson.Unmarshal(t.Value, message))
	return message
}

func protoJSON(message proto.Message) json.RawMessage {
	return must(protojson.Marshal(message))
}

// What generated code does when it is imported.
func registerDescriptors() {
	for _, bytes := range session.Descriptors {
		var descriptor descriptorpb.FileDescriptorProto
		check(proto.Unmarshal(bytes, &descriptor))
		file := must(protodesc.NewFile(&descriptor, protoregistry.GlobalFiles))
		check(protoregistry.GlobalFiles.RegisterFile(file))
		tideMessage = file.Messages().ByName("Tide")
	}
}

func main() {
	newLibrary := map[string]func() library{"confluent": newConfluent, "franz-go": newFranz}[os.Args[1]]
	check(json.Unmarshal([]byte(os.Args[2]), &session))
	registerDescriptors()
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var t task
		err := input.Decode(&t)
		if err == io.EOF {
			return
		}
		check(err)
		switch t.Verb {
		case "register":
			check(output.Encode(map[string]int{"version": newLibrary().register(t)}))
		case "serialize":
			check(output.Encode(newLibrary().serialize(t)))
		case "deserialize":
			check(output.Encode(map[string]any{"value": newLibrary().deserialize(t)}))
		}
	}
}
