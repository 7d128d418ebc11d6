package kafka

import (
	"context"
	_ "embed" // for pom.xml
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/test/kit/service"
)

// ErrNoJava says that Kafka cannot be fetched or run here; the embedded broker can stand in for it.
var ErrNoJava = errors.New("Kafka needs Java 17 or newer (Debian: default-jre-headless) and Maven (Debian: maven)")

var oldJava = regexp.MustCompile(`version "(1|9|1[0-6])\b`)

//go:embed pom.xml
var pom []byte

// quickStart switches Java's optimising compiler and its check of classes off, and spares it page
// faults.
const quickStart = "-XX:TieredStopAtLevel=1 -XX:+UseTransparentHugePages -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote"

// Fetch downloads the default version ahead of Start.
func Fetch(ctx context.Context, steps service.Steps) error {
	_, err := libraries(ctx, Options{}.defaulted().Version, steps)
	return err
}

// libraries returns the folder of a version's jars, fetched once by Maven.
func libraries(ctx context.Context, version string, steps service.Steps) (string, error) {
	if err := needProgram("java"); err != nil {
		return "", err
	}
	if output, _ := exec.CommandContext(ctx, "java", "-version").CombinedOutput(); oldJava.Match(output) {
		return "", fmt.Errorf("%w: java is too old", ErrNoJava)
	}
	return service.Cached(ctx, "kafka-"+version, func(ctx context.Context, dir string) error {
		return steps.Do("fetch Kafka "+version+" by Maven", 30*time.Second, func() error { return fetch(ctx, dir, version) })
	})
}

func needProgram(program string) error {
	if _, err := exec.LookPath(program); err != nil {
		return fmt.Errorf("%w: %s is missing", ErrNoJava, program)
	}
	return nil
}

func fetch(ctx context.Context, dir, version string) error {
	if err := needProgram("mvn"); err != nil {
		return err
	}
	file := filepath.Join(dir, "pom.xml")
	if err := os.WriteFile(file, pom, 0o644); err != nil {
		return err
	}
	env := append(os.Environ(), "MAVEN_OPTS="+quickStart+" "+os.Getenv("MAVEN_OPTS"))
	err := service.Run(ctx, nil, dir, env, "mvn", "-q", "-B", "-f", file, "-Dkafka.version="+version,
		"dependency:copy-dependencies", "-DoutputDirectory="+dir, "-DincludeScope=runtime")
	if err != nil {
		return service.DownloadFailed("Kafka "+version, err)
	}
	return nil
}

// java returns the command line for a Kafka class. It keeps the JVM out of the system's temporary
// folder, where a killed JVM would leave files.
func (c *Cluster) java(heap, class string, args ...string) []string {
	initial := "128m"
	if c.state.Options.FullSpeed {
		initial = heap // A small heap pauses the broker for 20 ms every two seconds, which would be every contender's p99.
	}
	line := []string{
		"java", "-Xms" + initial, "-Xmx" + heap, "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Djava.io.tmpdir=" + c.temporaryDir(),
		// Java would bind 127.0.0.1 on an IPv6 socket, which WSL 2 does not forward to Docker Desktop.
		"-Djava.net.preferIPv4Stack=true",
		"-cp", filepath.Join(c.state.Libraries, "*"),
	}
	return slices.Concat(line, c.archiveFlags(), []string{class}, args)
}

// TopicsCommand returns the command that kafka-topics.sh runs. Maven has the class but not the
// script.
func (c *Cluster) TopicsCommand() []string {
	command := c.java("256m", "org.apache.kafka.tools.TopicCommand")
	return append([]string{"env", "JAVA_TOOL_OPTIONS=" + quickStart}, command...)
}
