package main

import (
	"bytes"
	"log"
	"os"
	"os/signal"
	"runtime/pprof"
	"syscall"
)

// The benchmark adds this file to the relay's main package. It records a CPU profile until SIGUSR1.
func init() {
	file := os.Getenv("BENCH_PROFILE_FILE")
	if file == "" {
		return
	}
	finish := make(chan os.Signal, 1)
	signal.Notify(finish, syscall.SIGUSR1)
	var profile bytes.Buffer
	if err := pprof.StartCPUProfile(&profile); err != nil {
		log.Fatal(err)
	}
	go func() {
		<-finish
		pprof.StopCPUProfile()
		if err := os.WriteFile(file+".part", profile.Bytes(), 0o644); err != nil {
			log.Fatal(err)
		}
		if err := os.Rename(file+".part", file); err != nil {
			log.Fatal(err)
		}
	}()
}
