package parquet

import "github.com/parquet-go/bitpack"

// hybrid decodes RLE: a sequence of runs of one value and of bit-packed groups of eight. The width is at most 32.
type hybrid struct {
	*decoder
	data  []byte // after the current run
	width int

	left   int // values of the current run
	packed bool
	value  uint32
	run    bitReader
}

func (d *decoder) hybridIntegers(data []byte, width int) integers {
	h := hybrid{decoder: d, data: data, width: width}
	return func() uint64 {
		if !h.startRun() {
			return 0
		}
		if h.left--; h.packed {
			return h.readBits(&h.run, width)
		}
		return uint64(h.value)
	}
}

// startRun reports whether there is another value. It fails otherwise.
func (h *hybrid) startRun() bool {
	for h.left == 0 && h.err == nil {
		header, size := h.cutUvarint(&h.data, 1<<33), (h.width+7)/8
		if h.left, h.packed = header>>1, header&1 == 1; h.packed {
			size, h.left = h.left*h.width, h.left*8
		}
		// The run's reader extends to the end, so that it can load whole words. Writers may omit the padding of the last group.
		h.run = bitReader{data: h.data}
		if h.data = h.data[min(size, len(h.data)):]; !h.packed {
			h.value = uint32(h.readBits(&h.run, size*8))
		}
	}
	return h.err == nil
}

// skipEqual passes the next n values if they are one run of the given value.
func (h *hybrid) skipEqual(n int, value uint32) bool {
	if !h.startRun() || h.packed || h.left < n || h.value != value {
		return false
	}
	h.left -= n
	return true
}

// skip passes n values.
func (h *hybrid) skip(n int) {
	for n > 0 && h.startRun() {
		k := min(n, h.left)
		h.run.at += k * h.width
		h.left, n = h.left-k, n-k
	}
}

// read fills dst with the next values.
func (h *hybrid) read(dst []int32) {
	for len(dst) > 0 && h.startRun() {
		part := dst[:min(len(dst), h.left)]
		if h.left, dst = h.left-len(part), dst[len(part):]; h.packed && h.width > 0 {
			h.unpack(part)
			continue
		}
		value := int32(h.value)
		if h.packed {
			value = 0
		}
		for i := range part {
			part[i] = value
		}
	}
}

func (h *hybrid) unpack(dst []int32) {
	for ; len(dst) > 0 && h.run.at%8 != 0; dst = dst[1:] {
		if dst[0] = int32(h.readBits(&h.run, h.width)); h.err != nil {
			return
		}
	}
	from := min(h.run.at/8, len(h.run.data))
	if n := min(len(dst), (len(h.run.data)-from-bitpack.PaddingInt32)*8/h.width) &^ 7; n > 0 {
		bitpack.Unpack(dst[:n], h.run.data[from:], uint(h.width))
		h.run.at, dst = h.run.at+n*h.width, dst[n:]
	}
	for i := range dst {
		dst[i] = int32(h.readBits(&h.run, h.width))
	}
}
