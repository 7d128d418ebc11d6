package chaos

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"syscall"

	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/test/volume"
)

func secretFaults() []Fault {
	return []Fault{
		{Name: "Secret deleted", Strike: deleteSecret},
		{Name: "Secret with wrong passwords", Expensive: waitsForBackOff, Strike: writeWrongPasswords},
		{Name: "password for the database changed", Strike: changeDatabasePassword},
		{Name: "password for the brokers changed", Expensive: waitsForBackOff, Strike: changeBrokerPassword},
	}
}

func databaseRefuses(c report.Report) bool { return c.Database.Code == report.AuthenticationFailed }
func brokersRefuse(c report.Report) bool   { return c.Broker.Code == report.AuthenticationFailed }

// deleteSecret takes all files away: a relay that runs goes on without them, and one that
// starts waits for them.
func deleteSecret(ctx context.Context, s *Stage, r *mathrand.Rand) (int, error) {
	return s.spoilSecret(ctx, r, func(dir string, _ *Fleet) error { return volume.Remove(dir) },
		func(c report.Report) bool {
			return c.Database.Code == report.CredentialsMissing && c.Broker.Code == report.CredentialsMissing
		})
}

// writeWrongPasswords does the same with passwords that no server takes.
func writeWrongPasswords(ctx context.Context, s *Stage, r *mathrand.Rand) (int, error) {
	return s.spoilSecret(ctx, r, func(dir string, fleet *Fleet) error {
		uri := fmt.Sprintf("postgres://%s:%s@%s/%s", fleet.Name, rand.Text(), s.Database.Address(), database)
		if err := volume.Write(dir, "uri", uri); err != nil {
			return err
		}
		return volume.Write(dir, "password", rand.Text())
	}, func(c report.Report) bool { return databaseRefuses(c) && brokersRefuse(c) })
}

// spoilSecret does that to the Secret of one relay and starts it again, until the new
// process says what is wrong.
func (s *Stage) spoilSecret(ctx context.Context, r *mathrand.Rand, spoil func(dir string, fleet *Fleet) error, felt func(report.Report) bool) (int, error) {
	fleet, place := pick(r, s.Fleets), r.IntN(len(s.Sites))
	pod := fleet.Pods[place]
	return mending(func() (int, error) {
		if err := spoil(s.Secret(fleet, pod.Site), fleet); err != nil {
			return 0, err
		}
		if err := pod.Relay().Signal(syscall.SIGKILL); err != nil {
			return 0, err
		}
		return 1, pod.Await(ctx, "credentials that do not serve", felt)
	}, func() error { return s.WriteSecret(fleet, pod.Site) })
}

// changeDatabasePassword changes a role's password and ends its sessions: the relays
// cannot come back until their Secrets have followed.
func changeDatabasePassword(ctx context.Context, s *Stage, r *mathrand.Rand) (int, error) {
	fleet := pick(r, s.Fleets)
	return s.withOldSecrets(ctx, []*Fleet{fleet}, databaseRefuses, func() error {
		if err := s.Database.ChangePassword(ctx, fleet.Name); err != nil {
			return err
		}
		if _, err := s.Owner.Exec(ctx, "SELECT pg_terminate_backend(pid)"+ofRelays+" AND usename = $1", fleet.Name); err != nil {
			return fmt.Errorf("end the fleet's sessions: %w", err)
		}
		return nil
	})
}

// changeBrokerPassword does the same to the brokers' user of all relays.
func changeBrokerPassword(ctx context.Context, s *Stage, _ *mathrand.Rand) (int, error) {
	return s.withOldSecrets(ctx, s.Fleets, brokersRefuse, func() error {
		if err := s.ChangeBrokerPassword(); err != nil {
			return err
		}
		for _, site := range s.Sites {
			for _, link := range site.Brokers { // Sessions that are logged in stay so.
				if err := errors.Join(link.Cut(), link.Mend(ctx)); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// withOldSecrets changes a password, and lets the Secrets follow when all relays of the
// fleets have been refused.
func (s *Stage) withOldSecrets(ctx context.Context, fleets []*Fleet, refused func(report.Report) bool, change func() error) (int, error) {
	var pods []*Pod
	for _, fleet := range fleets {
		pods = append(pods, fleet.Pods...)
	}
	return mending(func() (int, error) {
		if err := change(); err != nil {
			return 0, err
		}
		return allHurt(ctx, pods, "a password that is refused", refused)
	}, func() (err error) {
		for _, fleet := range fleets {
			for _, site := range s.Sites {
				err = errors.Join(err, s.WriteSecret(fleet, site))
			}
		}
		return err
	})
}
