package shards

import "context"

// KeepShards must be called while claims wait for the rate limit, because a relay that calls neither Claim nor KeepShards
// gives up its shards.
func (s *Store) KeepShards(ctx context.Context) error {
	_, err := s.join(ctx)
	return s.HandleError("take shards", err)
}
