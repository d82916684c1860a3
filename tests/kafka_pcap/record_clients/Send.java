// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.URI;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** The Java client. See check.py for what every client does. HTTPS needs javax.net.ssl.trustStore. */
public class Send {
    public static void main(String[] args) throws Exception {
        URI.create(System.getenv("URL")).toURL().openStream().close();
        Map<String, Object> config = Map.of(
                "bootstrap.servers", System.getenv("BROKER"),
                "security.protocol", "SASL_SSL",
                "ssl.truststore.type", "PEM",
                "ssl.truststore.location", System.getenv("CA"),
                "sasl.mechanism", "PLAIN",
                "sasl.jaas.config", "org.apache.kafka.common.security.plain.PlainLoginModule required"
                        + " username=\"alice\" password=\"example\";");
        var input = new BufferedReader(new InputStreamReader(System.in));
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (String value = input.readLine(); value != null; value = input.readLine()) {
                long offset = producer.send(new ProducerRecord<>("orders", value)).get().offset();
                System.out.println("delivered (offset " + offset + ")");
            }
        }
    }
}
