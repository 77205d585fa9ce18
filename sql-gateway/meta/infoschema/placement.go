package infoschema

func placementPolicies(src Source) (rows []Row) {
	for _, p := range src.Schema().Policies() {
		rows = append(rows, Row{p.ID, catalogName, p.Name, p.PrimaryRegion, p.Regions,
			p.Constraints, p.LeaderConstraints, p.FollowerConstraints,
			p.LearnerConstraints, p.Schedule, int64(p.Followers), int64(p.Learners)})
	}
	return rows
}
