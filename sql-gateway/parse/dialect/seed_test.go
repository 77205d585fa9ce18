package dialect_test

import _ "github.com/scree-db/scree/tests/lib/seeded" // property tests draw the same cases in every run
