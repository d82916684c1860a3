// SPDX-License-Identifier: GPL-2.0-or-later
// The franz-go and sarama applications. Options are environment variables; see stage.sh.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var ctx, _ = signal.NotifyContext(context.Background(), syscall.SIGTERM)
var id, topic, group, seed = os.Getenv("id"), os.Getenv("topic"), os.Getenv("group"), os.Getenv("seed")

func option(name string) int           { n, _ := strconv.Atoi(os.Getenv(name)); return n }
func millis(name string) time.Duration { return time.Duration(option(name)) * time.Millisecond }
func value(i int) []byte               { return fmt.Appendf(nil, `{"n":%d}`, i) }
func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}

// each calls send n times in every period, up to count times in all.
func each(send func(int)) {
	for i := 1; ctx.Err() == nil; i++ {
		send(i)
		if i == option("count") {
			return
		}
		if i%option("n") == 0 {
			time.Sleep(millis("every"))
		}
	}
}

func franzOptions(more ...kgo.Opt) []kgo.Opt {
	return append(more, kgo.SeedBrokers(seed), kgo.ClientID(id), kgo.DefaultProduceTopic(topic),
		kgo.ProducerBatchCompression(kgo.GzipCompression()),
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelWarn, nil)))
}
func franz(more ...kgo.Opt) *kgo.Client { return must(kgo.NewClient(franzOptions(more...)...)) }
func acked(r *kgo.Record, err error) {
	log.Println("acked", r.Partition, r.Offset, string(r.Value), err)
}

// create takes topics as NAME:12:21, with the replicas of each partition.
func create() {
	request := kmsg.NewPtrCreateTopicsRequest()
	for _, spec := range os.Args[2:] {
		parts := strings.Split(spec, ":")
		t := kmsg.CreateTopicsRequestTopic{Topic: parts[0], NumPartitions: -1, ReplicationFactor: -1}
		for p, replicas := range parts[1:] {
			a := kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(p)}
			for _, r := range replicas {
				a.Replicas = append(a.Replicas, r-'0')
			}
			t.ReplicaAssignment = append(t.ReplicaAssignment, a)
		}
		request.Topics = append(request.Topics, t)
	}
	must(request.RequestWith(ctx, franz()))
}

func trim() {
	var offsets kadm.Offsets
	offsets.AddOffset(topic, 0, int64(option("count")), -1)
	log.Println(kadm.NewClient(franz()).DeleteRecords(ctx, offsets))
}

func franzProduce() {
	c := franz()
	each(func(i int) {
		r := &kgo.Record{Value: value(i)}
		if hot := option("hot"); i%10 < hot {
			r.Key = []byte("unknown")
		} else if hot > 0 {
			r.Key = value(i)
		}
		c.Produce(ctx, r, acked)
	})
	c.Flush(ctx)
}

func franzConsume() {
	c := franz(kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer c.Close()
	for ctx.Err() == nil {
		c.PollRecords(ctx, 20).EachRecord(func(r *kgo.Record) {
			log.Println("got", r.Partition, r.Offset)
			time.Sleep(millis("work"))
		})
	}
}

func franzTransform() {
	s := must(kgo.NewGroupTransactSession(franzOptions(kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic),
		kgo.TransactionalID(id), kgo.FetchIsolationLevel(kgo.ReadCommitted()))...))
	for i := 1; ctx.Err() == nil; i++ {
		fetches := s.PollFetches(ctx)
		s.Begin()
		for _, r := range fetches.Records() {
			acked(s.ProduceSync(ctx, &kgo.Record{Topic: topic + "-out", Value: r.Value}).First())
		}
		log.Println(s.End(ctx, i%20 != 0))
	}
}

func saramaConfig() *sarama.Config {
	sarama.Logger = log.Default()
	c := sarama.NewConfig()
	c.ClientID = id
	c.Producer.Return.Successes = true
	c.Producer.RequiredAcks = sarama.WaitForAll
	c.Producer.Flush.Frequency = 20 * time.Millisecond
	c.Producer.Retry.Max, c.Producer.Retry.Backoff = 20, 500*time.Millisecond
	if option("latest") == 0 {
		c.Consumer.Offsets.Initial = sarama.OffsetOldest
	}
	if option("timeout") > 0 {
		c.Net.ReadTimeout = millis("timeout")
	}
	return c
}

func saramaProduce() {
	p := must(sarama.NewSyncProducer([]string{seed}, saramaConfig()))
	var batch []*sarama.ProducerMessage
	each(func(i int) {
		batch = append(batch, &sarama.ProducerMessage{Topic: topic, Value: sarama.ByteEncoder(value(i))})
		if len(batch) == option("n") {
			log.Println("sent", i, p.SendMessages(batch))
			batch = nil
		}
	})
}

type handler struct{}

func (handler) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (handler) Cleanup(sarama.ConsumerGroupSession) error { return nil }
func (handler) ConsumeClaim(s sarama.ConsumerGroupSession, c sarama.ConsumerGroupClaim) error {
	for m := range c.Messages() {
		log.Println("got", m.Partition, m.Offset, string(m.Value))
		s.MarkMessage(m, "")
		if option("commit") > 0 {
			s.Commit()
		}
	}
	return nil
}

func saramaConsume() {
	g := must(sarama.NewConsumerGroup([]string{seed}, group, saramaConfig()))
	defer g.Close()
	for ctx.Err() == nil {
		log.Println("session ended", g.Consume(ctx, []string{topic}, handler{}))
	}
}

func main() {
	map[string]func(){
		"create": create, "trim": trim, "franz-produce": franzProduce, "franz-consume": franzConsume,
		"franz-transform": franzTransform, "sarama-produce": saramaProduce, "sarama-consume": saramaConsume,
	}[os.Args[1]]()
}
