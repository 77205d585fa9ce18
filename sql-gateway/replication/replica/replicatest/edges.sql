-- Statements whose replication is easy to get wrong. Only the database rec is meant to be replicated. /*!90000 */ is executed by
-- MySQL alone, and /*M! */ by MariaDB alone. expect stores a query with the source's result in rec.expected.
set names utf8mb4;
create database rec character set utf8mb4 collate utf8mb4_general_ci;
create database other;
delimiter //
create procedure rec.expect(q text) begin
  set @q = q, @s = concat('set @r = cast((', q, ') as char)');
  prepare s from @s;
  execute s;
  insert into rec.expected values (@q, @r);
end//
delimiter ;
use rec;
create table expected (q text, result text);

-- Values that identify rows.
set sql_mode = '';
create table padded (id binary(4) primary key, v int);
insert into padded values (x'61626300', 1), (x'00000000', 1);
update padded set v = 2;
create table keyless (b binary(2), l varchar(9) character set latin1, t tinytext character set latin1, e enum('', 'x'), v int);
insert into keyless values ('a', 'café', repeat('é', 255), 'invalid', 1), ('a', 'CAFÉ', repeat('é', 255), '', 1);
update keyless set v = 2 where e + 0 = 0;
call expect('select group_concat(hex(id), v order by id) from padded');
call expect('select group_concat(hex(b), hex(l), length(t), e + 0, v order by v) from keyless');
set sql_mode = default;

-- JSON, also in a compressed transaction.
/*!90000 create table doc (id int primary key, j json, ts timestamp null, pad text) */;
/*!90000 insert into doc (id, j) values (1, json_array(19.90, 12345678901234567890.12, date '2020-01-02', time '-101:02:03.5',
  timestamp '2020-01-02 03:04:05.6', x'00ff', 18446744073709551615, -70000, -3, 1e0, true, null, json_object('b', 'é', 'cc', 1))) */;
/*!90000 set binlog_transaction_compression = on */;
/*!90000 insert into doc values (2, '{"a": 1.0}', '2020-01-01 10:00:00', repeat('x', 1000)),
  (3, json_object('s', repeat('x', 70000), 'n', -70000, 'm', -1), null, '') */;
/*!90000 set binlog_transaction_compression = off */;
/*!90000 call expect('select concat(json_type(j->''$[0]''), json_type(j->''$[2]''), json_type(j->''$[5]''), j) from doc where id = 1') */;
/*!90000 call expect('select concat(j, unix_timestamp(ts)) from doc where id = 2') */;
/*!90000 call expect('select concat(length(j), left(j, 40)) from doc where id = 3') */;
/*!90000 create table docs (j json, v int) */;
/*!90000 insert into docs values ('1.0', 0), ('1', 0), (json_array(date '2020-01-01'), 0), ('["2020-01-01"]', 0) */;
/*!90000 update docs set v = 1 where json_type(j->'$[0]') in ('INTEGER', 'STRING') */;
/*!90000 call expect('select group_concat(json_type(j->''$[0]''), v order by json_type(j->''$[0]'')) from docs') */;

-- Minimal row images.
/*!90000 create table derived (a int, b int, s int as (b + 1) stored, v int, primary key (a, s)) */;
/*!90000 insert into derived values (1, 1, default, 0), (1, 2, default, 0) */;
/*!90000 set binlog_row_image = minimal */;
/*!90000 update derived set v = 1 where b = 2 */;
/*!90000 set binlog_row_image = full */;
/*!90000 call expect('select group_concat(b, v order by b) from derived') */;

-- Foreign keys. MySQL does not cascade this REPLACE, and MariaDB does.
create table parent (id int primary key, v int);
create table child (id int primary key references parent on delete cascade);
create table added (n int primary key);
alter table added add p int references parent (id) on delete set null;
insert into parent values (1, 1), (2, 1), (3, 1);
insert into child values (1), (2), (3);
insert into added values (1, 1), (2, 2);
delete from parent where id = 1;
replace into parent values (3, 2);
create table loose (p int, foreign key (p) references nowhere (id)) engine = myisam;
set default_storage_engine = myisam;
create table myisam_parent (id int primary key);
create table myisam_child (p int, foreign key (p) references myisam_parent (id) on delete cascade);
set default_storage_engine = innodb;
insert into myisam_parent values (1);
insert into myisam_child values (1), (7);
delete from myisam_parent;
call expect('select group_concat(id order by id) from child');
call expect('select group_concat(n, ifnull(p, ''-'') order by n) from added');
call expect('select group_concat(p order by p) from myisam_child');
call expect('select count(*) from information_schema.referential_constraints
  where constraint_schema = database() and table_name in (''child'', ''added'', ''loose'')');

-- The session of DDL. In latin1, the two bytes of this letter are two letters.
create table altered (id int primary key, d datetime(3), t time(3), s varchar(30));
insert into altered values (1, '2020-12-31 23:59:59.6', '-01:02:03.9', '2020-12-31 23:59:59.678');
set names latin1;
alter table altered add word varchar(9) default 'é';
set names utf8mb4;
alter table altered add at datetime(6) default now(6);
/*!90000 set sql_mode = 'TIME_TRUNCATE_FRACTIONAL' */;
alter table altered modify d datetime, modify t time, modify s datetime(1);
set sql_mode = '', explicit_defaults_for_timestamp = 0;
alter table altered add zero timestamp, add stamp timestamp(3) first;
create table stamps (a timestamp, b timestamp null, c timestamp on update now());
set sql_mode = default, explicit_defaults_for_timestamp = 1;
call expect('select concat_ws('','', d, t, s, word, at, zero, unix_timestamp(stamp)) from altered');
call expect('select group_concat(column_name, is_nullable, extra like ''%on update%'' order by column_name)
  from information_schema.columns where table_schema = database() and table_name = ''stamps''');

-- Statements that are not replicated, or only in part.
/*!90000 flush user_resources */;
/*M! flush query cache */;
create table other.places (id int primary key, p point);
create table other.saved like padded;
create table gone (a int);
drop table other.saved, gone;
/*M! create table other.packed (c varchar(10) compressed) */;
/*M! insert into other.packed values ('a') */;
create trigger dropped before insert on padded for each row set @a = 1;
use other;
drop trigger rec.dropped;
xa start 'x'; insert into places (id) values (9); xa end 'x'; xa prepare 'x'; xa commit 'x';
use rec;
set binlog_format = statement;
insert into other.places (id) values (1) on duplicate key update id = 2;
set binlog_format = row;
call expect('select count(*) from information_schema.tables where table_schema = database() and table_name = ''gone''');
call expect('select count(*) from information_schema.triggers where trigger_schema = database()');

-- MariaDB's syntax, its rollbacks in the log, and its ALTER TABLE in two phases.
create table replaced (a int);
/*M! create or replace table replaced as select 1 as a */;
/*M! set statement max_statement_time = 100 for alter online table replaced nowait add b int default 2 */;
/*M! set binlog_alter_two_phase = 1 */;
alter table replaced add c int;
begin;
insert into replaced (a) values (2);
savepoint s;
/*M! create temporary table scratch (a int) */;
insert into replaced (a) values (3);
rollback to s;
insert into replaced (a) values (4);
commit;
call expect('select concat(count(*), '','', sum(a)) from replaced');
