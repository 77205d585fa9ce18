package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/scree-db/scree/internal/bench/answer"
	"github.com/scree-db/scree/internal/bench/report"
	"github.com/scree-db/scree/internal/sqlclient"
)

// Check compares the server's answers of all runs with the recorded ones and with DuckDB's.
func (r *Runner) Check(ctx context.Context) error {
	for i := range r.Report.Queries {
		q := &r.Report.Queries[i]
		if q.Answer.Bad() {
			continue
		}
		if err := r.watch("checking "+q.Name, nil, func() error { return r.checkQuery(ctx, q, r.answers[i]) }); err != nil {
			return fmt.Errorf("check %s: %w", q.Name, err)
		}
	}
	return nil
}

func (r *Runner) checkQuery(ctx context.Context, q *report.Query, answers [2][]*answer.Result) error {
	q.Results[0].Digest = answers[0][0].Digest()
	for _, got := range answers[0] {
		r.checkRecorded(q, got)
	}
	if r.duck == nil {
		return nil
	}
	want, err := r.duck.withColumns(ctx, q.Results[1].SQL, answers[1][0].Rows)
	for _, got := range answers[0] {
		if err == nil && !q.Answer.Bad() {
			err = r.compare(ctx, q, got, want)
		}
	}
	return err
}

func (r *Runner) checkRecorded(q *report.Query, got *answer.Result) {
	if r.Set.Check == nil {
		return
	}
	if known, err := r.Set.Check(q.Name, got.Lines()); err != nil {
		q.Record(report.Wrong, err.Error())
	} else if known {
		q.Record(report.Right, "")
	}
}

// pair is a query and its answers on the server and on DuckDB.
type pair struct {
	ours, theirs statement
	got, want    *answer.Result
}

// compare records a verdict on two answers. It accepts a difference only if further queries show a cause, and then names both.
func (r *Runner) compare(ctx context.Context, q *report.Query, got, want *answer.Result) error {
	p := pair{parse(q.Results[0].SQL, r.server.mode), parse(q.Results[1].SQL, standardMode), got, want}
	difference, rounded := answer.Compare(got, want, answer.Options{Ordered: p.ours.ordered(), Tolerance: r.Set.Tolerance})
	if difference == "" {
		if q.Record(report.Same, ""); rounded {
			q.Record(report.Rounded, "")
		}
		return nil
	}
	note := "Scree and DuckDB: " + difference
	verdict, cause, err := r.findCause(ctx, p)
	if errors.As(err, new(queryError)) {
		verdict, cause, err = report.Different, "a query for the cause failed: "+err.Error(), nil
	}
	if cause != "" {
		note += "; " + cause
	}
	q.Record(verdict, note)
	return err
}

func (r *Runner) equal(a, b *answer.Result, ordered bool) bool {
	difference, _ := answer.Compare(a, b, answer.Options{Ordered: ordered, Tolerance: r.Set.Tolerance})
	return difference == ""
}

// findCause tests whether two answers differ by ties, and then whether they differ by the engines' settings. Each change of a
// setting stays in effect for the next.
func (r *Runner) findCause(ctx context.Context, p pair) (_ report.Verdict, cause string, err error) {
	defer func() {
		err = cmp.Or(sqlclient.Exec(ctx, r.server.conn, "SET div_precision_increment = DEFAULT, time_zone = "+literal(r.server.zone)),
			r.duck.execAll(ctx, "RESET default_collation"), err)
	}()
	const prefix = "the answers agree with "
	var changes []string
	for _, align := range []func(context.Context, *pair) (string, error){nil, r.alignCollation, r.alignZone, r.alignQuotients} {
		if align != nil {
			change, err := align(ctx, &p)
			if err != nil {
				return report.Different, "", err
			}
			if change == "" {
				continue
			}
			if changes = append(changes, change); r.equal(p.got, p.want, p.ours.ordered()) {
				return report.Aligned, prefix + strings.Join(changes, " and "), nil
			}
		}
		if tied, err := r.tied(ctx, p); tied || err != nil {
			return report.Ties, prefix + strings.Join(append(changes, "all columns as sort keys"), " and "), err
		}
	}
	return report.Different, "", nil
}

// alignCollation repeats the query on DuckDB with its closest collation, if the database has columns that ignore case.
func (r *Runner) alignCollation(ctx context.Context, p *pair) (change string, err error) {
	_, insensitive, err := sqlclient.Table(ctx, r.server.conn,
		"SELECT 1 FROM information_schema.columns WHERE table_schema = DATABASE() AND RIGHT(collation_name, 3) = '_ci' LIMIT 1")
	if err != nil || len(insensitive) == 0 {
		return "", err
	}
	if err := r.duck.execAll(ctx, "SET default_collation = 'nocase.noaccent.en_us'"); err != nil {
		return "", err
	}
	p.theirs = parse(p.theirs.foldLike(), standardMode)
	p.want, err = r.duck.query(ctx, p.theirs.text)
	return "DuckDB ignoring case and accents", err
}

// alignZone repeats the query of a generated set on the server in UTC, in which DuckDB has its rows.
func (r *Runner) alignZone(ctx context.Context, p *pair) (change string, err error) {
	if r.Set.Write == nil {
		return "", nil
	}
	return r.repeatWith(ctx, p, "time_zone = '+00:00'", "Scree in UTC")
}

// alignQuotients repeats the query on the server with as many digits in decimal quotients and averages as DuckDB's doubles have.
func (r *Runner) alignQuotients(ctx context.Context, p *pair) (change string, err error) {
	return r.repeatWith(ctx, p, "div_precision_increment = 16", "Scree keeping 16 digits of quotients")
}

// repeatWith repeats the query on the server after an assignment, and returns change if that alters the answer. The timed answer
// must be repeatable without it. Otherwise any answer that was wrong only once would pass.
func (r *Runner) repeatWith(ctx context.Context, p *pair, assignment, change string) (_ string, err error) {
	again, _, err := r.server.query(ctx, p.ours.text)
	if err != nil || !r.equal(p.got, again, p.ours.ordered()) {
		return "", err
	}
	if err := sqlclient.Exec(ctx, r.server.conn, "SET "+assignment); err != nil {
		return "", err
	}
	if p.got, _, err = r.server.query(ctx, p.ours.text); err != nil || p.got.Identical(again) {
		return "", err
	}
	return change, nil
}
