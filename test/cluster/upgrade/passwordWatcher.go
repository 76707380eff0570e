// Watches a prefix as a user with a password, and prints each event and each end of the watch as a line of JSON.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"log"
	"os"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/metadata"
)

var (
	endpoints  = flag.String("endpoints", "", "URLs, separated by commas. The watch begins at the first one")
	cert       = flag.String("cert", "", "without it, plain HTTP")
	key        = flag.String("key", "", "")
	cacert     = flag.String("cacert", "", "")
	user       = flag.String("user", "", "")
	password   = flag.String("password", "", "")
	prefix     = flag.String("prefix", "", "")
	keepsToken = flag.Bool("keeps-token", false, "reconnects with its old token, as older clients do")
	out        = json.NewEncoder(os.Stdout)
)

func connect() (*clientv3.Client, error) {
	config := clientv3.Config{Endpoints: strings.Split(*endpoints, ",")[:1]}
	if !*keepsToken {
		config.Username, config.Password = *user, *password
	}
	if *cert != "" {
		tls, err := transport.TLSInfo{CertFile: *cert, KeyFile: *key, TrustedCAFile: *cacert}.ClientConfig()
		if err != nil {
			return nil, err
		}
		config.TLS = tls
	}
	return clientv3.New(config)
}

// Returns the revision at which the next watch has to begin.
func watch(client *clientv3.Client, from int64) int64 {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	if *keepsToken {
		// While auth is off, the login fails, and the watch needs no token.
		if login, err := client.Authenticate(ctx, *user, *password); err == nil {
			ctx = metadata.AppendToOutgoingContext(ctx, "token", login.Token)
		}
	}
	reason := "closed"
	for response := range client.Watch(ctx, *prefix, clientv3.WithPrefix(), clientv3.WithRev(from)) {
		if err := response.Err(); err != nil {
			reason = err.Error()
		}
		if len(client.Endpoints()) == 1 {
			client.SetEndpoints(strings.Split(*endpoints, ",")...)
		}
		for _, event := range response.Events {
			out.Encode(map[string]any{"key": string(event.Kv.Key), "revision": event.Kv.ModRevision})
			from = event.Kv.ModRevision + 1
		}
	}
	out.Encode(map[string]any{"ended": reason})
	return from
}

func main() {
	flag.Parse()
	client, err := connect()
	if err != nil {
		log.Fatal(err)
	}
	for from := int64(1); ; time.Sleep(100 * time.Millisecond) {
		from = watch(client, from)
	}
}
