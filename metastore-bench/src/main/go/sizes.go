package main

import (
	"math"
	"math/rand/v2"
)

// sizes describes the data of the groups large-values and bulk.
type sizes struct {
	largeKeys, largeBytes int
	bulkKeys, bulkBytes   int
	leasedKeys            int
}

// sizesOf returns fixed sizes for seed 0. Other seeds draw each size from a range, uniformly on a logarithmic scale.
func sizesOf(seed int) sizes {
	if seed == 0 {
		return sizes{largeKeys: 40, largeBytes: 1_000_000, bulkKeys: 30_000, bulkBytes: 2000, leasedKeys: 5000}
	}
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	draw := func(least, most float64) int { return int(least * math.Pow(most/least, random.Float64())) }
	// A put of one large value, or of 50 bulk values, must fit the default request limit of 1.5 MiB.
	s := sizes{largeBytes: draw(50_000, 1_500_000), bulkBytes: draw(100, 20_000), leasedKeys: draw(500, 20_000)}
	// The totals bound the time to load the data, in which a key counts like 500 bytes.
	s.largeKeys = draw(10e6, 100e6) / s.largeBytes
	s.bulkKeys = draw(20e6, 120e6) / (s.bulkBytes + 500)
	return s
}
