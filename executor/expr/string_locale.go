package expr

import (
	"strings"

	"github.com/scree-db/scree/codec/value"
)

// numberStyle is the number format of a locale: the digit group separator and the decimal point. The last group has three digits,
// and the other groups have size digits.
type numberStyle struct {
	separator, point string
	size             int
}

var plainStyle = numberStyle{",", ".", 3}

// localeStyles are the locales that FORMAT knows, by lower-case name.
var localeStyles = func() map[string]numberStyle {
	out := map[string]numberStyle{}
	for style, names := range map[numberStyle]string{
		plainStyle: "ar_ae ar_bh ar_dz ar_eg ar_in ar_iq ar_jo ar_kw ar_lb ar_ly ar_ma ar_om ar_qa ar_sd ar_sy " +
			"ar_tn ar_ye en_au en_ca en_gb en_nz en_ph " +
			"en_us en_za en_zw es_do es_gt es_hn es_mx es_ni es_pa es_pe es_pr es_sv es_us gu_in he_il " +
			"hi_in ja_jp ko_kr ms_my th_th ur_pk zh_cn zh_hk zh_tw",
		{".", ",", 3}: "be_by da_dk de_be de_de de_lu es_ar es_bo es_cl es_co es_ec es_es es_py es_uy es_ve " +
			"fo_fo hu_hu id_id is_is lt_lt mn_mn nb_no " +
			"no_no ro_ro ru_ua sq_al tr_tr uk_ua vi_vn",
		{" ", ",", 3}: "cs_cz es_cr et_ee fi_fi lv_lv mk_mk ru_ru sk_sk sv_fi sv_se",
		{"", ",", 3}: "bg_bg ca_es de_at el_gr eu_es fr_be fr_ca fr_ch fr_fr fr_lu gl_es hr_hr it_it " +
			"nl_be nl_nl pl_pl pt_br pt_pt sl_si",
		{"", ".", 3}:  "ar_sa sr_rs",
		{"'", ".", 3}: "de_ch",
		{"'", ",", 3}: "it_ch rm_ch",
		{",", ".", 2}: "en_in ta_in te_in",
	} {
		for _, name := range strings.Fields(names) {
			out[name] = style
		}
	}
	return out
}()

// style returns the number format of the locale in argument 2. It returns the default if there is no such argument, or with a
// warning if the locale is unknown.
func (f *frame) style(i int) numberStyle {
	if len(f.a) < 3 {
		return plainStyle
	}
	name := f.a[2].str(i)
	style, ok := localeStyles[strings.ToLower(string(name))]
	if !ok {
		f.ctx.Warnings.Add(value.Errorf(1649, "Unknown locale: '%s'", name))
		return plainStyle
	}
	return style
}

// separated reports whether a separator precedes the last n digits.
func (s numberStyle) separated(n int) bool {
	return n == 3 || n > 3 && (n-3)%s.size == 0
}
