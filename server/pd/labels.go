package pd

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
)

// Store labels describe a store's topology, such as zone=a, and its properties, such as disk=ssd. A store applies the labels in its
// configuration at every startup. Other labels, set through the API, are preserved.

// labelPattern matches the label keys and values that PD accepts.
var labelPattern = regexp.MustCompile(`^[$]?[A-Za-z0-9]([-A-Za-z0-9_./]*[A-Za-z0-9])?$`)

// CheckLabel returns an error for a label that PD would reject. The value may be empty.
func CheckLabel(key, value string) error {
	for _, text := range []string{key, value} {
		if !labelPattern.MatchString(text) && (text != "" || text == key) {
			return fmt.Errorf("invalid label %s=%s: want letters, digits and -_./ between them", key, value)
		}
	}
	return nil
}

// Labels converts a map to store labels, sorted by key.
func Labels(m map[string]string) []*metapb.StoreLabel {
	var out []*metapb.StoreLabel
	for key, value := range m {
		out = append(out, &metapb.StoreLabel{Key: key, Value: value})
	}
	slices.SortFunc(out, func(a, b *metapb.StoreLabel) int { return cmp.Compare(a.Key, b.Key) })
	return out
}

// mergeLabels returns known with changes applied. A change replaces the label with the same key, or removes it if the value is
// empty.
func mergeLabels(known, changes []*metapb.StoreLabel) []*metapb.StoreLabel {
	out := slices.Clone(known)
	for _, l := range changes {
		out = slices.DeleteFunc(out, func(o *metapb.StoreLabel) bool { return strings.EqualFold(o.Key, l.Key) })
		if l.Value != "" {
			out = append(out, l)
		}
	}
	return out
}

// LabelStore sets labels of a store. An empty value removes the label.
func (c *Core) LabelStore(ctx context.Context, id uint64, labels map[string]string) error {
	for key, value := range labels {
		if err := CheckLabel(key, value); err != nil {
			return refuse(pdpb.ErrorType_INVALID_VALUE, "%v", err)
		}
	}
	if err := c.enter(); err != nil {
		return err
	}
	defer c.mu.Unlock()
	s, err := c.member(id)
	if err != nil {
		return err
	}
	meta := cloneStore(s.Meta)
	meta.Labels = mergeLabels(meta.Labels, Labels(labels))
	return c.saveMeta(ctx, meta)
}
