package syntax_test

import _ "github.com/scree-db/scree/tests/seeded" // property tests draw the same cases in every run
