# Takes out of the output of schema.sql what MariaDB and MySQL write differently.
use strict;
my @checks;
while (<>) {
    chomp;
    s/utf8mb3/utf8/g;
    s/current_timestamp\(\)/CURRENT_TIMESTAMP/gi;
    s/current_timestamp/CURRENT_TIMESTAMP/gi;
    my @f = split /\t/, $_, -1;
    if ($f[0] eq 'table') {
        $f[3] = 'InnoDB' if $f[3] ne 'NULL';    # a cluster has one engine
    } elsif ($f[0] eq 'column') {
        $f[4] =~ s/^_utf8mb4\\*'(.*?)\\*'$/'$1'/;           # the default of a TEXT is an expression in MySQL
        $f[4] =~ s/^'(.*)'$/$1/s && $f[4] =~ s/''/'/g;    # MariaDB's defaults are expressions
        if ($f[6] =~ /binary/) {                           # MySQL shows bytes in hexadecimal, up to the first zero
            $f[4] =~ s/^0x([0-9A-F]*)$/pack('H*', $1)/e;
            $f[4] =~ s/(\\\\0)+$//;
        }
        $f[6] =~ s/^(\w*int|year)\(\d+\)/$1/ unless $f[6] =~ /^tinyint\(1\)$|zerofill/;    # MySQL 8.4 has no display widths
        $f[6] = 'longtext' if $f[6] eq 'json';             # as MariaDB stores it
        $f[7] = $f[8] = $f[10] = '' if $f[6] eq 'longtext';
        $f[10] = '' if $f[10] eq 'NULL' || $f[10] eq 'binary';
        $f[12] =~ s/^DEFAULT_GENERATED ?//;
    } elsif ($f[0] eq 'index') {
        $f[8] =~ s/HASH/BTREE/;                             # of the engine MEMORY
    } elsif ($f[0] eq 'reference') {
        s/^NO ACTION$/RESTRICT/ for @f;                     # InnoDB does the same for both
    } elsif ($f[0] eq 'check') {
        next if $f[2] =~ /^\(?json_valid/;
        $f[2] =~ s/[()]|_utf8mb4|\\+//g;
        $f[1] = 'unnamed' if $f[1] =~ /_chk_\d+$/ || $f[2] =~ /^`\Q$f[1]\E`/;    # MariaDB takes the column's name
        push @checks, join("\t", @f) . "\n";
        next;
    }
    print join("\t", @f), "\n";
}
print sort @checks;
