package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"
)

// historian polls and sends in transactions, and prints the events of test/harness/histories/history.ts. It announces a send
// or a commit before it makes it, so that it may be killed at any moment.
type historian struct {
	task
	session *kgo.GroupTransactSession
	sends   int
	// moves counts the times that the consumer was put elsewhere: by the group, or by an abort.
	moves           atomic.Int64
	movesAtLastPoll int64
}

func history(ctx context.Context, t task) error {
	h := &historian{task: t}
	opts := []kgo.Opt{
		kgo.SeedBrokers(strings.Split(t.Bootstrap, ",")...),
		kgo.TransactionalID(t.TransactionalID),
		kgo.TransactionTimeout(10 * time.Second),
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerLinger(0),
		kgo.MetadataMinAge(200 * time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return 200 * time.Millisecond }),
		kgo.RequestRetries(1000),
		kgo.ConsumerGroup(t.Group),
		kgo.SessionTimeout(6 * time.Second),
		kgo.HeartbeatInterval(time.Second),
		kgo.ConsumeTopics(t.Topic),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.FetchMaxWait(500 * time.Millisecond),
		kgo.AdjustFetchOffsetsFn(h.assigned),
	}
	if t.Protocol == "consumer" {
		opts = append(opts, kgo.ServerSideBalancer())
	}
	if t.TransactionVersion == 1 {
		opts = append(opts, kgo.MaxVersions(kversion.V3_9_0()))
	}
	var err error
	h.session, err = kgo.NewGroupTransactSession(opts...)
	for n := 0; err == nil && n < t.Count; n++ {
		err = h.transact(ctx)
	}
	return err
}

type positions = map[string]map[int32]kgo.Offset

func (h *historian) assigned(_ context.Context, at positions) (positions, error) {
	h.moves.Add(1)
	return at, nil
}

func (h *historian) transact(ctx context.Context) error {
	if err := h.session.Begin(); err != nil {
		return err
	}
	say(line{"kind": "begin"})
	var refusal error
	for range 1 + rand.IntN(4) {
		if rand.IntN(2) == 0 {
			h.poll(ctx)
		} else {
			refusal = errors.Join(refusal, h.send(ctx))
		}
	}
	// Every transaction sends, because only its records tell how a commit without an answer has ended.
	refusal = errors.Join(refusal, h.send(ctx))
	// The pause is inside the transaction, so that faults find transactions open at any load.
	time.Sleep(time.Duration(h.PauseMs) * time.Millisecond)
	commits := refusal == nil && rand.IntN(10) > 0
	if commits {
		say(line{"kind": "outcome", "outcome": "unknown"})
	}
	isCommitted, err := h.session.End(ctx, kgo.TransactionEndTry(commits))
	if err != nil {
		return err
	}
	if isCommitted {
		say(line{"kind": "outcome", "outcome": "committed"})
	} else {
		h.moves.Add(1)
		say(line{"kind": "outcome", "outcome": "aborted"})
	}
	return nil
}

func (h *historian) send(ctx context.Context) error {
	h.sends++
	value := fmt.Sprintf("%s:%d", h.Name, h.sends)
	record := &kgo.Record{Topic: h.Topic, Partition: rand.Int32N(h.Partitions), Value: []byte(value)}
	say(line{"kind": "send", "partition": record.Partition, "value": value})
	err := h.session.ProduceSync(ctx, record).FirstErr()
	if err == nil {
		say(line{"kind": "sent", "offset": record.Offset})
	}
	return err
}

func (h *historian) poll(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Millisecond)
	defer cancel()
	moves := h.moves.Load()
	records := placed(h.session.PollRecords(ctx, 50))
	say(line{"kind": "poll", "records": records, "continues": h.moves.Load() == h.movesAtLastPoll})
	h.movesAtLastPoll = moves
}

func placed(fetches kgo.Fetches) []line {
	records := []line{}
	fetches.EachRecord(func(record *kgo.Record) {
		records = append(records, line{"partition": record.Partition, "offset": record.Offset, "value": string(record.Value)})
	})
	return records
}

// reread polls committed records from random offsets, so that brokers read closed segments too. It prints each poll as
// a transaction that sends nothing. franz-go checks the CRC of every batch, and skips no batch that fails.
func reread(ctx context.Context, t task) error {
	cl, err := kgo.NewClient(
		kgo.SeedBrokers(strings.Split(t.Bootstrap, ",")...),
		kgo.MetadataMinAge(200*time.Millisecond),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.FetchMaxWait(100*time.Millisecond),
		kgo.FetchMaxPartitionBytes(32<<10),
	)
	if err != nil {
		return err
	}
	ends := make([]int64, t.Partitions)
	for range t.Count {
		partition := rand.Int32N(t.Partitions)
		cl.AddConsumePartitions(positions{t.Topic: {partition: kgo.NewOffset().At(rand.Int64N(ends[partition] + 1))}})
		limited, cancel := context.WithTimeout(ctx, time.Second)
		fetches := cl.PollRecords(limited, 40)
		cancel()
		cl.RemoveConsumePartitions(map[string][]int32{t.Topic: {partition}})
		fetches.EachPartition(func(fetched kgo.FetchTopicPartition) {
			if fetched.Err == nil {
				ends[fetched.Partition] = max(ends[fetched.Partition], fetched.LastStableOffset-1)
			}
		})
		say(line{"kind": "begin"})
		say(line{"kind": "poll", "records": placed(fetches), "continues": false})
		time.Sleep(time.Duration(t.PauseMs) * time.Millisecond)
	}
	return nil
}
