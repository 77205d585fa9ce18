-- The statements that the recorded logs are of; MariaDB has utf8mb4_general_ci.
drop database if exists rec; create database rec character set utf8mb4 collate utf8mb4_0900_ai_ci; use rec;
create table item (id int unsigned not null auto_increment primary key, name varchar(40) not null, price decimal(8,2), weight float, made datetime(3), seen timestamp null, tags set('new','old'), kind enum('a','b') default 'a',
  word varchar(20) character set latin1, data varbinary(10), bits bit(10), total decimal(9,2) generated always as (price * 2) virtual, unique key (name));
insert into item (name, price, weight, made, seen, tags, kind, word, data, bits) values ('Äpfel', 1.50, 0.1, '2026-01-02 03:04:05.678', '2026-01-02 03:04:05', 'new,old', 'b', 'grün', x'00ff20', b'1000000001'), ('Birnen', null, -3.5, null, null, '', 'a', '', '', 0);
update item set price = price + 1, id = 4000000000 where name = 'Äpfel';
create table log (at int, what varchar(20));
begin; insert into log values (1, 'A'), (1, 'a'), (2, null); insert into item (name) values ('Nüsse'); delete from log where binary what = 'a'; commit;
alter table item add column extra int default 7, drop column weight;
insert into item (name, extra) values ('Pflaumen', 8);
create table copied as select at, what from log;
create table gone (id int primary key); drop table gone;
delete from item where name = 'Birnen';
