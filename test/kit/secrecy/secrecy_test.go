package secrecy

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSecretIsFoundInEveryEncoding(t *testing.T) {
	const secret, other = `p"ä ss/w&rd<%`, "another one"
	inJSON, err := json.Marshal(map[string]string{"error": "no such password: " + secret})
	require.NoError(t, err)
	for name, text := range map[string]string{
		"plain":  "user:" + secret + "@host",
		"quoted": fmt.Sprintf("%q", "user "+secret),
		"JSON":   string(inJSON),
		"URI":    (&url.URL{Scheme: "postgres", User: url.UserPassword("user", secret), Host: "h"}).String(),
		"query":  url.Values{"password": {secret}}.Encode(),
		"base64": base64.StdEncoding.EncodeToString([]byte(secret)),
		"header": "Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte("user:"+secret)),
		"login":  base64.URLEncoding.EncodeToString([]byte("us:"+secret+"\n")) + " was refused",
		"hex":    fmt.Sprintf("%x", "user "+secret),
	} {
		require.Equal(t, []string{secret}, Found(text, other, secret), name)
	}
	require.Empty(t, Found("the password is wrong", secret, other, "", "wrong-password"))

	const nested = `"?s3cretWord`
	twice, err := json.Marshal(fmt.Sprintf("parse %q", url.QueryEscape(nested)))
	require.NoError(t, err)
	require.Equal(t, []string{nested}, Found(string(twice), nested))
}

func TestOneLineOfKeyIsFound(t *testing.T) {
	const key = "-----BEGIN PRIVATE KEY-----\nMIGHAgEAMBMGByqGSM49\nAgEGCCqGSM49AwEHBG0w\n-----END PRIVATE KEY-----\n"
	require.Equal(t, []string{key}, Found("cannot parse AgEGCCqGSM49AwEHBG0w", key))
	require.Empty(t, Found("-----BEGIN PRIVATE KEY----- is missing", key))
}
