package raftstore

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
)

// This file has the formats of replicated atomic writes; atomicresolve.go has the protocol. Numbers are uvarints.
//
//	part      changes as in a write; whether it is the coordinator; region, term and index of each link; then the length of all
//	          that follows the changes, in 2 bytes
//	decision  index of the last committed part; index of the first aborted part, or 0
//	state     last committed part, recorded index, start and end of the aborted range; region and index of each partner

// link names a part of an atomic write by its entry.
type link struct{ region, term, index uint64 }

// partHeader describes the write of a part. The coordinator links to all participants, and these link to the coordinator. A
// part without links is a write that depends on an earlier part of its log.
type partHeader struct {
	coordinator bool
	links       []link
}

const (
	// partsMax bounds the regions of a replicated atomic write.
	partsMax = 64
	// partLengthBytes is the size of a part's last field.
	partLengthBytes = 2
	// linkBytes is enough for most links. It only sizes buffers.
	linkBytes = 12
)

// asPart turns the payload of a write into that of a part.
func asPart(payload []byte, h partHeader) []byte {
	payload[1] = byte(kindPart)
	changesEnd, coordinator := len(payload), byte(0)
	if h.coordinator {
		coordinator = 1
	}
	payload = append(payload, coordinator)
	for _, l := range h.links {
		payload = appendUvarints(payload, l.region, l.term, l.index)
	}
	return binary.BigEndian.AppendUint16(payload, uint16(len(payload)-changesEnd))
}

// splitPartBody separates the changes of a part from its encoded header, which is not empty.
func splitPartBody(body []byte) (changes, header []byte, err error) {
	end := len(body) - partLengthBytes
	if end < 0 {
		return nil, nil, fmt.Errorf("%w: part of %d bytes", errBadCommand, len(body))
	}
	length := int(binary.BigEndian.Uint16(body[end:]))
	if length == 0 || length > end {
		return nil, nil, fmt.Errorf("%w: part with a header of %d bytes", errBadCommand, length)
	}
	return body[:end-length], body[end-length : end], nil
}

// decode reads the header from the body of a part. It reuses the memory of h.links.
func (h *partHeader) decode(body []byte) error {
	_, rest, err := splitPartBody(body)
	if err != nil {
		return err
	}
	h.coordinator, h.links = rest[0] == 1, h.links[:0]
	for rest = rest[1:]; len(rest) > 0 && err == nil; {
		var l link
		rest, err = takeUvarints(rest, &l.region, &l.term, &l.index)
		h.links = append(h.links, l)
	}
	return err
}

// decision is the body of a decision entry. Parts up to committed are committed, unless an earlier decision has aborted them. If
// abortFrom is not 0, all parts from there up to the decision are aborted.
type decision struct{ committed, abortFrom uint64 }

func (d decision) encode(version uint64) []byte {
	return appendUvarints(appendHeader(nil, header{kind: kindDecision, version: version}), d.committed, d.abortFrom)
}

func decodeDecision(body []byte) (d decision, err error) {
	_, err = takeUvarints(body, &d.committed, &d.abortFrom)
	return d, err
}

// indexRange is the log indexes [from, to).
type indexRange struct{ from, to uint64 }

func (r indexRange) contains(index uint64) bool { return r.from <= index && index < r.to }

// partner is a region that may still ask this one for the outcome of a write. Its part at index is committed.
type partner struct{ region, index uint64 }

// atomicState holds the outcomes of resolved parts that a replica must remember. It is stored with the applied index and travels in
// snapshots. Replicas may differ in it, and it may be ahead of the applied index, since each field states a fact that stays true.
type atomicState struct {
	lastPart uint64     // index of the last committed part that has links
	recorded uint64     // committed entries of this log record the outcome of all parts up to this index
	aborted  indexRange // the parts in it are aborted
	partners []partner  // ascending by region
}

// encode returns the empty string if there is nothing to remember.
func (s *atomicState) encode() string {
	if s.lastPart <= s.recorded && s.aborted == (indexRange{}) && len(s.partners) == 0 {
		return ""
	}
	var room [256]byte
	b := appendUvarints(room[:0], s.lastPart, s.recorded, s.aborted.from, s.aborted.to)
	for _, p := range s.partners {
		b = appendUvarints(b, p.region, p.index)
	}
	return string(b)
}

func decodeAtomicState(encoded string) (s atomicState, err error) {
	if encoded == "" {
		return s, nil
	}
	rest, err := takeUvarints([]byte(encoded), &s.lastPart, &s.recorded, &s.aborted.from, &s.aborted.to)
	for len(rest) > 0 && err == nil {
		var p partner
		rest, err = takeUvarints(rest, &p.region, &p.index)
		s.addPartner(p)
	}
	if err != nil {
		return atomicState{}, fmt.Errorf("state of atomic writes: %w", err)
	}
	return s, nil
}

func (s *atomicState) findPartner(region uint64) (at int, found bool) {
	return slices.BinarySearchFunc(s.partners, region, func(p partner, id uint64) int { return cmp.Compare(p.region, id) })
}

func (s *atomicState) addPartner(p partner) {
	if at, found := s.findPartner(p.region); found {
		s.partners[at].index = max(s.partners[at].index, p.index)
	} else {
		s.partners = slices.Insert(s.partners, at, p)
	}
}

// committedAt returns the index of the last part of a region that is known to be committed, or 0.
func (s *atomicState) committedAt(region uint64) uint64 {
	if at, found := s.findPartner(region); found {
		return s.partners[at].index
	}
	return 0
}

func appendUvarints(b []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		b = binary.AppendUvarint(b, n)
	}
	return b
}

func takeUvarints(b []byte, numbers ...*uint64) (rest []byte, err error) {
	for _, n := range numbers {
		if *n, b, err = takeUvarint(b); err != nil {
			return nil, err
		}
	}
	return b, nil
}
