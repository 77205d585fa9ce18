package value

import (
	"hash/crc32"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Indexes store sort keys, so the keys of a collation must never change. The checksums cover the keys of characters from all
// scripts, of pairs and triples of letters, and of a trailing space.
func TestSortKeysNeverChange(t *testing.T) {
	letters := []rune("abcdehijlnorstuyzACDGHLNSZ·čžšåöæıøł\u0301\u0306\u0307еиガカーあ々ゝ")
	for _, c := range storedCollations() {
		switch c.Charset {
		case "ucs2", "utf16", "utf16le", "utf32": // these share the collators of utf8mb4
			continue
		}
		sum := crc32.NewIEEE()
		var key []byte
		add := func(s string) {
			key = append(c.collator.AppendKey(key[:0], []byte(s)), 0xff)
			_, err := sum.Write(key)
			require.NoError(t, err)
		}
		for r := rune(0); r <= 0x3ffff; r++ {
			switch {
			case r > 0x3100:
				r += 250
			case r > 0x600:
				r += 12
			}
			if utf8.ValidRune(r) {
				add(string(r))
			}
		}
		for _, a := range letters {
			for _, b := range letters {
				add(string([]rune{a, b}))
				add(string([]rune{'d', a, b}))
				add(string([]rune{a, b, 's'}))
			}
		}
		add("a ")
		assert.Equal(t, keySums[c.Name], sum.Sum32(), "%q: %#x,", c.Name, sum.Sum32())
	}
}

// storedCollations returns the collations whose keys may be stored.
func storedCollations() []Collation {
	return append([]Collation{{Name: "superseded", Charset: "utf8mb4", collator: superseded0900}}, Collations()...)
}

// keySums holds the checksum of each collation's sort keys. An existing entry must never change.
var keySums = map[string]uint32{
	"armscii8_bin": 0x682add7c, "armscii8_general_ci": 0x1083e152, "ascii_bin": 0xaeece977, "ascii_general_ci": 0x6988d135,
	"big5_bin": 0x845fb6c7, "big5_chinese_ci": 0xe204f2e, "binary": 0x30b459c1, "cp1250_bin": 0x82b61b76,
	"cp1250_croatian_ci": 0x244a42e8, "cp1250_czech_cs": 0xc1ee2e2f,
	"cp1250_general_ci": 0x1c940e2e, "cp1250_polish_ci": 0x5aafb641, "cp1251_bin": 0x20fa7038, "cp1251_bulgarian_ci": 0xedd60140,
	"cp1251_general_ci": 0xa5f2668d, "cp1251_general_cs": 0xce1689d4, "cp1251_ukrainian_ci": 0x757e5b50, "cp1256_bin": 0x194d0a6b,
	"cp1256_general_ci": 0xe1d2b860, "cp1257_bin": 0xaedd555a, "cp1257_general_ci": 0x936bbb8, "cp1257_lithuanian_ci": 0x1ec2626,
	"cp850_bin": 0x50cad29d, "cp850_general_ci": 0x6571fabb, "cp852_bin": 0x10b3e608, "cp852_general_ci": 0xff2d6567,
	"cp866_bin": 0x6b096eee, "cp866_general_ci": 0xefae2575, "cp932_bin": 0xae4d53e9, "cp932_japanese_ci": 0x53d43d05,
	"dec8_bin": 0xe2cad1b3, "dec8_swedish_ci": 0x4f15277e, "eucjpms_bin": 0x296cc93e, "eucjpms_japanese_ci": 0x1ec55ba9,
	"euckr_bin": 0x6f8169d0, "euckr_korean_ci": 0x47536daa, "gb18030_bin": 0x4a7b1c60, "gb18030_chinese_ci": 0x91bab952,
	"gb18030_unicode_520_ci": 0x3326d80e, "gb2312_bin": 0x5748f3ba, "gb2312_chinese_ci": 0x7b0327b3, "gbk_bin": 0x53bf619f,
	"gbk_chinese_ci": 0xf756a029, "geostd8_bin": 0x2b2391ce, "geostd8_general_ci": 0xeabb44d8, "greek_bin": 0x7287944d,
	"greek_general_ci": 0x22561e41, "hebrew_bin": 0x9157512d, "hebrew_general_ci": 0xe9fe6d03, "hp8_bin": 0x4b1ff13a,
	"hp8_english_ci": 0xb5957588, "keybcs2_bin": 0x59364aa9, "keybcs2_general_ci": 0xd7e459f6, "koi8r_bin": 0x74adfb2f,
	"koi8r_general_ci": 0x68dae149, "koi8u_bin": 0x5cfcb6eb, "koi8u_general_ci": 0x73132f7b, "latin1_bin": 0xaeece977,
	"latin1_danish_ci": 0x37e0d792, "latin1_general_ci": 0x17861c0e, "latin1_general_cs": 0x7aa625aa, "latin1_german1_ci": 0x802813af,
	"latin1_german2_ci": 0x93a686af, "latin1_spanish_ci": 0xab50391e, "latin1_swedish_ci": 0xd68a536b, "latin2_bin": 0x119538e0,
	"latin2_czech_cs": 0xf74a61f9, "latin2_croatian_ci": 0xbf90a961, "latin2_general_ci": 0x23eb274b,
	"latin2_hungarian_ci": 0x9e11dd47, "latin5_bin": 0x2857d340,
	"latin5_turkish_ci": 0x2bb7dcd8, "latin7_bin": 0x60111c23, "latin7_estonian_cs": 0xed864e8a, "latin7_general_ci": 0x1ff02414,
	"latin7_general_cs": 0x5d1610e0, "macce_bin": 0xbc42107f, "macce_general_ci": 0x919b6b77, "macroman_bin": 0x70f75774,
	"macroman_general_ci": 0xfbde85c3, "sjis_bin": 0xda143296, "sjis_japanese_ci": 0x6275a483, "swe7_bin": 0x55813138,
	"swe7_swedish_ci": 0x7e8e2dca, "tis620_bin": 0x6946bff, "tis620_thai_ci": 0xd551a77,
	"ujis_bin": 0x35b22fb9, "ujis_japanese_ci": 0x21bbd2e, "utf8_bin": 0xaeece977,
	"utf8_croatian_ci": 0x52f6ece2, "utf8_czech_ci": 0x43266da5, "utf8_danish_ci": 0x3207c8f9, "utf8_esperanto_ci": 0x1102533d,
	"utf8_estonian_ci": 0xc68c6f28, "utf8_general_ci": 0x6988d135, "utf8_general_mysql500_ci": 0x4f9655d2,
	"utf8_general_nopad_ci": 0x40e04a39, "utf8_german2_ci": 0x1733a2b,
	"utf8_hungarian_ci": 0xceadcfb2, "utf8_icelandic_ci": 0x6922b995, "utf8_latvian_ci": 0xe04b21dd, "utf8_lithuanian_ci": 0x1bb6573e,
	"utf8_nopad_bin": 0x30b459c1, "utf8_persian_ci": 0x416a6040, "utf8_polish_ci": 0xe94b128a, "utf8_roman_ci": 0xa6b96126,
	"utf8_romanian_ci": 0x2ac07345, "utf8_sinhala_ci": 0xd843291c, "utf8_slovak_ci": 0xc6a6df10, "utf8_slovenian_ci": 0x58ee827a,
	"utf8_spanish2_ci": 0x8d156966, "utf8_spanish_ci": 0x18e9b071, "utf8_swedish_ci": 0xab1b7362, "utf8_turkish_ci": 0xb91bffec,
	"utf8_uca1400_ai_ci": 0xdaf4d820, "utf8_uca1400_as_ci": 0x9a78ee8a, "utf8_uca1400_as_cs": 0x75c90ede,
	"utf8_uca1400_nopad_ai_ci": 0xed8c1be9, "utf8_uca1400_nopad_as_ci": 0xcce92b7d, "utf8_uca1400_nopad_as_cs": 0x935705ec,
	"utf8_unicode_520_ci": 0x3326d80e, "utf8_unicode_520_nopad_ci": 0xff339fec, "utf8_unicode_ci": 0xc34a7dfb,
	"utf8_unicode_nopad_ci": 0x86b9ea3e, "utf8_vietnamese_ci": 0xccf3f51,
	"superseded": 0xd6d6a105, "utf8mb4_0900_ai_ci": 0x262eb3b2, "utf8mb4_0900_as_ci": 0xc8f9fc4,
	"utf8mb4_0900_as_cs": 0x698520d1, "utf8mb4_0900_bin": 0x30b459c1, "utf8mb4_bg_0900_ai_ci": 0x7c5c6d2a,
	"utf8mb4_bg_0900_as_cs": 0xc827dd66, "utf8mb4_bin": 0xaeece977, "utf8mb4_bs_0900_ai_ci": 0x96833ad2,
	"utf8mb4_bs_0900_as_cs": 0xe82910ae, "utf8mb4_croatian_ci": 0x52f6ece2, "utf8mb4_cs_0900_ai_ci": 0x401c06e6,
	"utf8mb4_cs_0900_as_cs": 0x6b9df974, "utf8mb4_czech_ci": 0x43266da5, "utf8mb4_da_0900_ai_ci": 0x128b8ac7,
	"utf8mb4_da_0900_as_cs": 0x81af8bdd, "utf8mb4_danish_ci": 0x3207c8f9, "utf8mb4_de_pb_0900_ai_ci": 0x564aea46,
	"utf8mb4_de_pb_0900_as_cs": 0x7aab45df, "utf8mb4_eo_0900_ai_ci": 0x10bc996a, "utf8mb4_eo_0900_as_cs": 0xf81bac2f,
	"utf8mb4_es_0900_ai_ci": 0xe3deac12, "utf8mb4_es_0900_as_cs": 0xce1f1b93, "utf8mb4_es_trad_0900_ai_ci": 0xe134bded,
	"utf8mb4_es_trad_0900_as_cs": 0x2280d324, "utf8mb4_esperanto_ci": 0x1102533d, "utf8mb4_estonian_ci": 0xc68c6f28,
	"utf8mb4_et_0900_ai_ci": 0x56725b52, "utf8mb4_et_0900_as_cs": 0x31ab707d, "utf8mb4_general_ci": 0x6988d135,
	"utf8mb4_general_nopad_ci": 0x40e04a39, "utf8mb4_german2_ci": 0x1733a2b, "utf8mb4_gl_0900_ai_ci": 0xe3deac12,
	"utf8mb4_gl_0900_as_cs": 0xce1f1b93, "utf8mb4_hr_0900_ai_ci": 0x96833ad2, "utf8mb4_hr_0900_as_cs": 0xe82910ae,
	"utf8mb4_hu_0900_ai_ci": 0x3837b196, "utf8mb4_hu_0900_as_cs": 0xea06e59c, "utf8mb4_hungarian_ci": 0xceadcfb2,
	"utf8mb4_icelandic_ci": 0x6922b995, "utf8mb4_is_0900_ai_ci": 0x6b7f8610, "utf8mb4_is_0900_as_cs": 0x7d20395a,
	"utf8mb4_ja_0900_as_cs": 0xf125bc4d, "utf8mb4_ja_0900_as_cs_ks": 0xb350ad20, "utf8mb4_la_0900_ai_ci": 0x6be6d98,
	"utf8mb4_la_0900_as_cs": 0x5aa9bfe8, "utf8mb4_latvian_ci": 0xe04b21dd, "utf8mb4_lithuanian_ci": 0x1bb6573e,
	"utf8mb4_lt_0900_ai_ci": 0x5d86e2fb, "utf8mb4_lt_0900_as_cs": 0xc6975987, "utf8mb4_lv_0900_ai_ci": 0xeeca040e,
	"utf8mb4_lv_0900_as_cs": 0xcd3dcd40, "utf8mb4_mn_cyrl_0900_ai_ci": 0x7c5c6d2a, "utf8mb4_mn_cyrl_0900_as_cs": 0xc827dd66,
	"utf8mb4_nb_0900_ai_ci": 0x128b8ac7, "utf8mb4_nb_0900_as_cs": 0xbdc3ed6b, "utf8mb4_nn_0900_ai_ci": 0x128b8ac7,
	"utf8mb4_nn_0900_as_cs": 0xbdc3ed6b, "utf8mb4_nopad_bin": 0x30b459c1, "utf8mb4_persian_ci": 0x416a6040,
	"utf8mb4_pl_0900_ai_ci": 0xb5fc41d0, "utf8mb4_pl_0900_as_cs": 0x80f7f30c, "utf8mb4_polish_ci": 0xe94b128a,
	"utf8mb4_ro_0900_ai_ci": 0xcdbf8314, "utf8mb4_ro_0900_as_cs": 0x3b775646, "utf8mb4_roman_ci": 0xa6b96126,
	"utf8mb4_romanian_ci": 0x2ac07345, "utf8mb4_ru_0900_ai_ci": 0x7c5c6d2a, "utf8mb4_ru_0900_as_cs": 0xc827dd66,
	"utf8mb4_sinhala_ci": 0xd843291c, "utf8mb4_sk_0900_ai_ci": 0x5ecdea36, "utf8mb4_sk_0900_as_cs": 0xfab3ec8d,
	"utf8mb4_sl_0900_ai_ci": 0x3fbd21e3, "utf8mb4_sl_0900_as_cs": 0xad5918f6, "utf8mb4_slovak_ci": 0xc6a6df10,
	"utf8mb4_slovenian_ci": 0x58ee827a, "utf8mb4_spanish2_ci": 0x8d156966, "utf8mb4_spanish_ci": 0x18e9b071,
	"utf8mb4_sr_latn_0900_ai_ci": 0x96833ad2, "utf8mb4_sr_latn_0900_as_cs": 0xe82910ae, "utf8mb4_sv_0900_ai_ci": 0x5e09db48,
	"utf8mb4_sv_0900_as_cs": 0x446a0552, "utf8mb4_swedish_ci": 0xab1b7362, "utf8mb4_tr_0900_ai_ci": 0x3e03b605,
	"utf8mb4_tr_0900_as_cs": 0xae9b8652, "utf8mb4_turkish_ci": 0xb91bffec, "utf8mb4_uca1400_ai_ci": 0xdaf4d820,
	"utf8mb4_uca1400_as_ci": 0x9a78ee8a, "utf8mb4_uca1400_as_cs": 0x75c90ede, "utf8mb4_uca1400_nopad_ai_ci": 0xed8c1be9,
	"utf8mb4_uca1400_nopad_as_ci": 0xcce92b7d, "utf8mb4_uca1400_nopad_as_cs": 0x935705ec, "utf8mb4_unicode_520_ci": 0x3326d80e,
	"utf8mb4_unicode_520_nopad_ci": 0xff339fec, "utf8mb4_unicode_ci": 0xc34a7dfb, "utf8mb4_unicode_nopad_ci": 0x86b9ea3e,
	"utf8mb4_vi_0900_ai_ci": 0xb03ea738, "utf8mb4_vi_0900_as_cs": 0xc27baaeb, "utf8mb4_vietnamese_ci": 0xccf3f51,
	"utf8mb4_zh_0900_as_cs": 0x611b3d23,
}
