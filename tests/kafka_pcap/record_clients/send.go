// SPDX-License-Identifier: GPL-2.0-or-later
// The franz-go client. With -keylog, it honors SSLKEYLOGFILE. See check.py for what every client does.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"flag"
	"fmt"
	"log"
	"net/http"
	"os"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	logKeys := flag.Bool("keylog", false, "append the TLS keys to $SSLKEYLOGFILE")
	flag.Parse()
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(must(os.ReadFile(os.Getenv("CA"))))
	if *logKeys {
		config.KeyLogWriter = must(os.OpenFile(os.Getenv("SSLKEYLOGFILE"), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600))
	}
	web := http.Client{Transport: &http.Transport{TLSClientConfig: config}}
	must(web.Get(os.Getenv("URL"))).Body.Close()

	client := must(kgo.NewClient(
		kgo.SeedBrokers(os.Getenv("BROKER")),
		kgo.DialTLSConfig(config),
		kgo.SASL(plain.Auth{User: "alice", Pass: "example"}.AsMechanism()),
		kgo.ProducerBatchCompression(kgo.NoCompression()),
	))
	defer client.Close()
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		record := &kgo.Record{Topic: "orders", Value: []byte(input.Text())}
		fmt.Printf("delivered (offset %d)\n", must(client.ProduceSync(context.Background(), record).First()).Offset)
	}
}
