// SPDX-License-Identifier: GPL-2.0-or-later
import com.fasterxml.jackson.databind.ObjectMapper;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.*;

/** Runs Java clients for clients.py, which documents the commands. Reads and writes one line of JSON per command. */
public class Clients {
    record Command(String action, String client, Map<String, String> config, String topic, int partitions, long offset,
                   int broker, String group, List<Outgoing> records, Map<Long, AcknowledgeType> acknowledgments) {}
    record Outgoing(String topic, int partition, String key, String payload) {}
    record Outcome(Long offset, Short error_code) {}
    record Polled(String topic, int partition, long offset, String key, String payload, Short delivery_count) {
        Polled(ConsumerRecord<String, String> r) {
            this(r.topic(), r.partition(), r.offset(), r.key(), r.value(), r.deliveryCount().orElse(null));
        }
    }

    static final Duration TIMEOUT = Duration.ofSeconds(60);
    static final Map<String, Producer<String, String>> producers = new HashMap<>();
    static final Map<String, Consumer<String, String>> consumers = new HashMap<>();
    static final Map<String, ShareConsumer<String, String>> shareConsumers = new HashMap<>();
    static Admin admin;

    public static void main(String[] arguments) throws Exception {
        admin = Admin.create(Map.of("bootstrap.servers", arguments[0]));
        var json = new ObjectMapper();
        for (var input = new Scanner(System.in); input.hasNextLine();) {
            System.out.println(json.writeValueAsString(run(json.readValue(input.nextLine(), Command.class))));
        }
    }

    static Object run(Command c) throws Exception {
        var producer = producers.get(c.client);
        var consumer = consumers.get(c.client);
        var shareConsumer = shareConsumers.get(c.client);
        var text = new StringDeserializer();
        switch (c.action) {
            case "producer" -> producers.put(c.client,
                new KafkaProducer<>(new HashMap<>(c.config), new StringSerializer(), new StringSerializer()));
            case "init_transactions" -> producer.initTransactions();
            case "begin_transaction" -> producer.beginTransaction();
            case "commit_transaction" -> producer.commitTransaction();
            case "abort_transaction" -> producer.abortTransaction();
            case "send" -> { return send(producer, c.records); }
            case "consumer" -> {
                consumer = new KafkaConsumer<>(new HashMap<>(c.config), text, text);
                consumer.assign(consumer.partitionsFor(c.topic).stream()
                    .map(info -> new TopicPartition(c.topic, info.partition())).toList());
                consumers.put(c.client, consumer);
            }
            case "seek" -> consumer.seek(new TopicPartition(c.topic, 0), c.offset);
            case "read" -> { return read(consumer); }
            case "share_consumer" -> {
                shareConsumer = new KafkaShareConsumer<>(new HashMap<>(c.config), text, text);
                shareConsumer.subscribe(List.of(c.topic));
                shareConsumers.put(c.client, shareConsumer);
            }
            case "share_poll" -> { return sharePoll(shareConsumer, c.acknowledgments); }
            case "close" -> (producer != null ? producers : consumer != null ? consumers : shareConsumers)
                .remove(c.client).close();
            case "create_topic" -> createTopic(c);
            case "move_partition" -> movePartition(new TopicPartition(c.topic, 0), c.broker);
            case "configure_group" -> configureGroup(c);
            default -> throw new IllegalArgumentException(c.action);
        }
        return null;
    }

    static List<Outcome> send(Producer<String, String> producer, List<Outgoing> records) throws Exception {
        var futures = records.stream()
            .map(r -> producer.send(new ProducerRecord<>(r.topic, r.partition, r.key, r.payload))).toList();
        producer.flush();
        var outcomes = new ArrayList<Outcome>();
        for (var future : futures) {
            try {
                outcomes.add(new Outcome(future.get().hasOffset() ? future.get().offset() : null, null));
            } catch (ExecutionException e) {
                outcomes.add(new Outcome(null, Errors.forException(e.getCause()).code()));
            }
        }
        return outcomes;
    }

    static List<Polled> read(Consumer<String, String> consumer) {
        var polled = new ArrayList<Polled>();
        consumer.endOffsets(consumer.assignment()).forEach((partition, end) -> {
            while (consumer.position(partition) < end) {
                consumer.poll(Duration.ofMillis(100)).forEach(r -> polled.add(new Polled(r)));
            }
        });
        return polled;
    }

    static List<Polled> sharePoll(ShareConsumer<String, String> consumer, Map<Long, AcknowledgeType> types) {
        var polled = new ArrayList<Polled>();
        for (var r : consumer.poll(TIMEOUT)) {
            polled.add(new Polled(r));
            consumer.acknowledge(r, types.getOrDefault(r.offset(), AcknowledgeType.ACCEPT));
        }
        consumer.commitSync().values().forEach(result -> result.ifPresent(error -> { throw error; }));
        return polled;
    }

    static void createTopic(Command c) throws Exception {
        var replicas = new HashMap<Integer, List<Integer>>();
        for (int partition = 0; partition < c.partitions; partition++) {
            replicas.put(partition, List.of(1));
        }
        admin.createTopics(List.of(new NewTopic(c.topic, replicas).configs(c.config))).all().get();
    }

    static void movePartition(TopicPartition partition, int broker) throws Exception {
        var target = Optional.of(new NewPartitionReassignment(List.of(broker)));
        admin.alterPartitionReassignments(Map.of(partition, target)).all().get();
        while (!admin.listPartitionReassignments().reassignments().get().isEmpty()) {
            Thread.sleep(100);
        }
    }

    static void configureGroup(Command c) throws Exception {
        var changes = c.config.entrySet().stream()
            .map(e -> new AlterConfigOp(new ConfigEntry(e.getKey(), e.getValue()), AlterConfigOp.OpType.SET)).toList();
        var group = new ConfigResource(ConfigResource.Type.GROUP, c.group);
        admin.incrementalAlterConfigs(Map.of(group, changes)).all().get();
    }
}
