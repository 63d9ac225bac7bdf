// The driver of IBM/sarama. test/harness/clients/driver.ts defines its verbs.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/IBM/sarama"
)

type task struct {
	Bootstrap   string             `json:"bootstrap"`
	Access      *access            `json:"access"`
	Topic       string             `json:"topic"`
	Prefix      string             `json:"prefix"`
	Count       int                `json:"count"`
	Codec       string             `json:"codec"`
	Idempotent  bool               `json:"idempotent"`
	SinceMs     *int64             `json:"sinceMs"`
	Group       string             `json:"group"`
	Instance    string             `json:"instance"`
	Rack        string             `json:"rack"`
	Assignor    string             `json:"assignor"`
	Commits     string             `json:"commits"`
	From        string             `json:"from"`
	IsCommitted bool               `json:"isCommitted"`
	Config      map[string]*string `json:"config"`
	Pairs       [][2]*string       `json:"pairs"`
}

type line map[string]any

var (
	stdout sync.Mutex
	verbs  = map[string]func(task, *sarama.Config) error{
		"write": write, "read": read, "create": create, "put": put, "member": member, "stream": stream,
		"make": makeTopic, "drop": drop, "transact": transact, "copy": copyOnce,
	}
)

func say(l line) {
	stdout.Lock()
	defer stdout.Unlock()
	_ = json.NewEncoder(os.Stdout).Encode(l)
}

// untilEnd is done when the harness closes standard input.
func untilEnd() context.Context {
	ctx, end := context.WithCancel(context.Background())
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		end()
	}()
	return ctx
}

func (t task) brokers() []string { return strings.Split(t.Bootstrap, ",") }

func configOf(t task) (*sarama.Config, error) {
	config := sarama.NewConfig()
	config.Version = sarama.MaxVersion
	config.RackID = t.Rack
	config.Net.MaxOpenRequests = 1
	config.Producer.Idempotent = t.Idempotent
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.Return.Successes = true
	// The default of three retries ends after 300 ms, which a failover may exceed.
	config.Producer.Retry.Max = 100
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	if t.Codec != "" {
		if err := config.Producer.Compression.UnmarshalText([]byte(t.Codec)); err != nil {
			return nil, err
		}
	}
	return config, t.Access.apply(config)
}

func withProducer(t task, config *sarama.Config, use func(sarama.SyncProducer) error) error {
	producer, err := sarama.NewSyncProducer(t.brokers(), config)
	if err != nil {
		return err
	}
	return errors.Join(use(producer), producer.Close())
}

func messagesOf(t task) []*sarama.ProducerMessage {
	messages := make([]*sarama.ProducerMessage, t.Count)
	for n := range messages {
		value := sarama.StringEncoder(fmt.Sprintf("%s-%d", t.Prefix, n))
		messages[n] = &sarama.ProducerMessage{Topic: t.Topic, Value: value}
	}
	return messages
}

func write(t task, config *sarama.Config) error {
	return withProducer(t, config, func(producer sarama.SyncProducer) error {
		return producer.SendMessages(messagesOf(t))
	})
}

func put(t task, config *sarama.Config) error {
	return withProducer(t, config, func(producer sarama.SyncProducer) error {
		for _, pair := range t.Pairs {
			message := &sarama.ProducerMessage{Topic: t.Topic, Key: sarama.StringEncoder(*pair[0])}
			if pair[1] != nil {
				message.Value = sarama.StringEncoder(*pair[1])
			}
			if _, _, err := producer.SendMessage(message); err != nil {
				return err
			}
		}
		return nil
	})
}

func stream(t task, config *sarama.Config) error {
	open := untilEnd()
	return withProducer(t, config, func(producer sarama.SyncProducer) error {
		for acked := 0; open.Err() == nil; acked++ {
			message := &sarama.ProducerMessage{Topic: t.Topic, Value: sarama.StringEncoder(strconv.Itoa(acked))}
			if _, _, err := producer.SendMessage(message); err != nil {
				return err
			}
			say(line{"acked": acked + 1})
		}
		return nil
	})
}

// text keeps a null key or value distinct from an empty one.
func text(bytes []byte) any {
	if bytes == nil {
		return nil
	}
	return string(bytes)
}

func read(t task, config *sarama.Config) error {
	client, err := sarama.NewClient(t.brokers(), config)
	if err != nil {
		return err
	}
	defer client.Close()
	offset := sarama.OffsetOldest
	if t.SinceMs != nil {
		if offset, err = client.GetOffset(t.Topic, 0, *t.SinceMs); err != nil {
			return err
		}
	}
	consumer, err := sarama.NewConsumerFromClient(client)
	if err != nil {
		return err
	}
	partition, err := consumer.ConsumePartition(t.Topic, 0, offset)
	if err != nil {
		return err
	}
	for range t.Count {
		message, isOpen := <-partition.Messages()
		if !isOpen {
			return errors.New("the partition consumer stopped")
		}
		say(line{"key": text(message.Key), "value": text(message.Value)})
	}
	return nil
}

// claimHandler is a group handler that needs no setup or cleanup.
type claimHandler func(sarama.ConsumerGroupSession, sarama.ConsumerGroupClaim) error

func (claimHandler) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (claimHandler) Cleanup(sarama.ConsumerGroupSession) error { return nil }
func (handle claimHandler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	return handle(session, claim)
}

// consume rejoins the group after each eager rebalance, until ctx is done.
func consume(ctx context.Context, t task, config *sarama.Config, handle claimHandler) error {
	group, err := sarama.NewConsumerGroup(t.brokers(), t.Group, config)
	if err != nil {
		return err
	}
	for err == nil && ctx.Err() == nil {
		err = group.Consume(ctx, []string{t.Topic}, handle)
	}
	return errors.Join(err, group.Close())
}

