# Rails' ActiveRecord: migrations forwards, backwards and forwards again, the dump of the schema, then queries, locks and upserts.
# Usage: activerecord.rb PORT DATABASE
require 'active_record'
port, database = ARGV
ActiveRecord::Base.establish_connection(adapter: 'mysql2', host: '127.0.0.1', port:, username: 'root', database:, encoding: 'utf8mb4')
ActiveRecord::Migration.verbose = false
db = ActiveRecord::Base.connection

class CreateTables < ActiveRecord::Migration[6.1]
  def change
    create_table :authors, comment: 'who writes' do |t|
      t.string :email, null: false, index: { unique: true }
      t.string :name, limit: 50, comment: "the author's name"
      t.boolean :active, null: false, default: true
      t.decimal :balance, precision: 12, scale: 2, default: 0
      t.integer :posts_count, :lock_version, null: false, default: 0
      t.check_constraint 'balance >= 0', name: 'solvent'
      t.timestamps
    end
    create_table :posts do |t|
      t.references :author, null: false, foreign_key: { on_delete: :cascade }
      t.string :title, index: { length: 20 }
      t.text :body, size: :medium
      t.integer :votes, unsigned: true, limit: 2, default: 0
      t.binary :checksum, limit: 20
      t.datetime :published_at, precision: 3
      t.virtual :title_length, type: :integer, as: 'char_length(`title`)', stored: true
    end
  end
end

class ChangeTables < ActiveRecord::Migration[6.1]
  def change
    rename_column :posts, :votes, :score
    add_check_constraint :posts, 'score <= 100', name: 'bounded'
    change_column_default :authors, :name, from: nil, to: 'nobody'
    change_column_null :authors, :name, false, 'nobody'
    change_table :posts, bulk: true do |t|
      t.date :due
      t.float :weight
      t.index %i[author_id published_at], name: 'latest'
    end
    rename_index :posts, 'latest', 'recent'
    add_index :posts, :body, type: :fulltext
    create_join_table :authors, :posts, table_name: :likes
    rename_table :likes, :bookmarks
  end
end

class Author < ActiveRecord::Base
  has_many :posts
end

class Post < ActiveRecord::Base
  belongs_to :author, counter_cache: true
end

# show prints the value of a block, or the class of its error.
def show(what)
  puts "#{what}: #{yield.inspect}"
rescue ActiveRecord::ActiveRecordError => e
  puts "#{what}: #{e.class}"
end

def schema = ActiveRecord::SchemaDumper.dump(ActiveRecord::Base.connection, StringIO.new).string

migrations = [CreateTables.new('CreateTables', 1), ChangeTables.new('ChangeTables', 2)]
%i[up down up].each { ActiveRecord::Migrator.new(_1, migrations, db.schema_migration).migrate }
dumped = schema
puts dumped
db.disable_referential_integrity { eval dumped } # as db:schema:load does
show('the loaded schema is the same') { schema == dumped }

ann, bob = Author.create!([{ email: 'ann@example.com', name: 'Änn 😀', balance: 10 }, { email: 'bob@example.com' }])
6.times { [ann, bob][_1 % 2].posts.create!(title: "Post #{_1}", body: "about databases #{_1}", score: _1, published_at: Time.utc(2024, 1, _1 + 1)) }
show('duplicate') { Author.create!(email: 'ANN@example.com') }
show('check') { Author.find(bob.id).update!(balance: -1) }
show('foreign key') { Post.insert_all!([{ author_id: 99 }]) }
show('too long') { Author.find(bob.id).update!(name: 'x' * 51) }
show('null') { Author.find(bob.id).update!(name: nil) }
show('counters') { Author.order(:id).pluck(:name, :posts_count) }
show('groups') { Post.joins(:author).group(:email).order(:email).sum(:score) }
show('eager') { Author.eager_load(:posts).where(posts: { score: 2.. }).order(:id).limit(1).map { _1.posts.map(&:title_length) } }
show('batches') { Post.in_batches(of: 4).map { _1.update_all('score = score + 1') } }
show('joined update') { Post.joins(:author).where(authors: { name: 'NOBODY' }).order(:id).limit(2).update_all(weight: 0.5) }

now = { created_at: Time.utc(2024), updated_at: Time.utc(2024) }
Author.upsert_all([{ email: 'bob@example.com', name: 'Bob', **now }, { email: 'cy@example.com', name: 'Cy', **now }])
Author.insert_all([{ email: 'cy@example.com', name: 'skipped', **now }])
show('upserts') { Author.order(:email).pluck(:email, :name) }
show('create or find') { Author.create_or_find_by!(email: 'cy@example.com').name }

first, second = Array.new(2) { Author.find(ann.id) }
first.update!(balance: 11)
show('optimistic lock') { second.update!(balance: 12) }
first.with_lock do
  Thread.new do
    show('nowait') { Author.transaction { Author.lock('FOR UPDATE NOWAIT').find(ann.id) } rescue ActiveRecord::StatementInvalid === $! }
    show('skip locked') { Author.transaction { Author.lock('FOR UPDATE SKIP LOCKED').order(:id).first.name } }
    Author.connection.execute('SET innodb_lock_wait_timeout = 1')
    show('lock wait') { Author.update_counters(ann.id, balance: 1) }
  end.join
  Author.transaction(requires_new: true) { first.update!(balance: 99) && raise(ActiveRecord::Rollback) }
end
show('savepoint') { Author.transaction(isolation: :read_committed) { first.reload.balance.to_s } }
show('cascade') { Author.delete(bob.id) && Post.count }

# MariaDB has no indexes on expressions, so the results are stated here.
if db.supports_expression_index?
  db.add_index :posts, '(lower(`title`))', unique: true, name: 'lower_title'
  raise schema unless schema.include?('t.index "(lower(`title`))", name: "lower_title", unique: true')
  raise 'a duplicate got in' if (Post.insert_all!([{ author_id: ann.id, title: 'POST 0' }]) rescue !(ActiveRecord::RecordNotUnique === $!))
  db.remove_index :posts, name: 'lower_title'
elsif !db.mariadb?
  raise 'indexes on expressions are not used'
end
