// Command golang runs golang-migrate migrations up, down and up again, then GORM's automatic migrations and some GORM queries.
// Usage: golang PORT DATABASE
package main

import (
	"embed"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/golang-migrate/migrate/v4"
	_ "github.com/golang-migrate/migrate/v4/database/mysql"
	"github.com/golang-migrate/migrate/v4/source/iofs"
	"gorm.io/driver/mysql"
	"gorm.io/gorm"
	"gorm.io/gorm/clause"
	"gorm.io/gorm/logger"
)

//go:embed migrations
var migrations embed.FS

func main() {
	address := fmt.Sprintf("root@tcp(127.0.0.1:%s)/%s", os.Args[1], os.Args[2])
	if err := migrateFiles(address); err != nil {
		log.Fatalf("golang-migrate: %v", err)
	}
	db, err := gorm.Open(mysql.Open(address+"?parseTime=true&loc=UTC"),
		&gorm.Config{Logger: logger.Default.LogMode(logger.Silent), TranslateError: true})
	if err == nil {
		err = models(db)
	}
	if err != nil {
		log.Fatalf("GORM: %v", err)
	}
}

func migrateFiles(address string) error {
	files, err := iofs.New(migrations, "migrations")
	if err != nil {
		return err
	}
	m, err := migrate.NewWithSourceInstance("files", files, "mysql://"+address+"?multiStatements=true")
	if err != nil {
		return err
	}
	defer m.Close()
	for _, step := range []func() error{m.Up, m.Down, m.Up, func() error { return m.Steps(-1) }, m.Up} {
		if err := step(); err != nil {
			return err
		}
		version, dirty, err := m.Version()
		fmt.Println("version", version, dirty, err)
	}
	return nil
}

// Company, Pet and User are GORM models. LaterUser is a later version of User.
type (
	Company struct {
		ID   uint
		Name string `gorm:"size:80;uniqueIndex"`
	}
	Pet struct {
		gorm.Model
		UserID uint
		Name   string
	}
	User struct {
		gorm.Model
		Name      string `gorm:"size:40;not null;index:idx_name_age,priority:1;comment:shown to others"`
		Age       uint8  `gorm:"index:idx_name_age,priority:2,sort:desc;default:18"`
		Birthday  *time.Time
		Score     float64
		Active    bool `gorm:"default:true"`
		Secret    []byte
		CompanyID *uint
		Company   Company `gorm:"constraint:OnUpdate:CASCADE,OnDelete:SET NULL"`
		Pets      []Pet
		Friends   []*User `gorm:"many2many:friends"`
	}
	LaterUser struct {
		gorm.Model
		Name    string  `gorm:"size:120;not null;check:named,name <> 'unknown'"`
		Age     uint16  `gorm:"default:21"`
		Email   *string `gorm:"type:varchar(200);uniqueIndex"`
		Score   float64 `gorm:"type:decimal(10,3)"`
		Version int64   `gorm:"autoUpdateTime:nano"`
	}
)

// TableName implements schema.Tabler.
func (LaterUser) TableName() string { return "users" }

func models(db *gorm.DB) error {
	for range 2 { // the second run must be a no-op
		if err := db.AutoMigrate(&Company{}, &User{}, &Pet{}); err != nil {
			return err
		}
	}
	birthday := time.Date(2001, 2, 3, 4, 5, 6, 789e6, time.UTC)
	users := []User{
		{Name: "Ann", Birthday: &birthday, Company: Company{Name: "ACME"}, Pets: []Pet{{Name: "Rex"}, {Name: "Tom"}}},
		{Name: "Bob", Age: 30, Secret: []byte{0, 1, 255}},
	}
	if err := db.Create(&users).Error; err != nil {
		return err
	}
	if err := db.Model(&users[0]).Association("Friends").Append(&users[1]); err != nil {
		return err
	}
	var found User
	err := db.Preload(clause.Associations).Joins("Company").Where("users.age BETWEEN ? AND ?", 1,
		20).Order("users.id").First(&found).Error
	fmt.Println(found.Name, found.Age, found.Birthday, found.Active, found.Company.Name, len(found.Pets),
		found.Friends[0].Name, err)

	upsert := clause.OnConflict{Columns: []clause.Column{{Name: "name"}}, DoUpdates: clause.AssignmentColumns([]string{"name"})}
	fmt.Println(db.Clauses(upsert).Create(&Company{Name: "ACME"}).Error,
		errors.Is(db.Create(&Company{Name: "acme"}).Error, gorm.ErrDuplicatedKey))
	err = db.Transaction(func(tx *gorm.DB) error {
		if err := tx.Clauses(clause.Locking{Strength: "UPDATE"}).Find(&users).Error; err != nil {
			return err
		}
		return tx.Transaction(func(inner *gorm.DB) error { // a savepoint
			return errors.Join(inner.Delete(&users[1]).Error, errors.New("undo"))
		})
	})
	fmt.Println(err)
	var sums []struct {
		Name string
		Pets int
	}
	err = db.Model(&User{}).Select("users.name, COUNT(pets.id) AS pets").Joins("LEFT JOIN pets ON pets.user_id = " +
		"users.id").Group("users.id").Order("pets DESC").Scan(&sums).Error
	fmt.Println(sums, err)

	for range 2 {
		if err := db.AutoMigrate(&LaterUser{}); err != nil {
			return err
		}
	}
	m := db.Migrator()
	fmt.Println(m.RenameColumn(&LaterUser{}, "score", "points"), m.DropIndex(&User{}, "idx_name_age"),
		m.HasConstraint(&LaterUser{}, "named"))
	columns, err := m.ColumnTypes(&LaterUser{})
	for _, c := range columns {
		full, _ := c.ColumnType()
		unique, _ := c.Unique()
		fmt.Print(c.Name(), " ", full, " ", unique, "; ")
	}
	fmt.Println(err)
	indexes, err := m.GetIndexes(&LaterUser{})
	for _, ix := range indexes {
		fmt.Print(ix.Name(), ix.Columns(), "; ")
	}
	fmt.Println(err)
	return nil
}
