// SPDX-License-Identifier: GPL-2.0-or-later
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Produces records over TLS. Arguments: address, CA file, topic, values. The property "tls" sets the version. */
public class Send {
    public static void main(String[] args) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", args[0], "security.protocol", "SSL",
                "ssl.truststore.type", "PEM", "ssl.truststore.location", args[1],
                "ssl.enabled.protocols", System.getProperty("tls"));
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (int i = 3; i < args.length; i++) {
                producer.send(new ProducerRecord<>(args[2], args[i])).get();
            }
        }
    }
}
