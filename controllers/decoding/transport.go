package decoding

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"strings"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

// Transport replaces undecodable objects in lists and watches. controller-runtime has no hook
// between a response and its typed cache, and an unstructured cache needs far more memory.
func Transport(next http.RoundTripper) http.RoundTripper { return transport{next} }

type transport struct{ next http.RoundTripper }

func (t transport) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := t.next.RoundTrip(request)
	if err != nil || response.StatusCode != http.StatusOK {
		return response, err
	}
	isOurAPI := strings.Contains(request.URL.Path, "/apis/"+v1beta1.SchemeGroupVersion.String()+"/")
	if isOurAPI && strings.HasPrefix(response.Header.Get("Content-Type"), "application/json") {
		response.Body, response.ContentLength = &body{Closer: response.Body, source: json.NewDecoder(response.Body)}, -1
	}
	return response, nil
}

// body is a response body in which undecodable objects are replaced. It reads one JSON document at
// a time, so that watch events are not delayed.
type body struct {
	io.Closer

	source  *json.Decoder
	pending bytes.Buffer
}

func (b *body) Read(p []byte) (int, error) {
	if b.pending.Len() == 0 {
		if err := b.fill(); err != nil {
			return 0, err
		}
	}
	return b.pending.Read(p)
}

func (b *body) fill() error {
	var document map[string]json.RawMessage
	err := b.source.Decode(&document)
	switch {
	case err != nil:
	case document["object"] != nil:
		document["object"], err = decodable(document["object"])
	case document["items"] != nil:
		document["items"], err = decodableItems(document["items"])
	}
	if err != nil {
		return err
	}
	return json.NewEncoder(&b.pending).Encode(document)
}

func decodableItems(list json.RawMessage) (json.RawMessage, error) {
	var items []json.RawMessage
	err := json.Unmarshal(list, &items)
	if err != nil {
		return nil, err
	}
	for i := range items {
		items[i], err = decodable(items[i])
		if err != nil {
			return nil, err
		}
	}
	return json.Marshal(items)
}
