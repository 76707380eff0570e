// Sends requests with etcd's Go client, and prints a line for each: when it was due (epoch milliseconds), how many
// milliseconds later it ended, and its error if it failed. It retries nothing. It ends with its input, or after -count.
package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/hex"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

var (
	endpoints = flag.String("endpoints", "", "URLs, separated by commas. https needs ca.crt, client.crt and client.key")
	prefix    = flag.String("prefix", "/load/", "of the keys")
	keys      = flag.Int("keys", 1000, "number of different keys")
	size      = flag.Int("bytes", 256, "of a value")
	rate      = flag.Int("rate", 0, "requests a second, whether or not earlier ones have ended; 0: -writers at a time")
	writers   = flag.Int("writers", 64, "concurrent requests without -rate")
	puts      = flag.Int("puts", 1, "keys in each write; more than one are a transaction")
	compact   = flag.Int("compact", 0, "compacts the history after every so many writes; 0: never")
	count     = flag.Int("count", 1<<62, "of all requests")
	reads     = flag.Bool("reads", false, "every second request is a linearizable read")
)

func connect() (client *clientv3.Client, err error) {
	config := clientv3.Config{Endpoints: strings.Split(*endpoints, ","), Logger: zap.NewNop()}
	if strings.HasPrefix(*endpoints, "https") {
		files := transport.TLSInfo{TrustedCAFile: "ca.crt", CertFile: "client.crt", KeyFile: "client.key"}
		if config.TLS, err = files.ClientConfig(); err != nil {
			return nil, err
		}
	}
	return clientv3.New(config)
}

func request(client *clientv3.Client, number int) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if *reads && number%2 == 1 {
		_, err = client.Get(ctx, fmt.Sprintf("%s%08d", *prefix, (number-1)%*keys))
		return err
	}
	write := put(number)
	if *puts > 1 {
		all := make([]clientv3.Op, *puts)
		for offset := range all {
			all[offset] = put(number**puts + offset)
		}
		write = clientv3.OpTxn(nil, all, nil)
	}
	response, err := client.Do(ctx, write)
	if err != nil || *compact == 0 || (number+1)%*compact != 0 {
		return err
	}
	// A later compaction may have overtaken this one.
	if _, err = client.Compact(ctx, revisionOf(response)); err == rpctypes.ErrCompacted {
		return nil
	}
	return err
}

func put(number int) clientv3.Op {
	// Hex digits can be compressed to half.
	random := make([]byte, *size/2)
	rand.Read(random)
	return clientv3.OpPut(fmt.Sprintf("%s%08d", *prefix, number%*keys), hex.EncodeToString(random))
}

func revisionOf(response clientv3.OpResponse) int64 {
	if response.Txn() != nil {
		return response.Txn().Header.Revision
	}
	return response.Put().Header.Revision
}

func main() {
	flag.Parse()
	client, err := connect()
	if err != nil {
		log.Fatal(err)
	}
	input, end := context.WithCancel(context.Background())
	go func() {
		io.Copy(io.Discard, os.Stdin)
		end()
	}()
	output := bufio.NewWriterSize(os.Stdout, 1<<20)
	lines := log.New(output, "", 0)
	var open sync.WaitGroup
	slots := make(chan bool, *writers)
	began := time.Now()
	for number := 0; number < *count && input.Err() == nil; number++ {
		var due time.Time
		if *rate > 0 {
			due = began.Add(time.Duration(number) * time.Second / time.Duration(*rate))
			time.Sleep(time.Until(due))
		} else {
			slots <- true
			due = time.Now()
		}
		open.Add(1)
		go func(number int) {
			defer open.Done()
			failure := ""
			if err := request(client, number); err != nil {
				failure = err.Error()
			}
			lines.Printf("%d\t%.3f\t%s", due.UnixMilli(), time.Since(due).Seconds()*1000, failure)
			if *rate == 0 {
				<-slots
			}
		}(number)
	}
	open.Wait()
	output.Flush()
}
