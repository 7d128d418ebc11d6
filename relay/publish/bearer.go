package publish

import (
	"context"
	"errors"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Token implements sarama.AccessTokenProvider.
func (l *login) Token() (*sarama.AccessToken, error) {
	if l.identity != nil {
		token, err := l.cloud.KafkaToken(context.Background())
		return &sarama.AccessToken{Token: token, Extensions: l.extensions}, err
	}
	if l.tokens == nil {
		return &sarama.AccessToken{Token: l.fileToken, Extensions: l.extensions}, nil
	}
	token, err := l.tokens.Token()
	if err != nil {
		return nil, err
	}
	token.Extensions = l.extensions
	return token, nil
}

func (l *login) setBearer(a *settings.Authentication, m fileContents) (err error) {
	l.extensions = a.Extensions
	if a.Identity != nil {
		return nil
	}
	if a.OAuth != nil {
		l.tokens, err = newTokenSource(*a.OAuth, m)
		return err
	}
	if !bearer.MatchString(m.token) {
		return &Problem{
			Code: report.CredentialsInvalid, Details: []string{report.DetailToken},
			Err: errors.New(`the token file holds no bearer token: write the token alone, without "Bearer", quotes or JSON`),
		}
	}
	l.fileToken = m.token
	return nil
}
