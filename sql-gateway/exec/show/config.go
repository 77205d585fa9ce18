package show

import "context"

// config implements SHOW CONFIG. An instance that does not report is left out with a warning. LIKE matches the key's name.
func config(ctx context.Context, q *request, t *Result) error {
	configs, err := q.Configs(ctx)
	if err != nil {
		return err
	}
	t.like = 2
	for _, c := range configs {
		if c.Err != nil {
			q.WarnIncomplete(c.Err)
		}
		for _, item := range c.Items {
			t.Add(c.Type, c.Addr, item.Name, item.Value)
		}
	}
	return nil
}