// owned tracks running claims, because Sarama has no callback for a cooperative rebalance.
type owned struct {
	sync.Mutex
	partitions map[int32]bool
}

func (o *owned) set(partition int32, isOwned bool) {
	o.Lock()
	defer o.Unlock()
	if isOwned {
		o.partitions[partition] = true
	} else {
		delete(o.partitions, partition)
	}
	say(line{"owns": append([]int32{}, slices.Sorted(maps.Keys(o.partitions))...)})
}

func member(t task, config *sarama.Config) error {
	isAutomatic := t.Commits == "automatic"
	config.Consumer.Offsets.AutoCommit.Enable = isAutomatic
	config.Consumer.Offsets.AutoCommit.Interval = 5 * time.Second
	config.Consumer.Group.InstanceId = t.Instance
	if t.Assignor == "cooperative-sticky" {
		config.Consumer.Group.Rebalance.GroupStrategies = []sarama.BalanceStrategy{
			sarama.NewBalanceStrategyCooperativeSticky(),
		}
	}
	own := owned{partitions: map[int32]bool{}}
	return consume(untilEnd(), t, config, func(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
		own.set(claim.Partition(), true)
		defer own.set(claim.Partition(), false)
		if !isAutomatic {
			defer session.Commit()
		}
		for {
			select {
			case message, isOpen := <-claim.Messages():
				if !isOpen {
					return nil
				}
				session.MarkMessage(message, "")
				say(line{"value": string(message.Value)})
			case <-session.Context().Done():
				return nil
			}
		}
	})
}

func inTransaction(t task, config *sarama.Config, use func(sarama.SyncProducer) error) error {
	transactional := *config
	transactional.Producer.Idempotent = true
	transactional.Producer.Transaction.ID = t.Topic
	return withProducer(t, &transactional, func(producer sarama.SyncProducer) error {
		if err := producer.BeginTxn(); err != nil {
			return err
		}
		if err := use(producer); err != nil {
			return err
		}
		if t.IsCommitted {
			return producer.CommitTxn()
		}
		return producer.AbortTxn()
	})
}

func transact(t task, config *sarama.Config) error {
	return inTransaction(t, config, func(producer sarama.SyncProducer) error {
		return producer.SendMessages(messagesOf(t))
	})
}

func copyOnce(t task, config *sarama.Config) error {
	config.Consumer.Offsets.AutoCommit.Enable = false
	ctx, end := context.WithCancel(context.Background())
	defer end()
	source := t
	source.Topic = t.From
	var copyErr error
	err := consume(ctx, source, config, func(_ sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
		defer end()
		copyErr = inTransaction(t, config, func(producer sarama.SyncProducer) error {
			for range t.Count {
				message, isOpen := <-claim.Messages()
				if !isOpen {
					return errors.New("the partition was revoked")
				}
				copied := &sarama.ProducerMessage{Topic: t.Topic, Value: sarama.ByteEncoder(message.Value)}
				if _, _, err := producer.SendMessage(copied); err != nil {
					return err
				}
				if err := producer.AddMessageToTxn(message, t.Group, nil); err != nil {
					return err
				}
			}
			return nil
		})
		return nil
	})
	return errors.Join(err, copyErr)
}

func withAdmin(t task, config *sarama.Config, use func(sarama.ClusterAdmin) error) error {
	admin, err := sarama.NewClusterAdmin(t.brokers(), config)
	if err != nil {
		return err
	}
	return errors.Join(use(admin), admin.Close())
}

func create(t task, config *sarama.Config) error {
	return withAdmin(t, config, func(admin sarama.ClusterAdmin) error {
		detail := &sarama.TopicDetail{NumPartitions: 1, ReplicationFactor: 3, ConfigEntries: t.Config}
		return admin.CreateTopic(t.Topic, detail, false)
	})
}

func makeTopic(t task, config *sarama.Config) error {
	const key = "retention.ms"
	first, then := "3600000", "7200000"
	return withAdmin(t, config, func(admin sarama.ClusterAdmin) error {
		detail := &sarama.TopicDetail{NumPartitions: 2, ReplicationFactor: 3, ConfigEntries: map[string]*string{key: &first}}
		if err := admin.CreateTopic(t.Topic, detail, false); err != nil {
			return err
		}
		if err := admin.CreatePartitions(t.Topic, 4, nil, false); err != nil {
			return err
		}
		changes := map[string]sarama.IncrementalAlterConfigsEntry{
			key: {Operation: sarama.IncrementalAlterConfigsOperationSet, Value: &then},
		}
		if err := admin.IncrementalAlterConfig(sarama.TopicResource, t.Topic, changes, false); err != nil {
			return err
		}
		topics, err := admin.ListTopics()
		topic, isListed := topics[t.Topic]
		say(line{"seen": line{"isListed": isListed, "partitions": topic.NumPartitions, "retentionMs": topic.ConfigEntries[key]}})
		return err
	})
}

func drop(t task, config *sarama.Config) error {
	return withAdmin(t, config, func(admin sarama.ClusterAdmin) error { return admin.DeleteTopic(t.Topic) })
}

func run() error {
	var t task
	if err := json.Unmarshal([]byte(os.Args[2]), &t); err != nil {
		return err
	}
	config, err := configOf(t)
	if err != nil {
		return err
	}
	return verbs[os.Args[1]](t, config)
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	say(line{"done": true})
}
