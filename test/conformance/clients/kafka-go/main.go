// The driver of segmentio/kafka-go. test/harness/clients/driver.ts defines its verbs.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/segmentio/kafka-go/sasl/scram"
)

type task struct {
	Bootstrap, Topic, Prefix, Codec, Group, Commits string

	Access  *struct{ Username, Password, Authorities string }
	Count   int
	SinceMs *int64
	Config  map[string]string
	Pairs   [][2]*string
}

type line map[string]any

var (
	ctx    = context.Background()
	dialer = &kafka.Dialer{Timeout: 10 * time.Second}
	codecs = map[string]kafka.Compression{"gzip": kafka.Gzip, "snappy": kafka.Snappy, "lz4": kafka.Lz4, "zstd": kafka.Zstd}
	verbs  = map[string]func(task){
		"write": write, "read": read, "create": create, "put": put, "member": member, "stream": stream,
		"make": makeTopic, "drop": drop,
	}
)

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func report(l line) {
	fmt.Println(string(must(json.Marshal(l))))
}

// untilEndOfInput is cancelled when the harness closes standard input.
func untilEndOfInput() context.Context {
	open, cancel := context.WithCancel(ctx)
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		cancel()
	}()
	return open
}

func (t task) brokers() []string {
	return strings.Split(t.Bootstrap, ",")
}

func transport() *kafka.Transport {
	return &kafka.Transport{TLS: dialer.TLS, SASL: dialer.SASLMechanism}
}

func (t task) admin() *kafka.Client {
	return &kafka.Client{Addr: kafka.TCP(t.brokers()...), Transport: transport(), Timeout: time.Minute}
}

func (t task) writer() *kafka.Writer {
	return &kafka.Writer{
		Addr:         kafka.TCP(t.brokers()...),
		Transport:    transport(),
		Topic:        t.Topic,
		Balancer:     kafka.BalancerFunc(func(kafka.Message, ...int) int { return 0 }),
		RequiredAcks: kafka.RequireAll,
		Compression:  codecs[t.Codec],
		BatchTimeout: time.Millisecond,
		MaxAttempts:  100,
	}
}

func (t task) readerConfig() kafka.ReaderConfig {
	return kafka.ReaderConfig{
		Brokers:        t.brokers(),
		Dialer:         dialer,
		Topic:          t.Topic,
		GroupID:        t.Group,
		MaxWait:        2 * time.Second,
		IsolationLevel: kafka.ReadCommitted,
	}
}

func write(t task) {
	messages := make([]kafka.Message, t.Count)
	for n := range messages {
		messages[n].Value = fmt.Appendf(nil, "%s-%d", t.Prefix, n)
	}
	check(t.writer().WriteMessages(ctx, messages...))
}

func put(t task) {
	writer := t.writer()
	for _, pair := range t.Pairs {
		message := kafka.Message{Key: []byte(*pair[0])}
		if pair[1] != nil {
			message.Value = []byte(*pair[1])
		}
		check(writer.WriteMessages(ctx, message))
	}
}

func stream(t task) {
	open, writer := untilEndOfInput(), t.writer()
	for n := 0; open.Err() == nil; n++ {
		check(writer.WriteMessages(ctx, kafka.Message{Value: []byte(strconv.Itoa(n))}))
		report(line{"acked": n + 1})
	}
}

func textOrNull(bytes []byte) any {
	if bytes == nil {
		return nil
	}
	return string(bytes)
}

func read(t task) {
	reader := kafka.NewReader(t.readerConfig())
	if t.SinceMs != nil {
		check(reader.SetOffsetAt(ctx, time.UnixMilli(*t.SinceMs)))
	}
	for range t.Count {
		message := must(reader.ReadMessage(ctx))
		report(line{"key": textOrNull(message.Key), "value": textOrNull(message.Value)})
	}
}

