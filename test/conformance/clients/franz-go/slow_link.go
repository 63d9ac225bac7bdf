package main

import (
	"context"
	"encoding/json"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

type linkTask struct {
	Name, Verb, Bootstrap, Topic, Group, TransactionalID        string
	MetadataRefreshMs, RequestTimeoutMs, CallTimeoutMs, PauseMs int
	Partitions                                                  int32
	sequence                                                    int
}

// slowLink runs the tasks of test/harness/client-trials/tasks.ts.
func slowLink(ctx context.Context, _ task) error {
	for input := json.NewDecoder(os.Stdin); input.More(); {
		var t linkTask
		if err := input.Decode(&t); err != nil {
			return err
		}
		go t.run(ctx)
	}
	return nil
}

func milliseconds(count int) time.Duration { return time.Duration(count) * time.Millisecond }

func (t *linkTask) run(ctx context.Context) {
	verb := map[string]func(context.Context) error{
		"produce": t.produce, "consume": t.consume, "transact": t.transact, "list": t.list,
	}[t.Verb]
	for ; ; time.Sleep(time.Second) {
		t.report("error", verb(ctx).Error())
	}
}

func (t *linkTask) report(kind, detail string) {
	say(line{"task": t.Name, "atMs": time.Now().UnixMilli(), "kind": kind, "detail": detail})
}

func (t *linkTask) OnBrokerDisconnect(_ kgo.BrokerMetadata, connection net.Conn) {
	t.report("disconnection", connection.RemoteAddr().String())
}

func (t *linkTask) options(more ...kgo.Opt) []kgo.Opt {
	if t.RequestTimeoutMs > 0 {
		more = append(more, kgo.RequestTimeoutOverhead(milliseconds(t.RequestTimeoutMs)))
	}
	return append(more,
		kgo.SeedBrokers(strings.Split(t.Bootstrap, ",")...),
		kgo.MetadataMaxAge(milliseconds(t.MetadataRefreshMs)),
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		// By default, idle connections would be closed within a trial, and be counted as disconnections.
		kgo.ConnIdleTimeout(10*time.Minute),
		kgo.WithHooks(t))
}

func (t *linkTask) nextRecord() *kgo.Record {
	t.sequence++
	return &kgo.Record{Topic: t.Topic, Key: []byte(strconv.Itoa(t.sequence))}
}

func (t *linkTask) produce(ctx context.Context) error {
	producer, err := kgo.NewClient(t.options()...)
	if err != nil {
		return err
	}
	for ; ; time.Sleep(milliseconds(t.PauseMs)) {
		for partition := int32(1); partition < t.Partitions; partition++ {
			producer.Produce(ctx, &kgo.Record{Topic: t.Topic, Partition: partition}, nil)
		}
		producer.Produce(ctx, t.nextRecord(), func(record *kgo.Record, err error) {
			if err != nil {
				t.report("error", err.Error())
			} else {
				t.report("progress", string(record.Key))
			}
		})
	}
}

func (t *linkTask) consume(ctx context.Context) error {
	consumer, err := kgo.NewClient(t.options(kgo.ConsumeTopics(t.Topic))...)
	if err != nil {
		return err
	}
	for {
		fetches := consumer.PollFetches(ctx)
		fetches.EachError(func(_ string, _ int32, err error) { t.report("error", err.Error()) })
		fetches.EachRecord(func(record *kgo.Record) {
			if record.Key != nil {
				t.report("progress", string(record.Key))
			}
		})
	}
}

// franz-go commits only the offsets that a group member has polled, so the task consumes its own output.
func (t *linkTask) transact(ctx context.Context) error {
	options := t.options(kgo.TransactionalID(t.TransactionalID), kgo.ConsumerGroup(t.Group), kgo.ConsumeTopics(t.Topic))
	session, err := kgo.NewGroupTransactSession(options...)
	if err != nil {
		return err
	}
	defer session.Close()
	for {
		if err := session.Begin(); err != nil {
			return err
		}
		record := t.nextRecord()
		if err := session.ProduceSync(ctx, record).FirstErr(); err != nil {
			return err
		}
		time.Sleep(milliseconds(t.PauseMs))
		// Without a context, the poll does not wait.
		session.PollFetches(nil).EachError(func(_ string, _ int32, err error) { t.report("error", err.Error()) })
		isCommitted, err := session.End(ctx, kgo.TryCommit)
		if err != nil {
			return err
		}
		if isCommitted {
			t.report("progress", string(record.Key))
		} else {
			t.report("error", "the transaction was aborted")
		}
	}
}

func (t *linkTask) list(ctx context.Context) error {
	admin, err := kadm.NewOptClient(t.options()...)
	if err != nil {
		return err
	}
	defer admin.Close()
	for ; ; time.Sleep(milliseconds(t.PauseMs)) {
		call, cancel := context.WithTimeout(ctx, milliseconds(t.CallTimeoutMs))
		_, err := admin.ListGroups(call)
		cancel()
		if err != nil {
			return err
		}
		t.report("progress", "")
	}
}
