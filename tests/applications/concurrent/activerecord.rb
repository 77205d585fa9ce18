# ActiveRecord: transfers between few accounts under each kind of lock, with counter caches, racing inserts and a job queue.
# Usage: activerecord.rb PORT install|WORKER OPERATIONS
require 'active_record'
port, worker, operations = ARGV
ActiveRecord::Base.establish_connection(adapter: 'mysql2', host: '127.0.0.1', port:, username: 'app', password: 'secret', database: 'app')
ACCOUNTS = (1..5).to_a

class Account < ActiveRecord::Base
  has_many :entries
end

class Entry < ActiveRecord::Base
  belongs_to :account, counter_cache: true
end

class Tag < ActiveRecord::Base; end
class Job < ActiveRecord::Base; end

if worker == 'install'
  ActiveRecord::Schema.define do
    create_table :accounts do |t|
      t.integer :balance, :entries_count, :lock_version, null: false, default: 0
      t.check_constraint 'balance >= 0', name: 'solvent'
    end
    create_table :entries do |t|
      t.references :account, null: false, foreign_key: true
      t.integer :amount, :balance_after, null: false
    end
    create_table :tags do |t|
      t.string :name, index: { unique: true }
      t.integer :uses, null: false, default: 0
    end
    create_table :jobs do |t|
      t.integer :runs, null: false, default: 0, index: true
      t.column :queued_at, 'timestamp', null: false, default: -> { 'CURRENT_TIMESTAMP' }
    end
  end
  ACCOUNTS.each { Account.create!(id: _1, balance: 100) }
  exit
end

# transfer moves money between the two accounts that the block returns for their IDs. The check constraint refuses an overdraft.
def transfer(**options)
  amount = rand(1..60)
  Account.transaction(**options) do
    yield(ACCOUNTS.sample(2)).zip([-amount, amount]) do |account, change|
      account.update!(balance: account.balance + change)
      account.entries.create!(amount: change, balance_after: account.balance)
    end
  end
end

OPERATIONS = {
  optimistic: -> { transfer { |ids| ids.map { Account.find(_1) } } },
  pessimistic: -> { transfer { |ids| ids.map { Account.lock.find(_1) } } }, # in any order, so with deadlocks
  ordered: -> { transfer(isolation: :read_committed) { |ids| Account.lock.where(id: ids).order(:id).shuffle } },
  serializable: -> { transfer(isolation: :serializable) { |ids| ids.map { Account.find(_1) } } },
  audit: -> { Account.transaction { ACCOUNTS.sum { Account.find(_1).balance } == 500 && Entry.sum(:amount).zero? or abort 'torn read' } },
  tag: lambda do
    name = "tag #{Time.now.to_f.round(1)}"
    Tag.increment_counter(:uses, Tag.create_or_find_by!(name: [name, name.upcase].sample).id)
    Job.create!
  end,
  job: -> { Job.transaction(isolation: :read_committed) { Job.lock('FOR UPDATE SKIP LOCKED').find_by(runs: 0)&.increment!(:runs) } }
}.freeze

operations.to_i.times do
  name, operation = OPERATIONS.to_a.sample
  operation.call
  puts "#{name} #{%i[audit tag job].include?(name) ? 'ok' : 'done'}"
rescue ActiveRecord::StaleObjectError, ActiveRecord::Deadlocked => e
  puts "#{name} #{e.class}"
rescue ActiveRecord::StatementInvalid => e
  raise unless e.message.include?('solvent')

  puts "#{name} overdraft"
end
