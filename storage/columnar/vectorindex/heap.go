package vectorindex

// item is a row or a list of an index, with a lower bound of its score.
type item struct {
	score    float64
	index, n int32
}

// heap is a binary min-heap.
type heap []item

func (h heap) init() {
	for i := len(h)/2 - 1; i >= 0; i-- {
		h.down(i)
	}
}

func (h *heap) pop() item {
	top, last := (*h)[0], len(*h)-1
	(*h)[0] = (*h)[last]
	if *h = (*h)[:last]; last > 0 {
		h.down(0)
	}
	return top
}

// down restores the order after the score at i has risen.
func (h heap) down(i int) {
	moved := h[i]
	for child := 2*i + 1; child < len(h); i, child = child, 2*child+1 {
		if child+1 < len(h) && h[child+1].score < h[child].score {
			child++
		}
		if h[child].score >= moved.score {
			break
		}
		h[i] = h[child]
	}
	h[i] = moved
}