// reportAssignment is a logger, because a Reader has no rebalance callback.
func reportAssignment(format string, args ...any) {
	if !strings.HasPrefix(format, "subscribed to topics and partitions") {
		return
	}
	partitions := []int64{}
	for _, key := range reflect.ValueOf(args[0]).MapKeys() {
		partitions = append(partitions, key.FieldByName("partition").Int())
	}
	slices.Sort(partitions)
	report(line{"owns": partitions})
}

func member(t task) {
	config := t.readerConfig()
	config.Logger = kafka.LoggerFunc(reportAssignment)
	if t.Commits == "automatic" {
		config.CommitInterval = 5 * time.Second
	}
	open, reader := untilEndOfInput(), kafka.NewReader(config)
	for {
		message, err := reader.FetchMessage(open)
		if errors.Is(err, context.Canceled) {
			break
		}
		check(err)
		// A rebalance can reject a commit. The harness checks the committed offsets.
		if err := reader.CommitMessages(ctx, message); err != nil {
			fmt.Fprintln(os.Stderr, "commit failed:", err)
		}
		report(line{"value": string(message.Value)})
	}
	check(reader.Close())
}

func createTopic(t task, partitions int, config map[string]string) {
	topic := kafka.TopicConfig{Topic: t.Topic, NumPartitions: partitions, ReplicationFactor: 3}
	for name, value := range config {
		topic.ConfigEntries = append(topic.ConfigEntries, kafka.ConfigEntry{ConfigName: name, ConfigValue: value})
	}
	request := &kafka.CreateTopicsRequest{Topics: []kafka.TopicConfig{topic}}
	check(must(t.admin().CreateTopics(ctx, request)).Errors[t.Topic])
}

func create(t task) {
	createTopic(t, 1, t.Config)
}

func makeTopic(t task) {
	createTopic(t, 2, map[string]string{"retention.ms": "3600000"})
	admin := t.admin()
	check(must(admin.CreatePartitions(ctx, &kafka.CreatePartitionsRequest{
		Topics: []kafka.TopicPartitionsConfig{{Name: t.Topic, Count: 4}},
	})).Errors[t.Topic])
	check(must(admin.IncrementalAlterConfigs(ctx, &kafka.IncrementalAlterConfigsRequest{
		Resources: []kafka.IncrementalAlterConfigsRequestResource{{
			ResourceType: kafka.ResourceTypeTopic,
			ResourceName: t.Topic,
			Configs:      []kafka.IncrementalAlterConfigsRequestConfig{{Name: "retention.ms", Value: "7200000"}},
		}},
	})).Resources[0].Error)
	described := must(admin.DescribeConfigs(ctx, &kafka.DescribeConfigsRequest{
		Resources: []kafka.DescribeConfigRequestResource{{
			ResourceType: kafka.ResourceTypeTopic,
			ResourceName: t.Topic,
			ConfigNames:  []string{"retention.ms"},
		}},
	})).Resources[0]
	check(described.Error)
	seen := line{"isListed": false, "partitions": 0, "retentionMs": described.ConfigEntries[0].ConfigValue}
	// A new client, because each transport caches metadata.
	for _, topic := range must(t.admin().Metadata(ctx, &kafka.MetadataRequest{})).Topics {
		if topic.Name == t.Topic {
			seen["isListed"], seen["partitions"] = true, len(topic.Partitions)
		}
	}
	report(line{"seen": seen})
}

func drop(t task) {
	check(must(t.admin().DeleteTopics(ctx, &kafka.DeleteTopicsRequest{Topics: []string{t.Topic}})).Errors[t.Topic])
}

func main() {
	var t task
	check(json.Unmarshal([]byte(os.Args[2]), &t))
	if t.Access != nil {
		dialer.TLS = &tls.Config{RootCAs: x509.NewCertPool()}
		dialer.TLS.RootCAs.AppendCertsFromPEM(must(os.ReadFile(t.Access.Authorities)))
		dialer.SASLMechanism = must(scram.Mechanism(scram.SHA512, t.Access.Username, t.Access.Password))
	}
	verbs[os.Args[1]](t)
	report(line{"done": true})
}
